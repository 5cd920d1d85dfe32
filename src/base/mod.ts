/**
 * Primitives available to every module: assertions, input validation, clocks, randomness, logging, text handling,
 * locking, rate limiting, caching and cooperative scheduling.
 */
export { assert, AssertionError } from "./assert.ts";
export { BoundedMap } from "./bounded_map.ts";
export { type BuildInfo, buildInfo } from "./build_info.ts";
export { bytesText } from "./bytes_text.ts";
export { check, type Checked, type FieldErrors, list, orLeftOut, orNull, textOfBytes } from "./check.ts";
export { type CancelTimer, type Clock, systemClock } from "./clock.ts";
export { directClient, isLoopback, proxyFor } from "./direct_client.ts";
export { syncDirectory, writeDurableFile } from "./durable_file.ts";
export { proposeIdentifier } from "./identifier.ts";
export { pairingCode } from "./pairing_code.ts";
export type { Env, Now } from "./env.ts";
export { freshBytes, freshCopy } from "./fresh_bytes.ts";
export { deceptionIn, line, lineKey, lookOfLine, searchKey, trimLine } from "./line.ts";
export { configureLog, type Logger, logger, silentLogger } from "./log.ts";
export type { LogLevel } from "./log_line.ts";
export { rateLimited, type RateLimitedLogger } from "./log_rate.ts";
export { timezoneLike, timezoneNamed } from "./timezone.ts";
export { closest, editDistance } from "./suggestion.ts";
export { decodeText, NotTextError, TextBytes } from "./text_bytes.ts";
export { Mutex } from "./mutex.ts";
export { TokenBucket, type TokenBucketRate } from "./token_bucket.ts";
export { pause, within } from "./pause.ts";
export { printable } from "./printable.ts";
export { momentIn, timeText } from "./time_text.ts";
export { eachInTurns, nextTurn } from "./turns.ts";
export { type Entropy, type Random, seededRandom, shuffled, systemEntropy } from "./random.ts";
