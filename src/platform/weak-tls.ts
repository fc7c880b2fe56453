/**
 * Java accepts certificates with SHA-1 or a key of 1024 bits, and many old key stores have them.
 * OpenSSL accepts them only if all of its limits are off. So this file puts Java's limits back.
 */
import { X509Certificate } from 'node:crypto';
import * as tls from 'node:tls';
import { systemErrorCode } from '../base/system-error';
import type { TlsSettings } from './platform';

const TOO_WEAK = /^ERR_SSL_(CA_MD_TOO_WEAK|(CA|EE)_KEY_TOO_SMALL)$/;
const NO_LIMITS = ':@SECLEVEL=0';
/** The default of Java's `jdk.certpath.disabledAlgorithms`. */
const MIN_KEY_BITS = 1024;
/** The object identifiers of RSA with MD2, MD4 and MD5, in DER (RFC 8017 §A.2.4). */
const BROKEN_SIGNATURES = [2, 3, 4].map((last) =>
  Buffer.from(`06092a864886f70d01010${last}`, 'hex'),
);

/**
 * Returns `settings`, or other ones if only those let OpenSSL use the own certificate. Throws if
 * OpenSSL rejects the settings for another reason.
 */
export function usableSettings(settings: TlsSettings): TlsSettings {
  try {
    tls.createSecureContext(settings);
    return settings;
  } catch (error) {
    if (!TOO_WEAK.test(systemErrorCode(error) ?? '')) throw error;
  }
  const { ciphers = tls.DEFAULT_CIPHERS, minVersion } = settings;
  // OpenSSL reads the level from the list for TLS 1.2, which must then have a suite.
  const hasOnlyTls13 = ciphers.split(':').every((name) => name.startsWith('TLS_'));
  const lowered: TlsSettings = {
    ...settings,
    ciphers: ciphers + (hasOnlyTls13 ? ':HIGH' : '') + NO_LIMITS,
    // Old settings often list TLS 1.0 and 1.1. Only the limits kept OpenSSL from using them.
    minVersion: hasOnlyTls13 || minVersion === 'TLSv1.3' ? 'TLSv1.3' : 'TLSv1.2',
  };
  tls.createSecureContext(lowered);
  return lowered;
}

/** Whether `weaknessOf` must check the peers of connections with these settings. */
export const hasNoLimits = ({ ciphers = '' }: TlsSettings): boolean => ciphers.endsWith(NO_LIMITS);

/** The error for a chain that Java refuses. Without a certificate, Node's `peer` is empty. */
export function weaknessOf(peer: Partial<tls.DetailedPeerCertificate>): Error | undefined {
  const { raw, issuerCertificate } = peer;
  if (raw === undefined) return undefined;
  const bits = new X509Certificate(raw).publicKey.asymmetricKeyDetails?.modulusLength;
  if (bits !== undefined && bits < MIN_KEY_BITS) return tooWeak(`a key of ${bits} bits`);
  // A root is trusted because it is in the trust store, so its signature does not matter.
  if (issuerCertificate === peer) return undefined;
  if (BROKEN_SIGNATURES.some((id) => raw.includes(id))) return tooWeak('a signature with MD5');
  return issuerCertificate && weaknessOf(issuerCertificate);
}

const tooWeak = (what: string): Error =>
  Object.assign(new Error(`the certificate has ${what}`), { code: 'CERT_TOO_WEAK' });
