/**
 * Reads the private key and the certificates that the `ssl.*` settings of a listener name: from PEM
 * text in the settings, PEM files, or the key stores of Java. Errors say which setting or file is
 * wrong and how to fix it.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { OperatorError } from '../../base/operator-error';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import type { Files } from '../../platform/platform';
import type { ScopedSettings } from '../../settings/listener-settings';
import { type KeyEntry, readJavaStore } from './java-stores';

/** The listener and the files of its settings. */
export interface StoreContext {
  /** For error messages. A client has none. */
  readonly listener?: string;
  readonly settings: ScopedSettings;
  readonly files: Pick<Files, 'readFile'>;
  /** Whether errors may reveal why this file cannot be used. By default, they may. */
  readonly mayRevealCause?: (location: string) => boolean;
}

/** Undefined if the listener has no key store. Throws OperatorError. */
export function readKeyStore(context: StoreContext): KeyEntry | undefined {
  const { settings } = context;
  const location = settings.get('ssl.keystore.location');
  const keyText = settings.get('ssl.keystore.key');
  const chainText = settings.get('ssl.keystore.certificate.chain');
  const store = settings.get('ssl.keystore.password') ?? undefined;
  const key = settings.get('ssl.key.password') ?? undefined;
  const isPem = settings.get('ssl.keystore.type').toUpperCase() === 'PEM';
  const invalid = errorFactory(context);
  if (location === null && keyText === null && chainText === null) {
    if (store === undefined) return undefined;
    throw invalid('ssl.keystore.password is set, but ssl.keystore.location is not');
  }
  if (isPem && store !== undefined) {
    throw invalid('a PEM key store has no password: use ssl.key.password for the private key');
  }
  if (location === null) {
    if (keyText === null) throw invalid('ssl.keystore.key is missing');
    if (chainText === null) throw invalid('ssl.keystore.certificate.chain is missing');
    if (!isPem) throw invalid('ssl.keystore.key needs ssl.keystore.type=PEM');
    return invalid.unlessValid('ssl.keystore.key', () => pemEntry(keyText, chainText, key));
  }
  if (keyText !== null || chainText !== null) {
    throw invalid('set ssl.keystore.location or ssl.keystore.key, not both');
  }
  if (!isPem && store === undefined) throw invalid('ssl.keystore.password is missing');
  return invalid.unlessValidFile('key store', location, (bytes) => {
    if (isPem) return pemEntry(bytes.toString(), bytes.toString(), key);
    checkType(settings.get('ssl.keystore.type'));
    const [entry] = readJavaStore(bytes, { store, key }).keys();
    if (entry === undefined) throw new Error('it contains no private key');
    return checked(entry);
  });
}

/** Undefined if the listener has no trust store: then the usual public CAs are trusted. */
export function readTrustStore(context: StoreContext): readonly X509Certificate[] | undefined {
  const { settings } = context;
  const location = settings.get('ssl.truststore.location');
  const text = settings.get('ssl.truststore.certificates');
  const store = settings.get('ssl.truststore.password') ?? undefined;
  const isPem = settings.get('ssl.truststore.type').toUpperCase() === 'PEM';
  const invalid = errorFactory(context);
  if (isPem && store !== undefined) {
    throw invalid('a PEM trust store has no password: remove ssl.truststore.password');
  }
  if (text !== null) {
    if (location !== null) {
      throw invalid('set ssl.truststore.location or ssl.truststore.certificates, not both');
    }
    if (!isPem) throw invalid('ssl.truststore.certificates needs ssl.truststore.type=PEM');
    return invalid.unlessValid('ssl.truststore.certificates', () => pemCertificates(text));
  }
  if (location === null) {
    if (store === undefined) return undefined;
    throw invalid('ssl.truststore.password is set, but ssl.truststore.location is not');
  }
  return invalid.unlessValidFile('trust store', location, (bytes) => {
    if (isPem) return pemCertificates(bytes.toString());
    checkType(settings.get('ssl.truststore.type'));
    const { trusted } = readJavaStore(bytes, { store, key: undefined });
    if (trusted.length === 0) throw new Error('it contains no certificate');
    return trusted;
  });
}

