/** The calculations of SCRAM (RFC 5802), with the names of the RFC. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import type { ScramCredential } from '../../metadata/image/access';

export interface ScramMechanism {
  readonly name: 'SCRAM-SHA-256' | 'SCRAM-SHA-512';
  /** The number in requests and metadata records. */
  readonly type: number;
  /** The name of the hash function in Node.js. */
  readonly hash: 'sha256' | 'sha512';
  readonly keyBytes: number;
}

export const SCRAM_MECHANISMS: readonly ScramMechanism[] = [
  { name: 'SCRAM-SHA-256', type: 1, hash: 'sha256', keyBytes: 32 },
  { name: 'SCRAM-SHA-512', type: 2, hash: 'sha512', keyBytes: 64 },
];

/** The limits for new credentials. Nodes also reject older credentials with fewer iterations. */
export const MIN_ITERATIONS = 4096;
export const MAX_ITERATIONS = 16_384;

/** Like Kafka, this does not normalize the password (no SASLprep). */
export const saltedPassword = (
  { hash, keyBytes }: ScramMechanism,
  password: string,
  salt: Uint8Array,
  iterations: number,
): Buffer => pbkdf2Sync(password, salt, iterations, keyBytes, hash);

/** The stored form of a password. It can verify a password, but is not enough to log in. */
export function scramCredential(
  mechanism: ScramMechanism,
  user: string,
  salt: Uint8Array,
  iterations: number,
  salted: Uint8Array,
): ScramCredential {
  const { hash, type } = mechanism;
  const storedKey = digest(hash, hmac(hash, salted, 'Client Key'));
  return { user, mechanism: type, salt, storedKey, serverKey: serverKey(hash, salted), iterations };
}

/** The client's proof that it knows the password. */
export function clientProof(hash: string, salted: Uint8Array, authMessage: string): Buffer {
  const clientKey = hmac(hash, salted, 'Client Key');
  return xor(clientKey, hmac(hash, digest(hash, clientKey), authMessage));
}

/** The stored key that belongs to a client's proof. It is right if it equals the real one. */
export const storedKeyFromProof = (
  hash: string,
  storedKey: Uint8Array,
  authMessage: string,
  proof: Uint8Array,
): Buffer => digest(hash, xor(proof, hmac(hash, storedKey, authMessage)));

/** The server's proof that it knows the credential. */
export const serverSignature = (hash: string, serverKey: Uint8Array, message: string): Buffer =>
  hmac(hash, serverKey, message);

export const serverKey = (hash: string, salted: Uint8Array): Buffer =>
  hmac(hash, salted, 'Server Key');

const hmac = (hash: string, key: Uint8Array, text: string): Buffer =>
  createHmac(hash, key).update(text).digest();
const digest = (hash: string, bytes: Uint8Array): Buffer => createHash(hash).update(bytes).digest();
const xor = (one: Uint8Array, other: Uint8Array): Buffer =>
  Buffer.from(one.map((byte, index) => byte ^ (other[index] ?? 0)));
