/**
 * Java accepts certificates with SHA-1 or a key of 1024 bits, and many old key stores have them.
 * OpenSSL accepts them only if all its limits are off. So this file enforces Java's limits instead.
 */
import { X509Certificate } from 'node:crypto';
import * as tls from 'node:tls';
import type { TlsSettings } from '../platform';

const NO_LIMITS = ':@SECLEVEL=0';
/** The default of Java's `jdk.certpath.disabledAlgorithms`. */
const MIN_KEY_BITS = 1024;
/** What OpenSSL requires in Node.js 24 and later. */
const STRONG_KEY_BITS = 2048;
/** Object identifiers in DER (RFC 3279 §2.2): RSA with MD2, MD4 and MD5. */
const BROKEN_SIGNATURES = [2, 3, 4].map((last) => `06092a864886f70d01010${last}`);
/** RSA, ECDSA and DSA with SHA-1. */
const SHA1_SIGNATURES = ['06092a864886f70d010105', '06072a8648ce3d0401', '06072a8648ce380403'];

const isSignedWith = ({ raw }: X509Certificate, algorithms: readonly string[]): boolean =>
  algorithms.some((id) => raw.includes(id, 0, 'hex'));
/** Elliptic curves have no modulus, and TLS has no short ones. */
const bitsOf = ({ publicKey }: X509Certificate): number =>
  publicKey.asymmetricKeyDetails?.modulusLength ?? Number.POSITIVE_INFINITY;
const certificatesIn = (pem = ''): X509Certificate[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map(
    (one) => new X509Certificate(one),
  );

/** Some versions of OpenSSL detect this only during a handshake, so we check it ourselves. */
function hasWeakChain({ cert, ca }: TlsSettings): boolean {
  const chain = certificatesIn(cert);
  // OpenSSL completes the chain from the trust store.
  const issuers = certificatesIn(ca).filter((one) => chain.at(-1)?.checkIssued(one));
  return [...chain, ...issuers].some(
    (one) =>
      bitsOf(one) < STRONG_KEY_BITS ||
      (one.subject !== one.issuer && isSignedWith(one, [...SHA1_SIGNATURES, ...BROKEN_SIGNATURES])),
  );
}

/** Returns `settings`, relaxed if our own certificate is weak. Throws if OpenSSL rejects them. */
export function usableSettings(settings: TlsSettings): TlsSettings {
  const usable = hasWeakChain(settings) ? withoutLimits(settings) : settings;
  tls.createSecureContext(usable);
  return usable;
}

function withoutLimits(settings: TlsSettings): TlsSettings {
  const { ciphers = tls.DEFAULT_CIPHERS, minVersion } = settings;
  // OpenSSL reads the level from the list for TLS 1.2, which needs a suite even if it is off.
  const unusedSuites = minVersion === 'TLSv1.3' ? ':HIGH' : '';
  return { ...settings, ciphers: ciphers + unusedSuites + NO_LIMITS };
}

/** Whether `weakCertificateError` must check the peers of connections with these settings. */
export const allowsWeakCertificates = ({ ciphers = '' }: TlsSettings): boolean =>
  ciphers.endsWith(NO_LIMITS);

/** The error for a chain that Java rejects. Without a certificate, Node's `peer` is empty. */
export function weakCertificateError(
  peer: Partial<tls.DetailedPeerCertificate>,
): Error | undefined {
  const { raw, issuerCertificate } = peer;
  if (raw === undefined) return undefined;
  const certificate = new X509Certificate(raw);
  if (bitsOf(certificate) < MIN_KEY_BITS) return tooWeak('a key of less than 1024 bits');
  // A root is trusted because it is in the trust store, so its signature does not matter.
  if (issuerCertificate === peer) return undefined;
  if (isSignedWith(certificate, BROKEN_SIGNATURES)) return tooWeak('a signature with MD5');
  return issuerCertificate && weakCertificateError(issuerCertificate);
}

const tooWeak = (what: string): Error =>
  Object.assign(new Error(`the certificate has ${what}`), { code: 'CERT_TOO_WEAK' });
