/** The results of the clients' own tests: the settings they need, and the table in the docs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'dot-properties';
import type { Counts } from './suite';

const FILE = resolve(__dirname, '../../docs/reference/compatibility.md');
const HEAD =
  '| own tests of | version | passed | failed | skipped | known failures |\n' +
  '|---|---|---|---|---|---|\n';

/** The settings in a properties file as `name=value`, without those for listeners and users. */
export function neededSettings(file: string): string[] {
  return Object.entries(parse(readFileSync(file, 'utf8')))
    .filter(([name]) => !/listener|^sasl\.|^super\.users$|^process\.roles$/.test(name))
    .map(([name, value]) => `${name}=${value}`);
}

export interface ClientResult extends Counts {
  /** Tests that fail because of a fault of the client itself. */
  readonly knownFailures: number;
}

/** Replaces the row of this client and version, or adds one. */
export function writeResults(client: string, version: string, result: ClientResult): void {
  const [before, after] = readFileSync(FILE, 'utf8').split(HEAD);
  if (before === undefined || after === undefined) throw new Error(`${FILE} has no such table`);
  const end = after.search(/^(?!\|)/m);
  const start = `| ${client} | ${version} |`;
  const others = after
    .slice(0, end)
    .split('\n')
    .filter((row) => row !== '' && !row.startsWith(start));
  const { passed, failed, skipped, knownFailures } = result;
  const row = `${start} ${[passed, failed, skipped, knownFailures].join(' | ')} |`;
  const rows = [...others, row].sort();
  writeFileSync(FILE, `${before}${HEAD}${rows.join('\n')}\n${after.slice(end)}`);
}
