/** Tests that a full disk leaves no partial file that the next start would read. */
import fs from 'node:fs';
import { writeClientFiles } from '../../src/cli/client-files';
import { createLocalSecret, readSecret } from '../../src/cli/container/zookeeper/secret';
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());
afterEach(() => jest.restoreAllMocks());

/** On a full disk, a write creates or truncates the file before it fails. */
function failWritesTo(name: string): void {
  const { writeFileSync } = fs;
  jest.spyOn(fs, 'writeFileSync').mockImplementation((file, text, options) => {
    const fails = String(file).includes(name);
    writeFileSync(file, fails ? '' : text, options);
    if (fails) throw new Error('ENOSPC');
  });
}

test('a failed write keeps the certificate that clients trust', () => {
  const certificate = { key: 'key', certificate: 'certificate', authority: 'authority' };
  const access = { dir: place.dir, users: [], passwords: new Map(), nodePassword: '', certificate };
  writeClientFiles(access, '');
  failWritesTo('ca.pem');
  expect(() => writeClientFiles(access, '')).toThrow('ENOSPC');
  expect(fs.readFileSync(place.path('ca.pem'), 'utf8')).toBe('authority');
});

test('a failed write leaves no empty secret', () => {
  const variables = { OTTLA_READY_FILE: place.path('ready') };
  failWritesTo('ready.secret');
  expect(() => createLocalSecret(variables)).toThrow('ENOSPC');
  expect(readSecret(variables)).toBeUndefined();
});
