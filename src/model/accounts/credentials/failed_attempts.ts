/**
 * The attempts to prove an identity that this server has rejected since it started, by cause. Rate limits apply per
 * server, so only the sum of these counts over all servers shows how fast someone is guessing.
 */
export class FailedAttempts {
  readonly counts = {
    /** A sign-in with a wrong password, or with an email address that no user has. */
    password: 0,
    /** A sign-in with the right password, and a wrong one-time code or recovery code. */
    one_time_code: 0,
    /** A signed-in user confirmed a sensitive change with a wrong password. */
    current_password: 0,
    /** A request to create the first admin had a wrong setup token. */
    setup_token: 0,
    /** An attempt of any of these kinds was rejected unchecked, because of earlier failures. */
    rate_limited: 0,
  };

  add(cause: keyof FailedAttempts["counts"]): void {
    this.counts[cause]++;
  }
}
