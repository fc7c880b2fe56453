import { readKeyStore, readTrustStore } from '../../../src/security/tls/stores';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { context } from './store-files';

const PEM = { 'keystore.type': 'PEM' };
const PASSWORD = { 'keystore.password': 'secret123' };
const oneLine = (pem: string): string => pem.replaceAll('\n', ' ');

test.each([
  ['JKS', { 'keystore.location': '/keys.jks', ...PASSWORD, 'key.password': 'keysecret' }],
  ['PKCS12 of openssl', { 'keystore.location': '/openssl.p12', ...PASSWORD }],
  [
    'of type pkcs12',
    { 'keystore.location': '/openssl.p12', 'keystore.type': 'pkcs12', ...PASSWORD },
  ],
  ['of type pem', { 'keystore.location': '/keys.pem ', 'keystore.type': 'pem ' }],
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
  for (const location of ['/keys.jks', '/openssl.p12']) {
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
  ['a PEM file', { 'truststore.location': '/trust.pem', 'truststore.type': 'PEM' }],
  ['of type jks', { 'truststore.location': '/trust.jks', 'truststore.type': 'jks' }],
  ['of type pem', { 'truststore.location': '/trust.pem ', 'truststore.type': 'pem ' }],
  ['PEM text', { 'truststore.certificates': AUTHORITY, 'truststore.type': 'PEM' }],
])('a trust store can be %s', (_format, ssl) => {
  const names = readTrustStore(context(ssl))?.map(({ subject }) => subject);
  expect(names).toEqual(['O=ottla tests\nCN=authority']);
});

test.each(['/keys.jks', '/openssl.p12'])(
  'the issuers of the key in %s are not trusted, as in Java',
  (location) => {
    const ssl = { 'truststore.location': location, 'truststore.password': 'secret123' };
    const names = readTrustStore(context(ssl))?.map(({ subject }) => subject);
    expect(names).toEqual(['O=ottla tests\nCN=server']);
  },
);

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
  ['a password without a store', PASSWORD, /ssl\.keystore\.location is not/],
  ['a password for PEM', { 'keystore.location': '/keys.pem', ...PEM, ...PASSWORD }, /no password/],
  ['a certificate without a key', { 'keystore.certificate.chain': SERVER.cert }, /key is missing/],
  ['PEM text for JKS', { 'keystore.key': 'a', 'keystore.certificate.chain': 'b' }, /type=PEM/],
  [
    'a file and text',
    { 'keystore.location': '/keys.pem', 'keystore.key': 'a', ...PEM },
    /not both/,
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

test.each([
  [{ 'truststore.password': 'a' }, 'ssl.truststore.location is not'],
  [{ 'truststore.password': 'a', 'truststore.type': 'PEM' }, 'has no password'],
  [{ 'truststore.certificates': 'a', 'truststore.location': '/trust.pem' }, 'not both'],
  [{ 'truststore.certificates': 'a' }, 'needs ssl.truststore.type=PEM'],
  [{ 'truststore.location': '/text', 'truststore.type': 'PEM' }, 'contains no certificate'],
  [{ 'truststore.location': '/trust.jks', 'truststore.type': 'BKS' }, 'use JKS'],
  [{ 'truststore.location': '/trust.jks', 'truststore.password': 'a' }, 'the password is wrong'],
])('the trust store %j is rejected: %s', (ssl, reason) => {
  expect(() => readTrustStore(context(ssl))).toThrow(reason);
});
