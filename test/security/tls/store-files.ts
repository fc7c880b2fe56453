/** The settings of a listener, and the stores in all formats that they can name. */
import type { StoreContext } from '../../../src/security/tls/stores';
import { Settings } from '../../../src/settings/settings';
import { AUTHORITY, CLIENT, SERVER } from '../../support/certificates';
import {
  ENCRYPTED_KEY,
  JKS_KEYS,
  JKS_TRUST,
  OPENSSL_KEYS,
  PKCS12_KEYS,
  PKCS12_TRUST,
  UNNAMED_KEYS,
} from '../../support/key-stores';

const FILES: Readonly<Record<string, Buffer>> = {
  '/keys.jks': JKS_KEYS,
  '/keys.p12': PKCS12_KEYS,
  '/openssl.p12': OPENSSL_KEYS,
  '/unnamed.p12': UNNAMED_KEYS,
  '/trust.jks': JKS_TRUST,
  '/trust.p12': PKCS12_TRUST,
  '/keys.pem': Buffer.from(`${SERVER.key}\n${SERVER.cert}\n${AUTHORITY}\n`),
  '/encrypted.pem': Buffer.from(`${ENCRYPTED_KEY}\n${SERVER.cert}\n`),
  '/trust.pem': Buffer.from(AUTHORITY),
  '/other-key.pem': Buffer.from(`${CLIENT.key}\n${SERVER.cert}\n`),
  '/text': Buffer.from('hello'),
};

export function context(ssl: Readonly<Record<string, string>>): StoreContext {
  const properties = new Map([
    ['process.roles', 'broker'],
    ['node.id', '1'],
    ['controller.listener.names', 'CONTROLLER'],
    ...Object.entries(ssl).map(([name, value]) => [`listener.name.x.ssl.${name}`, value] as const),
  ]);
  const readFile = (path: string): Buffer => {
    const bytes = FILES[path];
    if (bytes !== undefined) return bytes;
    throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
  };
  return { listener: 'X', settings: new Settings(properties).ofListener('X'), files: { readFile } };
}
