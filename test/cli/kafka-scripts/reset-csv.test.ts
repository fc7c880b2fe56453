import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Arguments, defineValue } from '../../../src/cli/kafka-scripts/arguments';
import { readResetCsv } from '../../../src/cli/kafka-scripts/groups/reset-csv';

const dir = mkdtempSync(join(tmpdir(), 'ottla-reset-csv-'));
afterAll(() => rmSync(dir, { recursive: true }));

test('the number of a malformed line counts the empty lines before it', () => {
  const file = join(dir, 'offsets.csv');
  writeFileSync(file, 'billing,orders,0,5\n\norders\n');
  const options = { 'from-file': defineValue(''), group: defineValue('') };
  const args = new Arguments(['--from-file', file], { options });

  expect(() => readResetCsv(args)).toThrow(`line 3 of ${file} must be`);
});
