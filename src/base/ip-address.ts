/** Normalizes IP addresses. */

/**
 * Returns the shortest form of an IP address, so that equal addresses are equal strings. Undefined
 * if the text is not an IP address.
 */
export function normalizedIp(text: string): string | undefined {
  if (!text.includes(':')) return isIpv4(text) ? text : undefined;
  const url = `http://[${text}]/`;
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined;
}

const isIpv4 = (text: string): boolean =>
  /^(0|[1-9]\d{0,2})(\.(0|[1-9]\d{0,2})){3}$/.test(text) &&
  text.split('.').every((part) => Number(part) < 256);
