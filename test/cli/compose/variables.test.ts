/** How the lines of an env file refer to each other. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readEnvFile } from '../../../src/cli/compose/variables';

test.each([
  [`A=1\nB=$A\nA=\${A}2`, { A: '12', B: '1' }],
  ['A="x\nB=y"\nC=\'$A\'', { A: 'x\nB=y', C: '$A' }],
  ['# C=1\r\nA=\r\n\r\n export B = 2 # two\r\n', { A: '', B: '2' }],
])('the env file %j defines %j', (text, expected) => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-env-'));
  try {
    writeFileSync(join(dir, '.env'), text);
    expect(readEnvFile(join(dir, '.env'), {})).toEqual(expected);
  } finally {
    rmSync(dir, { recursive: true });
  }
});
