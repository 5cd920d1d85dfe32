/** CBOR encoding of messages and values. Each message is declared once, and all input is validated. Pure. */
export { decodeCbor, encodeCbor } from "./cbor.ts";
export { CBOR_DEPTH_MAX, CBOR_ITEMS_MAX, checkCbor } from "./cbor_check.ts";
export {
  boolean,
  bytes,
  type Field,
  id,
  list,
  named,
  number,
  object,
  oneOf,
  optional,
  text,
  uint,
  type ValueOf,
} from "./field.ts";
export { FormatError, type FormatProblem } from "./format_error.ts";
export { bytesOfHex, hexOfBytes } from "./hex.ts";
export { decodeMessage, encodeMessage, message, type MessageDeclarations, type MessagesOf } from "./message.ts";
export { numbers, sortedTexts } from "./packed_field.ts";
