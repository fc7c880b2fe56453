/** Reads the code blocks of the README, so that tests run exactly what it shows. */
import { ok } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the first code block that contains `text`. Throws if there is none. */
export function findReadmeBlock(text: string): string {
  const readme = readFileSync(join(__dirname, '../../README.md'), 'utf8');
  const blocks = [...readme.matchAll(/^```\w*\n(.*?)^```/gms)].map(([, code = '']) => code);
  const block = blocks.find((code) => code.includes(text));
  ok(block, `The README has no code block with '${text}'.`);
  return block;
}
