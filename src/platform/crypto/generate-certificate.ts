/**
 * Generates a certificate for a server, and the CA certificate that signs it (RFC 5280). The CA's
 * key is discarded, so nobody can sign other certificates with it.
 */
import {
  createHash,
  generateKeyPairSync,
  type KeyPairKeyObjectResult,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { normalizedIp } from '../../base/ip-address';
import type { WallMs } from '../../base/times';

/** All in PEM format. */
export interface GeneratedCertificate {
  readonly key: string;
  readonly certificate: string;
  /** Clients must trust this certificate. */
  readonly authority: string;
}

const DAY_MS = 24 * 60 * 60 * 1000;
const VALID_DAYS = 3650;
const AUTHORITY_NAME = 'ottla';

/** `hosts` are the names and IP addresses under which clients reach the server. */
export function generateCertificate(hosts: readonly string[], nowMs: WallMs): GeneratedCertificate {
  const authority = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const server = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const certificate = (subject: string, keys: KeyPairKeyObjectResult, extensions: Buffer[]) =>
    signedCertificate({ subject, keys, extensions, authority, nowMs });
  const digitalSignature = bitString(Buffer.of(0x80), 7);
  const signsCertificates = bitString(Buffer.of(0x04), 2);
  const serverAuthentication = sequence(oid(1, 3, 6, 1, 5, 5, 7, 3, 1));
  return {
    key: String(server.privateKey.export({ type: 'pkcs8', format: 'pem' })),
    certificate: certificate(hosts[0] ?? 'localhost', server, [
      extension(KEY_USAGE, digitalSignature),
      extension(EXTENDED_KEY_USAGE, serverAuthentication),
      extension(SUBJECT_ALTERNATIVE_NAME, sequence(...hosts.map(alternativeName))),
      extension(AUTHORITY_KEY_ID, sequence(der(0x80, keyId(authority)))),
    ]),
    authority: certificate(AUTHORITY_NAME, authority, [
      criticalExtension(BASIC_CONSTRAINTS, sequence(TRUE)),
      criticalExtension(KEY_USAGE, signsCertificates),
    ]),
  };
}

interface CertificateParts {
  readonly subject: string;
  readonly keys: KeyPairKeyObjectResult;
  readonly extensions: readonly Buffer[];
  readonly authority: KeyPairKeyObjectResult;
  readonly nowMs: WallMs;
}

function signedCertificate(parts: CertificateParts): string {
  const { subject, keys, extensions, authority, nowMs } = parts;
  const fromMs = nowMs - DAY_MS;
  const ecdsaWithSha256 = sequence(oid(1, 2, 840, 10045, 4, 3, 2));
  const content = sequence(
    der(0xa0, integer(Buffer.of(2))),
    // Starts with a byte from 0x40 to 0x7f, so that the number is positive.
    integer(Buffer.concat([Buffer.of(0x40 + ((randomBytes(1)[0] ?? 0) % 64)), randomBytes(15)])),
    ecdsaWithSha256,
    name(AUTHORITY_NAME),
    sequence(utcTime(new Date(fromMs)), utcTime(new Date(fromMs + VALID_DAYS * DAY_MS))),
    name(subject),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(extension(SUBJECT_KEY_ID, octetString(keyId(keys))), ...extensions)),
  );
  const signature = sign('sha256', content, authority.privateKey);
  return new X509Certificate(
    sequence(content, ecdsaWithSha256, bitString(signature, 0)),
  ).toString();
}

const keyId = ({ publicKey }: KeyPairKeyObjectResult): Buffer =>
  createHash('sha1')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest();

function alternativeName(host: string): Buffer {
  const ip = normalizedIp(host);
  return ip === undefined ? der(0x82, Buffer.from(host)) : der(0x87, ipBytes(ip));
}

function ipBytes(ip: string): Buffer {
  if (!ip.includes(':')) return Buffer.from(ip.split('.').map(Number));
  const [head = '', tail = ''] = ip.split('::');
  const [first, last] = [head, tail].map((part) => part.split(':').filter(Boolean)) as [
    string[],
    string[],
  ];
  const zeros = new Array<string>(8 - first.length - last.length).fill('0');
  const groups = [...first, ...zeros, ...last].map((group) => group.padStart(4, '0'));
  return Buffer.from(groups.join(''), 'hex');
}

// DER (X.690): a tag, the length and the content.

function der(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat(content);
  const { length } = bytes;
  const lengthBytes =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...lengthBytes), bytes]);
}

const TRUE = der(0x01, Buffer.of(0xff));
const integer = (bytes: Buffer): Buffer => der(0x02, bytes);
const bitString = (bytes: Buffer, unusedBits: number): Buffer =>
  der(0x03, Buffer.of(unusedBits), bytes);
const octetString = (bytes: Buffer): Buffer => der(0x04, bytes);
const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);
/** Two digits each for year, month, day, hour, minute and second. */
const utcTime = (time: Date): Buffer =>
  der(0x17, Buffer.from(`${time.toISOString().replace(/\D/g, '').slice(2, 14)}Z`));
/** A name that consists of a common name. */
const name = (text: string): Buffer =>
  sequence(der(0x31, sequence(oid(2, 5, 4, 3), der(0x0c, Buffer.from(text)))));

/** An object identifier. */
function oid(first: number, second: number, ...others: readonly number[]): Buffer {
  const bytes = others.flatMap((number) => {
    const groups = [number & 0x7f];
    for (let rest = number >> 7; rest > 0; rest >>= 7) groups.unshift(0x80 | (rest & 0x7f));
    return groups;
  });
  return der(0x06, Buffer.of(40 * first + second, ...bytes));
}

const SUBJECT_KEY_ID = oid(2, 5, 29, 14);
const KEY_USAGE = oid(2, 5, 29, 15);
const SUBJECT_ALTERNATIVE_NAME = oid(2, 5, 29, 17);
const BASIC_CONSTRAINTS = oid(2, 5, 29, 19);
const AUTHORITY_KEY_ID = oid(2, 5, 29, 35);
const EXTENDED_KEY_USAGE = oid(2, 5, 29, 37);

const extension = (id: Buffer, value: Buffer): Buffer => sequence(id, octetString(value));
const criticalExtension = (id: Buffer, value: Buffer): Buffer =>
  sequence(id, TRUE, octetString(value));
