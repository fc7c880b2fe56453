/**
 * Guards that decide from the headers of a request whether it may use a mount. Most of them keep
 * out hostile web pages, which can reach a local port through the user's browser.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { isIP } from 'node:net';
import { type Guard, HttpError, type RequestHeaders } from './types';

const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/i;
/** Matches what can surround a host name: a scheme, the final dot of a DNS name, and a port. */
const AROUND_HOST_NAME = /^[\w-]+:\/\/|\.?(:\d*)?$/g;
const BRACKETED_IPV6 = /^\[(.*)\]$/;
const DNS_NAME = /^[\w-]+(\.[\w-]+)*$/;
const BEARER_TOKEN = /^Bearer +(\S+)$/i;
/** Documentation and tests use these in place of a public top-level domain (RFC 2606). */
const EXAMPLE_DOMAINS = ['example', 'invalid'];

/** Rejects any request with an Origin header, which a browser sends at least with each POST. */
export const rejectOrigins: Guard = ({ origin }) => {
  if (origin !== undefined) {
    throw new HttpError(403, 'Browsers may not use this port. Send no Origin header.');
  }
};

/**
 * Like `rejectOrigins`, but also requires a loopback host, because any web page can send requests
 * to loopback under its own host name (DNS rebinding).
 */
export const rejectWebPages: Guard = (headers) => {
  rejectOrigins(headers);
  if (!LOOPBACK_HOST.test(String(headers.host))) {
    throw new HttpError(403, 'The Host header must name 127.0.0.1 or localhost.');
  }
};

/** The public names under which clients may reach a server. */
export interface HostRules {
  /** Host names, `*` for all, and origins of proxies like `https://example.com`. */
  readonly allowed?: readonly string[];
  /** The hosts that the server advertises or listens on. They can have a scheme and a port. */
  readonly listOwnHosts?: () => readonly string[];
  /** Tells the user how to allow another name. */
  readonly remedy?: string;
}

/**
 * Creates a guard against DNS rebinding, in which a web page points its own public name at this
 * server. It accepts any port, because Docker and tunnels publish the server on other ports.
 */
export function requireKnownHost(rules: HostRules): Guard {
  const { allowed = [], listOwnHosts, remedy = 'Use 127.0.0.1 or localhost.' } = rules;
  return ({ host }) => {
    // Only HTTP/1.0 may omit the host, as the checks of load balancers do. Browsers never do.
    if (host === undefined || allowed.includes('*')) return;
    const name = toHostName(String(host));
    if (isSafeFromRebinding(name)) return;

    const knownHosts = allowed.concat(listOwnHosts?.() ?? []);
    if (knownHosts.some((knownHost) => toHostName(knownHost) === name)) return;
    throw new HttpError(403, `This port does not accept the public host name '${name}'. ${remedy}`);
  };
}

function toHostName(host: string): string {
  return host.replace(AROUND_HOST_NAME, '').toLowerCase();
}

/** IANA's top-level domains. They load on first use, because most servers never need them. */
let publicTopLevelDomains: ReadonlySet<string> | undefined;

/**
 * Whether this is an IP address, or a name that nobody can register. That takes IANA's list,
 * because the Kubernetes service `registry.kafka` has the same form as `attacker.com`.
 */
function isSafeFromRebinding(name: string): boolean {
  if (isIP(name.replace(BRACKETED_IPV6, '$1')) !== 0) return true;
  if (!DNS_NAME.test(name)) return false;
  if (!name.includes('.')) return true;

  publicTopLevelDomains ??= new Set<string>([...require('tlds'), ...EXAMPLE_DOMAINS]);
  const topLevelDomain = name.slice(name.lastIndexOf('.') + 1);
  // The list has international domains in Unicode, and a header has them in Punycode.
  return !publicTopLevelDomains.has(topLevelDomain) && !topLevelDomain.startsWith('xn--');
}

/**
 * Creates a guard that rejects requests from pages of other origins, including other ports of the
 * same host. Following a link from such a page is allowed.
 */
export function requireOwnOrigin({ allowed = [], remedy = '' }: HostRules): Guard {
  const proxyOrigins = allowed.filter((name) => name.includes('://'));
  return (headers) => {
    if (isFromOwnOrigin(headers, proxyOrigins)) return;
    throw new HttpError(403, `Other web pages may not use this port. ${remedy}`.trim());
  };
}

function isFromOwnOrigin(headers: RequestHeaders, proxyOrigins: readonly string[]): boolean {
  const { origin, host } = headers;
  if (origin !== undefined) {
    const ownOrigins = [`http://${host}`, `https://${host}`, ...proxyOrigins];
    return ownOrigins.some((ownOrigin) => ownOrigin.toLowerCase() === String(origin));
  }

  // Browsers send no Origin for an image or a script, but they do send fetch metadata.
  const site = headers['sec-fetch-site'];
  const isNavigation = headers['sec-fetch-dest'] === 'document';
  return site === undefined || site === 'same-origin' || site === 'none' || isNavigation;
}

/**
 * Creates a guard that requires one of `tokens` as a bearer token (RFC 6750). `tokenDescription`
 * tells a rejected user which token to send.
 */
export function requireToken(tokens: string | readonly string[], tokenDescription: string): Guard {
  const validHashes = [tokens].flat().map(hashToken);
  const isValid = (token: string) =>
    validHashes.some((hash) => timingSafeEqual(hashToken(token), hash));

  return ({ authorization }) => {
    const token = BEARER_TOKEN.exec(String(authorization))?.[1];
    if (token !== undefined && isValid(token)) return;
    const message = `Send 'Authorization: Bearer <token>' with ${tokenDescription}.`;
    throw new HttpError(401, message, { headers: { 'www-authenticate': 'Bearer' } });
  };
}

/** Hashes have equal lengths, so the time of a comparison says nothing about a token. */
function hashToken(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}
