/** Rules for who may use the routes of a mount. */
import { timingSafeEqual } from 'node:crypto';
import { type Guard, HttpError } from './types';

const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/i;

/** Any web page can send requests to loopback, also under its own host name (DNS rebinding). */
export const refuseWebPages: Guard = ({ origin, host }) => {
  if (origin !== undefined) {
    throw new HttpError(403, 'Browsers may not use this port. Send no Origin header.');
  }
  if (!LOOPBACK_HOST.test(String(host))) {
    throw new HttpError(403, 'The Host header must name 127.0.0.1 or localhost.');
  }
};

/** Demands a bearer token (RFC 6750). `source` tells a person where to find it. */
export function requireToken(token: string, source: string): Guard {
  const expected = Buffer.from(token);
  return ({ authorization }) => {
    const text = /^Bearer +(\S+)$/i.exec(String(authorization))?.[1];
    const given = text === undefined ? undefined : Buffer.from(text);
    if (given?.length === expected.length && timingSafeEqual(given, expected)) return;
    const message = `Send 'Authorization: Bearer <token>' with ${source}.`;
    throw new HttpError(401, message, { 'www-authenticate': 'Bearer' });
  };
}
