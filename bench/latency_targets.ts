/** Upper bounds on an idle machine for the timings that tests record, in milliseconds unless marked as a ratio. */
export const LATENCY_TARGETS = {
  "password check, known over unknown user (ratio)": 10,
  "reject an oversized name": 5_000,
  "reject worst-case SSH keys": 200,
  "check a worst-case template": 10_000,
  "reject a decompression bomb": 5_000,
  "reassemble a 10 MiB message": 5_000,
  "WebSocket write-write-read": 35,
  "graceful shutdown": 5_000,
  "catch-up after a crash": 3_000,
  "replicate a write": 500,
  "terminal echo": 500,
  "terminal Ctrl-C": 5_000,
  "longest terminal frame": 2_000,
  "request during a flood": 5_000,
  "converge after a partition": 5_000,
  "forged packets, planned over sent (ratio)": 1.25,
  "slowdown under forged packets (ratio)": 2,
  "replicate around a broken link": 2_000,
  "rejoin after a pause": 10_000,
  "replace a silent connection": 10_000,
} as const;

/** The name of a measurement that has a target. */
export type TimingName = keyof typeof LATENCY_TARGETS;
