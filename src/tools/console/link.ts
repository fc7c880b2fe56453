/**
 * The link that opens the console. Its token is in the fragment, which browsers do not send, so the
 * token appears in no log of a proxy.
 */

const TOKEN_PREFIX = '#token=';

/** Builds the link to the console at `origin`, for example `http://localhost:8080`. */
export function buildConsoleLink(origin: string, token: string): string {
  return `${origin}/${TOKEN_PREFIX}${encodeURIComponent(token)}`;
}

/** Extracts the token from a link. Returns an empty string if it has none. */
export function extractToken(link: string): string {
  const encodedToken = link.split(TOKEN_PREFIX)[1] ?? '';
  return decodeURIComponent(encodedToken);
}
