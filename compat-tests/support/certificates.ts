/** Creates certificates with `openssl`, for brokers and their clients. */
import { join } from 'node:path';
import { runOrThrow } from './process';

const VALID = ['-days', '30', '-newkey', 'rsa:2048'];

/** Creates `ca.pem` and `ca.key` in the directory. Returns the path of `ca.pem`. */
export async function createCa(dir: string): Promise<string> {
  const [certificate, key] = [join(dir, 'ca.pem'), join(dir, 'ca.key')];
  const subject = ['-noenc', '-subj', '/CN=Test CA'];
  await openssl('req', '-x509', ...VALID, ...subject, '-keyout', key, '-out', certificate);
  return certificate;
}

/** Creates a key and a certificate that the CA in the same directory has signed, as PEM files. */
export async function createCertificate(
  dir: string,
  name: string,
  password?: string,
): Promise<{ readonly key: string; readonly certificate: string }> {
  const [certificate, key] = [join(dir, `${name}.pem`), join(dir, `${name}.key`)];
  const ca = ['-CA', join(dir, 'ca.pem'), '-CAkey', join(dir, 'ca.key')];
  const subject = ['-subj', `/CN=${name}`, '-addext', 'subjectAltName=DNS:localhost'];
  const protection = password === undefined ? ['-noenc'] : ['-passout', `pass:${password}`];
  const files = ['-keyout', key, '-out', certificate];
  await openssl('req', '-x509', ...ca, ...VALID, ...subject, ...protection, ...files);
  return { key, certificate };
}

export async function openssl(...args: readonly string[]): Promise<void> {
  await runOrThrow('openssl', args);
}
