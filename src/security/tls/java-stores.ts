/** Reads the key stores of Java: JKS and PKCS12. Loads the packages for them only if needed. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';

export interface KeyEntry {
  readonly key: KeyObject;
  /** The certificate of the key, then those of its issuers. */
  readonly certificates: readonly X509Certificate[];
}

export interface JavaStore {
  /** A function, because the keys in a trust store can have another password. */
  keys(): readonly KeyEntry[];
  readonly trusted: readonly X509Certificate[];
}

export interface StorePasswords {
  readonly store: string | undefined;
  /** The password of the private keys. */
  readonly key: string | undefined;
}

const JKS_MAGIC = 0xfeedfeed;
/** A PKCS12 file is a DER sequence. */
const DER_SEQUENCE = 0x30;

/**
 * As in Java, the contents of the file determine its format, whether the settings say JKS or
 * PKCS12. Throws an Error that says what is wrong.
 */
export function readJavaStore(bytes: Buffer, passwords: StorePasswords): JavaStore {
  if (bytes.length >= 4 && bytes.readUInt32BE(0) === JKS_MAGIC) return readJks(bytes, passwords);
  if (bytes[0] === DER_SEQUENCE) return readPkcs12(bytes, passwords);
  const isPem = bytes.includes('-----BEGIN ');
  throw new Error(isPem ? 'it is in PEM format, so set the type to PEM' : 'it is not a key store');
}

function readJks(bytes: Buffer, passwords: StorePasswords): JavaStore {
  const { parseJks, decrypt } = require('jks-js') as typeof import('jks-js');
  // Without a password, Java reads the certificates but does not check the file.
  const entries = parseJks(bytes, passwords.store as string);
  const password = passwords.key ?? passwords.store ?? '';
  return {
    keys: () =>
      entries.flatMap((entry) => {
        if ('cert' in entry) return [];
        const key = createPrivateKey(decrypt(entry.protectedPrivateKey, password));
        return [{ key, certificates: entry.chain.map(({ value }) => new X509Certificate(value)) }];
      }),
    // Java also trusts the certificates that belong to the keys in a trust store.
    trusted: entries
      .flatMap((entry) => ('cert' in entry ? entry.cert : entry.chain.slice(0, 1)))
      .map(({ value }) => new X509Certificate(value)),
  };
}

/** The parts of `node-forge` that this file uses. The package has no types. */
interface Forge {
  readonly asn1: { fromDer(der: unknown): Asn1; toDer(value: Asn1): { getBytes(): string } };
  readonly pkcs12: {
    pkcs12FromAsn1(
      value: Asn1,
      isStrict: boolean,
      password: string,
    ): {
      readonly safeContents: readonly { readonly safeBags: readonly SafeBag[] }[];
    };
  };
  readonly pki: {
    readonly oids: { readonly certBag: string };
    certificateToAsn1(certificate: unknown): Asn1;
    privateKeyToAsn1(key: unknown): Asn1;
    wrapRsaPrivateKey(key: Asn1): Asn1;
  };
  readonly util: { createBuffer(bytes: string): unknown };
}

type Asn1 = object;

interface SafeBag {
  readonly type: string;
  readonly attributes: { readonly friendlyName?: unknown };
  /** An RSA key or a certificate with one. Others are only in `asn1`. */
  readonly key?: unknown;
  readonly cert?: unknown;
  readonly asn1?: Asn1;
}

function readPkcs12(bytes: Buffer, passwords: StorePasswords): JavaStore {
  const forge = require('node-forge') as Forge;
  const { asn1, pkcs12, pki, util } = forge;
  const toDer = (value: Asn1): Buffer => Buffer.from(asn1.toDer(value).getBytes(), 'latin1');
  const value = asn1.fromDer(util.createBuffer(bytes.toString('latin1')));
  const { safeContents } = pkcs12.pkcs12FromAsn1(value, false, passwords.store ?? '');
  const bags = safeContents.flatMap(({ safeBags }) => safeBags);
  const certificates = bags
    .filter(({ type }) => type === pki.oids.certBag)
    .map(({ cert, asn1: other, attributes }) => ({
      certificate: new X509Certificate(toDer(other ?? pki.certificateToAsn1(cert))),
      attributes,
    }));
  const all = certificates.map(({ certificate }) => certificate);
  const keys = bags
    .filter(({ type }) => type !== pki.oids.certBag)
    .map(({ key: rsaKey, asn1: other }) => {
      const info = other ?? pki.wrapRsaPrivateKey(pki.privateKeyToAsn1(rsaKey));
      const key = createPrivateKey({ key: toDer(info), format: 'der', type: 'pkcs8' });
      return { key, certificates: chainOf(key, all) };
    });
  // Next to a key, the certificates of its issuers have no name, but trusted ones do.
  const trusted = certificates.filter(
    ({ attributes }) => keys.length === 0 || attributes.friendlyName !== undefined,
  );
  return { keys: () => keys, trusted: trusted.map(({ certificate }) => certificate) };
}

function chainOf(key: KeyObject, all: readonly X509Certificate[]): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = all.find((certificate) => certificate.checkPrivateKey(key));
  while (next !== undefined && !chain.includes(next)) {
    const last = next;
    chain.push(last);
    next = all.find((certificate) => certificate !== last && last.checkIssued(certificate));
  }
  return chain;
}
