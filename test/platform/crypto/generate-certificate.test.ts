import { createPrivateKey, X509Certificate } from 'node:crypto';
import { wallMs } from '../../../src/base/times';
import { generateCertificate } from '../../../src/platform/crypto/generate-certificate';

const NOW_MS = wallMs(Date.parse('2026-12-24T12:00:00Z'));

test('a generated certificate is valid for its hosts, for ten years', () => {
  const hosts = ['localhost', 'broker.example.org', '127.0.0.1', '::1', '2001:db8::7:1'];
  const generated = generateCertificate(hosts, NOW_MS);
  const certificate = new X509Certificate(generated.certificate);
  const authority = new X509Certificate(generated.authority);

  expect(authority.ca).toBe(true);
  expect(authority.verify(authority.publicKey)).toBe(true);
  expect(certificate.ca).toBe(false);
  expect(certificate.checkIssued(authority)).toBe(true);
  expect(certificate.verify(authority.publicKey)).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(generated.key))).toBe(true);
  expect(certificate.checkHost('broker.example.org')).toBe('broker.example.org');
  expect(certificate.checkHost('elsewhere.example.org')).toBeUndefined();
  for (const address of ['127.0.0.1', '::1', '2001:db8::7:1']) {
    expect(certificate.checkIP(address)).toBe(address);
  }
  expect(new Date(certificate.validFrom)).toEqual(new Date('2026-12-23T12:00:00Z'));
  expect(new Date(certificate.validTo)).toEqual(new Date('2036-12-20T12:00:00Z'));
});
