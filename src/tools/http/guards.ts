/** Rules for who may use the routes of a mount. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { isIP } from 'node:net';
import { type Guard, HttpError } from './types';

const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/i;

/** A browser sends the header Origin with each POST, so this rejects POSTs from web pages. */
export const rejectOrigins: Guard = ({ origin }) => {
  if (origin !== undefined) {
    throw new HttpError(403, 'Browsers may not use this port. Send no Origin header.');
  }
};

/** Any web page can send requests to loopback, also under its own host name (DNS rebinding). */
export const rejectWebPages: Guard = (headers) => {
  rejectOrigins(headers);
  if (!LOOPBACK_HOST.test(String(headers.host))) {
    throw new HttpError(403, 'The Host header must name 127.0.0.1 or localhost.');
  }
};

/** Under which public names a server may be reached. */
export interface HostRules {
  /** Host names, `*` for all, and origins of proxies like `https://example.com`. */
  readonly allowed?: readonly string[];
  /** The hosts that the server advertises or listens on. They can have a scheme and a port. */
  readonly ownHosts?: () => readonly string[];
  /** Tells the user how to allow another name. */
  readonly remedy?: string;
}

const nameOf = (host: string): string =>
  host.replace(/^[\w-]+:\/\/|\.?(:\d*)?$/g, '').toLowerCase();

let publicDomains: ReadonlySet<string> | undefined;

/**
 * True for an IP address, and for a name that nobody can register. That takes IANA's list, because
 * `registry.kafka`, a service in a namespace of Kubernetes, has the same form as `attacker.com`.
 */
function isPrivate(name: string): boolean {
  if (isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0) return true;
  if (!/^[\w-]+(\.[\w-]+)*$/.test(name)) return false;
  if (!name.includes('.')) return true;
  // Documentation and tests use the last two in place of a public domain (RFC 2606).
  publicDomains ??= new Set([...(require('tlds') as string[]), 'example', 'invalid']);
  const domain = name.slice(name.lastIndexOf('.') + 1);
  // The list has international domains in Unicode, and a header has them in Punycode.
  return !publicDomains.has(domain) && !domain.startsWith('xn--');
}

/**
 * Stops DNS rebinding, in which a web page points its own public name at this server. Any port is
 * fine, because Docker and tunnels publish other ones.
 */
export function requireKnownHost({ allowed = [], ownHosts, remedy }: HostRules): Guard {
  return ({ host }) => {
    // Only HTTP/1.0 may leave it out, as the checks of load balancers do. Browsers never do.
    if (host === undefined || allowed.includes('*')) return;
    const name = nameOf(String(host));
    if (isPrivate(name)) return;
    if ([...allowed, ...(ownHosts?.() ?? [])].some((known) => nameOf(known) === name)) return;
    const message = `This port does not accept the public host name '${name}'.`;
    throw new HttpError(403, `${message} ${remedy ?? 'Use 127.0.0.1 or localhost.'}`);
  };
}

/** Rejects requests from other origins, including other ports. They may only link to this one. */
export function requireOwnOrigin({ allowed = [], remedy = '' }: HostRules): Guard {
  const proxies = allowed.filter((name) => name.includes('://')).map((name) => name.toLowerCase());
  return ({ origin, host, 'sec-fetch-site': site, 'sec-fetch-dest': destination }) => {
    const own = [`http://${host}`, `https://${host}`].map((url) => url.toLowerCase());
    // Browsers send no Origin for an image or a script.
    const isOwn =
      origin === undefined
        ? site === undefined ||
          site === 'same-origin' ||
          site === 'none' ||
          destination === 'document'
        : [...own, ...proxies].includes(String(origin));
    if (!isOwn) throw new HttpError(403, `Other web pages may not use this port. ${remedy}`.trim());
  };
}

/** Hashes have equal lengths, so the time of a comparison says nothing about a token. */
const hashOf = (token: string): Buffer => createHash('sha256').update(token).digest();

/** Requires a bearer token (RFC 6750). `source` tells the user where to find it. */
export function requireToken(tokens: string | readonly string[], source: string): Guard {
  const expected = [tokens].flat().map(hashOf);
  return ({ authorization }) => {
    const text = /^Bearer +(\S+)$/i.exec(String(authorization))?.[1];
    if (text !== undefined && expected.some((hash) => timingSafeEqual(hashOf(text), hash))) return;
    const message = `Send 'Authorization: Bearer <token>' with ${source}.`;
    throw new HttpError(401, message, { 'www-authenticate': 'Bearer' });
  };
}
