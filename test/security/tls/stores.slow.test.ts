import { readKeyStore, readTrustStore, type StoreContext } from '../../../src/security/tls/stores';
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

function context(ssl: Readonly<Record<string, string>>): StoreContext {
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

const PEM = { 'keystore.type': 'PEM' };
const PASSWORD = { 'keystore.password': 'secret123' };
const oneLine = (pem: string): string => pem.replaceAll('\n', ' ');

test.each([
  ['JKS', { 'keystore.location': '/keys.jks', ...PASSWORD, 'key.password': 'keysecret' }],
  ['PKCS12 of Java', { 'keystore.location': '/keys.p12', ...PASSWORD, 'keystore.type': 'PKCS12' }],
  ['PKCS12 with the type JKS', { 'keystore.location': '/keys.p12', ...PASSWORD }],
  ['PKCS12 of openssl', { 'keystore.location': '/openssl.p12', ...PASSWORD }],
  ['PKCS12 without names', { 'keystore.location': '/unnamed.p12', ...PASSWORD }],
  ['a PEM file', { 'keystore.location': '/keys.pem', ...PEM }],
  [
    'a PEM file with an encrypted key',
    { 'keystore.location': '/encrypted.pem', 'key.password': 'keysecret', ...PEM },
  ],
  [
    'PEM text in the settings',
    { 'keystore.key': SERVER.key, 'keystore.certificate.chain': SERVER.cert, ...PEM },
  ],
  [
    'PEM text in one line',
    {
      'keystore.key': oneLine(SERVER.key),
      'keystore.certificate.chain': oneLine(SERVER.cert + AUTHORITY),
      ...PEM,
    },
  ],
])('a key store can be %s', (_format, ssl) => {
  const entry = readKeyStore(context(ssl));
  expect(entry?.certificates[0]?.subject).toBe('O=ottla tests\nCN=server');
  expect(entry?.key.export({ type: 'pkcs8', format: 'pem' })).toBe(`${SERVER.key}\n`);
});

test('the certificates of issuers follow that of the key', () => {
  for (const location of ['/keys.jks', '/keys.p12', '/openssl.p12', '/unnamed.p12']) {
    const ssl = { 'keystore.location': location, ...PASSWORD };
    const key = location === '/keys.jks' ? { 'key.password': 'keysecret' } : {};
    const names = readKeyStore(context({ ...ssl, ...key }))?.certificates.map(
      (each) => each.subject,
    );
    expect(names).toEqual(['O=ottla tests\nCN=server', 'O=ottla tests\nCN=authority']);
  }
});

test.each([
  ['JKS', { 'truststore.location': '/trust.jks', 'truststore.password': 'secret123' }],
  ['JKS without a password', { 'truststore.location': '/trust.jks' }],
  ['PKCS12', { 'truststore.location': '/trust.p12', 'truststore.password': 'secret123' }],
  ['a PEM file', { 'truststore.location': '/trust.pem', 'truststore.type': 'PEM' }],
  ['PEM text', { 'truststore.certificates': AUTHORITY, 'truststore.type': 'PEM' }],
])('a trust store can be %s', (_format, ssl) => {
  const names = readTrustStore(context(ssl))?.map(({ subject }) => subject);
  expect(names).toEqual(['O=ottla tests\nCN=authority']);
});

test('the issuers of a key in a trust store are not trusted, as in Java', () => {
  const ssl = { 'truststore.location': '/keys.jks', 'truststore.password': 'secret123' };
  const names = readTrustStore(context(ssl))?.map(({ subject }) => subject);
  expect(names).toEqual(['O=ottla tests\nCN=server']);
});

test('without settings there is no store', () => {
  expect(readKeyStore(context({}))).toBeUndefined();
  expect(readTrustStore(context({}))).toBeUndefined();
});

test.each([
  ['a missing file', { 'keystore.location': '/none', ...PASSWORD }, /store \/none .*not exist/],
  ['no password', { 'keystore.location': '/keys.jks' }, /ssl\.keystore\.password is missing/],
  [
    'a wrong password for JKS',
    { 'keystore.location': '/keys.jks', 'keystore.password': 'x' },
    /\/keys\.jks .*the password is wrong/,
  ],
  [
    'a wrong password for PKCS12',
    { 'keystore.location': '/keys.p12', 'keystore.password': 'x' },
    /the password is wrong/,
  ],
  [
    'a wrong password for the key in JKS',
    { 'keystore.location': '/keys.jks', ...PASSWORD },
    /the password is wrong/,
  ],
  [
    'a wrong password for a PEM key',
    { 'keystore.location': '/encrypted.pem', 'key.password': 'x', ...PEM },
    /the password is wrong/,
  ],
  [
    'no password for a PEM key',
    { 'keystore.location': '/encrypted.pem', ...PEM },
    /encrypted: set ssl\.key\.password/,
  ],
  ['PEM instead of JKS', { 'keystore.location': '/keys.pem', ...PASSWORD }, /set the type to PEM/],
  ['another format', { 'keystore.location': '/text', ...PASSWORD }, /not a key store/],
  [
    'another type',
    { 'keystore.location': '/text', ...PASSWORD, 'keystore.type': 'BKS' },
    /use JKS/,
  ],
  ['a trust store', { 'keystore.location': '/trust.jks', ...PASSWORD }, /no private key/],
  ['PEM without a key', { 'keystore.location': '/trust.pem', ...PEM }, /no private key/],
  [
    'the certificate of another key',
    { 'keystore.location': '/other-key.pem', ...PEM },
    /certificate does not belong to its private key/,
  ],
  ['a key without a certificate', { 'keystore.key': SERVER.key, ...PEM }, /chain is missing/],
  [
    'corrupt PEM text',
    {
      'keystore.key': SERVER.key.replace('MIGH', 'AAAA'),
      'keystore.certificate.chain': 'x',
      ...PEM,
    },
    /ssl\.keystore\.key cannot be used/,
  ],
])('%s is rejected with a reason', (_what, ssl, reason) => {
  expect(() => readKeyStore(context(ssl))).toThrow(reason);
  expect(() => readKeyStore(context(ssl))).toThrow(/TLS settings of the listener X/);
});

test('error messages contain no secrets', () => {
  const ssl = { 'keystore.location': '/keys.jks', 'keystore.password': 'my-password' };
  expect(() => readKeyStore(context(ssl))).not.toThrow(/my-password/);
});
