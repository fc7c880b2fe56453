/** PBKDF2 (RFC 8018) on a thread of Node.js, because it takes milliseconds by design. */
import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';

export const hashPassword = (
  password: string,
  { salt, iterations }: { readonly salt: Uint8Array; readonly iterations: number },
  { keyBytes, hash }: { readonly keyBytes: number; readonly hash: string },
): Promise<Buffer> => promisify(pbkdf2)(password, salt, iterations, keyBytes, hash);
