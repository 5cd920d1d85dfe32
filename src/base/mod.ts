/**
 * Primitives available to every module: assertions, input validation, clocks, randomness, logging, text handling,
 * locking, rate limiting, caching, downloads and cooperative scheduling.
 */
export { assert, AssertionError } from "./assert.ts";
export { BoundedMap } from "./bounded_map.ts";
export { type BuildInfo, buildInfo } from "./build_info.ts";
export { formatBytes, parseSize } from "./format_bytes.ts";
export { check, type Checked, emptyAsOmitted, type FieldErrors, list, nullAsOmitted, textOfBytes } from "./check.ts";
export { type CancelTimer, type Clock, systemClock } from "./clock.ts";
export { connectTo } from "./connect_to.ts";
export { directClient, isLoopback, proxyFor } from "./direct_client.ts";
export { type DownloadOptions, downloadVerified } from "./download.ts";
export { shellScript } from "./shell_script.ts";
export { syncDirectory, writeDurableFile } from "./durable_file.ts";
export { ERROR_CODES, type ErrorCode } from "./error_codes.ts";
export { proposeIdentifier } from "./identifier.ts";
export { pairingCode } from "./pairing_code.ts";
export type { Env, Now } from "./env.ts";
export { allocPooled, copyPooled } from "./pooled_bytes.ts";
export { confusableKey, findSpoofing, line, lineKey, searchKey, trimLine } from "./line.ts";
export { configureLog, type Logger, logger, silentLogger } from "./log.ts";
export type { LogLevel } from "./log_line.ts";
export { rateLimited, type RateLimitedLogger } from "./log_rate.ts";
export { normalizeTimezone, suggestTimezone } from "./timezone.ts";
export { closestMatch, editDistance } from "./suggestion.ts";
export { BomTextDecoder, decodeText, TextEncodingError } from "./text_decoder.ts";
export { memberProofMessage } from "./member_proof.ts";
export { raiseOpenFileLimit } from "./open_file_limit.ts";
export { isOwnMachine, portOf, safeOrigin } from "./origin.ts";
export { assertMounted, mountPointOf, type MountTables } from "./mounts.ts";
export { Mutex } from "./mutex.ts";
export { TokenBucket, type TokenBucketRate } from "./token_bucket.ts";
export { pause, withTimeout } from "./pause.ts";
export { describeLookalike, lookalikeHint } from "./lookalikes.ts";
export { printable } from "./printable.ts";
export { formatRfc3339, parseRfc3339 } from "./rfc3339.ts";
export { forEachYielding, yieldToEventLoop } from "./yielding.ts";
export { type Entropy, type Random, seededRandom, shuffled, systemEntropy } from "./random.ts";
export { staggeredRace } from "./staggered_race.ts";
export { isUrlAddress } from "./url_address.ts";
export { WorkQueue } from "./work_queue.ts";
export { flushAfterBursts } from "./websocket_flush.ts";
