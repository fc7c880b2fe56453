/** OpenSSL's names of cipher suites, which differ from Java's for TLS 1.2. */
import { createSecureContext } from 'node:tls';
import { systemErrorCode } from '../../base/system-error';
import type { TlsVersion } from '../platform';

/** Matches one suite with a certificate and encryption, but no group of suites such as `ALL`. */
const SUITE =
  /^TLS_(AES|CHACHA)\w+$|^((EC)?DHE-(RSA-|ECDSA-)?)?(AES|ARIA|CAMELLIA|CHACHA)\d+-[A-Z\d-]+$/;
/** New versions of OpenSSL accept the names of these weak suites, but fail in the handshake. */
const WEAK_SUITE = /CCM.?8/;

/** Deno ignores a list of suites, and Bun does so for TLS 1.3. */
export const canLimitSuites = (): boolean => !process.versions.bun && !process.versions.deno;

/** Returns OpenSSL's name for that of Java or OpenSSL; undefined if Node.js lacks the suite. */
export function findCipherSuite(name: string): string | undefined {
  const suite = toOpenSslName(name.toUpperCase());
  if (!SUITE.test(suite) || WEAK_SUITE.test(suite)) return undefined;
  try {
    // `getCiphers` is no substitute, because it lists only the suites that are on by default.
    createSecureContext({ ciphers: suite });
    return suite;
  } catch (error) {
    if (systemErrorCode(error) === 'ERR_SSL_NO_CIPHER_MATCH') return undefined;
    throw error;
  }
}

/** For example, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 becomes ECDHE-RSA-AES128-SHA256. */
function toOpenSslName(name: string): string {
  if (!name.includes('_WITH_')) return name;
  return name
    .replace(/^TLS_(RSA_)?|WITH_|CBC_/g, '')
    .replace(/(AES|ARIA|CAMELLIA)_/, '$1')
    .replace('ECDHE_RSA_ARIA', 'ECDHE_ARIA')
    .replace('POLY1305_SHA256', 'POLY1305')
    .replaceAll('_', '-');
}

export const versionOf = (suite: string): TlsVersion =>
  suite.startsWith('TLS_') ? 'TLSv1.3' : 'TLSv1.2';

/** A suite of TLS 1.2 needs a server with an RSA key, unless its name says ECDSA. */
export function fitsKey(suite: string, keyType: string): boolean {
  if (versionOf(suite) === 'TLSv1.3') return true;
  const needsRsa = !suite.includes('ECDSA');
  return needsRsa === keyType.startsWith('rsa');
}
