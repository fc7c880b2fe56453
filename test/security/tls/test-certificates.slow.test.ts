/** The certificates of the tests must be valid whatever date a machine has. */
import { X509Certificate } from 'node:crypto';
import { readJavaStore } from '../../../src/security/tls/java-stores';
import * as certificates from '../../support/certificates';
import * as stores from '../../support/key-stores';

const VALIDITY = 'Jan  1 00:00:00 2000 GMT to Jan  1 00:00:00 2150 GMT';

const listValidities = (list: readonly X509Certificate[]): string[] => [
  ...new Set(list.map(({ validFrom, validTo }) => `${validFrom} to ${validTo}`)),
];

function findCertificates(value: string | object): X509Certificate[] {
  if (typeof value === 'object') return Object.values(value).flatMap(findCertificates);
  return value.includes('BEGIN CERTIFICATE') ? [new X509Certificate(value)] : [];
}

test('the PEM certificates are valid from 2000 to 2150', () => {
  expect(listValidities(findCertificates(certificates))).toEqual([VALIDITY]);
});

test.each(Object.entries(stores).filter(([, store]) => Buffer.isBuffer(store)))(
  'the certificates in %s are valid from 2000 to 2150',
  (name, bytes) => {
    const key = name === 'JKS_KEYS' ? 'keysecret' : 'secret123';
    const { keys, trusted } = readJavaStore(bytes as Buffer, { store: 'secret123', key });
    const chains = keys().flatMap((entry) => entry.certificates);
    expect(listValidities([...chains, ...trusted])).toEqual([VALIDITY]);
  },
);
