/** The packages, the archives and the image cannot be built with code whose license is missing. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const { thirdPartyLicenses } = require('../scripts/package-licenses');
const { dependencies } = require('../package.json');

const ADD_ON = '@node-rs/crc32';

const licensed = (name: string, version = '1.0.0') => ({
  [`node_modules/${name}/package.json`]: JSON.stringify({ name, version }),
  [`node_modules/${name}/LICENSE`]: `The terms of ${name}.`,
});
const BUNDLED = {
  ...licensed('compress-utils'),
  ...licensed('jose'),
  ...licensed('unbash'),
  'dist/console/licenses.txt': '',
};

const addOn = (name: string, version: string, crate: string) => ({
  ...licensed(name, version),
  [`node_modules/${name}/build.node`]: `\0C:\\index.crates.io-1949cf\\${crate}-1.2.3\\src\\lib.rs`,
});

function licensesOf(files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'ottla-licenses-'));
  try {
    for (const [path, text] of Object.entries({ ...BUNDLED, ...files })) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    return thirdPartyLicenses(root, Object.keys(files));
  } finally {
    rmSync(root, { recursive: true });
  }
}

test('the licenses of linked libraries are included only with an add-on', () => {
  expect(licensesOf(addOn(ADD_ON, dependencies[ADD_ON], 'crc32c'))).toContain('mimalloc');
  expect(licensesOf(licensed('plain'))).not.toContain('mimalloc');
});

test.each(['NOTICE', 'THIRD_PARTY_NOTICES.md'])('the file %s of a package is included', (name) => {
  const files = { ...licensed('plain'), [`node_modules/plain/${name}`]: 'The terms of a library.' };
  expect(licensesOf(files)).toContain('The terms of a library.');
});

test.each([
  [
    'a package without a license',
    { 'node_modules/bare/package.json': '{}' },
    'bare has no license',
  ],
  ['a new add-on', addOn('fast', '1.0.0', 'crc32c'), 'lacks fast 1.0.0'],
  ['an updated add-on', addOn(ADD_ON, '99.0.0', 'crc32c'), `lacks ${ADD_ON} 99.0.0`],
  ['an unknown crate', addOn(ADD_ON, dependencies[ADD_ON], 'new-crate'), 'lacks new-crate'],
])('%s fails the build', (_name, files, message) => {
  expect(() => licensesOf(files)).toThrow(message);
});
