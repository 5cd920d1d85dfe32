const WILDCARD_DOMAIN = /^\*(?:\.[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)+(?::\d{1,5})?$/;

/** Converts `example.com` and `.example.com` to the canonical `*.example.com`. */
export function normalizeWildcardDomain(value: string): string {
  return /^$|\//.test(value) ? value : `*.${value.toLowerCase().replace(/^\*?\.|\.$/g, "")}`;
}

/** Validates a normalized wildcard domain. The result completes the sentence "<key> must …". */
export function wildcardDomainProblem(value: string): string | undefined {
  const isValid = value === "" || (WILDCARD_DOMAIN.test(value) && URL.canParse(`http://a${value.slice(1)}`));
  return isValid ? undefined : 'be a wildcard DNS name with an optional port, such as "*.spaces.example.net"';
}

/**
 * Estimates whether pages under the wildcard domain can set cookies for the host of `url`. An exact result would need
 * the Public Suffix List, which a warning does not justify.
 */
export function sharesCookieDomain(wildcardDomain: string, url: string): boolean {
  const siteOf = (host: string) => /[^.]+\.(?:(?:ac|com?|edu|gov|net|org)\.[a-z]{2}|[^.]+)$/.exec(host)?.[0];
  const site = siteOf(wildcardDomain.replace(/:\d+$/, ""));
  return site !== undefined && site === siteOf(URL.parse(url)?.hostname ?? "");
}
