/** The PKCS12 stores that take long to read. `stores.test.ts` has all other formats. */
import { readKeyStore, readTrustStore } from '../../../src/security/tls/stores';
import { SERVER } from '../../support/certificates';
import { context } from './store-files';

const PASSWORD = { 'keystore.password': 'secret123' };

test.each([
  ['PKCS12 of Java', { 'keystore.location': '/keys.p12', ...PASSWORD, 'keystore.type': 'PKCS12' }],
  ['PKCS12 with the type JKS', { 'keystore.location': '/keys.p12', ...PASSWORD }],
  ['PKCS12 without names', { 'keystore.location': '/unnamed.p12', ...PASSWORD }],
])('a key store can be %s', (_format, ssl) => {
  const entry = readKeyStore(context(ssl));
  const names = entry?.certificates.map(({ subject }) => subject);
  expect(names).toEqual(['O=ottla tests\nCN=server', 'O=ottla tests\nCN=authority']);
  expect(entry?.key.export({ type: 'pkcs8', format: 'pem' })).toBe(`${SERVER.key}\n`);
});

test('a trust store can be PKCS12', () => {
  const ssl = { 'truststore.location': '/trust.p12', 'truststore.password': 'secret123' };
  const names = readTrustStore(context(ssl))?.map(({ subject }) => subject);
  expect(names).toEqual(['O=ottla tests\nCN=authority']);
});

test('a wrong password for PKCS12 is rejected with a reason', () => {
  const ssl = { 'keystore.location': '/keys.p12', 'keystore.password': 'x' };
  expect(() => readKeyStore(context(ssl))).toThrow(/listener X .*the password is wrong/);
});