/** All causes get the same error, so that a client learns nothing about this machine's files. */
const GENERIC_CAUSE =
  'it is missing, invalid or has another password, or it is neither in the directory of a ' +
  'store in the properties nor in ottla.dynamic.allowed.paths';

function errorFactory({ listener, files, mayRevealCause }: StoreContext) {
  const owner = listener === undefined ? 'the client' : `the listener ${listener}`;
  const invalid = (what: string): OperatorError =>
    new OperatorError(`The TLS settings of ${owner} are invalid: ${what}.`);
  const unlessValid = <T>(source: string, read: () => T, explain = problemOf): T => {
    try {
      return read();
    } catch (error) {
      throw invalid(`${source} cannot be used, because ${explain(error)}`);
    }
  };
  const unlessValidFile = <T>(kind: string, location: string, parse: (bytes: Buffer) => T): T =>
    unlessValid(
      `the ${kind} ${location}`,
      () => parse(files.readFile(location)),
      mayRevealCause?.(location) === false ? () => GENERIC_CAUSE : problemOf,
    );
  return Object.assign(invalid, { unlessValid, unlessValidFile });
}

/** Replaces the libraries' error messages with more helpful ones. */
function problemOf(error: unknown): string {
  const message = errorMessage(error);
  const code = systemErrorCode(error);
  if (code === 'ENOENT') return 'the file does not exist';
  if (code === 'EACCES') return 'this process has no permission to read the file';
  if (code === 'ERR_MISSING_PASSPHRASE') {
    return 'its private key is encrypted: set ssl.key.password';
  }
  const isPasswordWrong = /Password verification failed|Invalid password|Cannot recover key/i;
  if (isPasswordWrong.test(message) || /bad decrypt|BAD_DECRYPT/.test(`${code} ${message}`)) {
    return 'the password is wrong or missing';
  }
  if (/PEM routines|asn1|ASN\.1|DER/.test(message)) return 'it is corrupt';
  return message;
}

function checkType(type: string): void {
  if (['JKS', 'PKCS12'].includes(type.toUpperCase())) return;
  throw new Error(`its type is ${type}: use JKS, PKCS12 or PEM`);
}

function pemEntry(keyText: string, chainText: string, passphrase: string | undefined): KeyEntry {
  return checked({ key: pemKey(keyText, passphrase), certificates: pemCertificates(chainText) });
}

function checked(entry: KeyEntry): KeyEntry {
  if (entry.certificates[0]?.checkPrivateKey(entry.key) === true) return entry;
  throw new Error('its first certificate does not belong to its private key');
}

const KEY_TYPES = {
  'PRIVATE KEY': 'pkcs8',
  'ENCRYPTED PRIVATE KEY': 'pkcs8',
  'RSA PRIVATE KEY': 'pkcs1',
  'EC PRIVATE KEY': 'sec1',
} as const;

function pemKey(text: string, passphrase: string | undefined): KeyObject {
  for (const [label, type] of Object.entries(KEY_TYPES)) {
    const [key] = pemBlocks(text, label);
    if (key === undefined) continue;
    const password = label === 'ENCRYPTED PRIVATE KEY' && passphrase ? { passphrase } : {};
    return createPrivateKey({ key, format: 'der', type, ...password });
  }
  throw new Error('it contains no private key in PEM format (PKCS #8)');
}

function pemCertificates(text: string): readonly X509Certificate[] {
  const certificates = pemBlocks(text, 'CERTIFICATE').map((der) => new X509Certificate(der));
  if (certificates.length === 0) throw new Error('it contains no certificate in PEM format');
  return certificates;
}

/** As in Kafka, any white space can separate the parts, because properties often lose newlines. */
function pemBlocks(text: string, label: string): readonly Buffer[] {
  const blocks = text.matchAll(
    new RegExp(`-----BEGIN ${label}-----([^-]*)-----END ${label}-----`, 'g'),
  );
  return [...blocks].map(([, base64 = '']) => Buffer.from(base64, 'base64'));
}
