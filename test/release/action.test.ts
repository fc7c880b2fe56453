import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parse } from 'yaml';
import { toKebabCase } from '../../src/base/kebab-case';
import { BROKER_FLAGS, parseFlags } from '../../src/cli/exec/flags';

const { readInputs, toFlags } = require('../../scripts/action.js');

interface Option {
  readonly name: string;
  readonly type: string;
  readonly entryPoints: string[];
}

const read = (path: string) => parse(readFileSync(join(__dirname, '../..', path), 'utf8'));
const OPTIONS: Option[] = read('packages/options.json').filter((option: Option) =>
  option.entryPoints.includes('command'),
);
const SAMPLES: Record<string, { text: string; value: unknown }> = {
  boolean: { text: 'true', value: true },
  integer: { text: '2', value: 2 },
  duration: { text: '500', value: 500 },
  string: { text: 'warn', value: 'warn' },
  path: { text: '--a b', value: '--a b' },
  ports: { text: '1,2', value: [1, 2] },
  list: { text: 'a, b\nc', value: ['a', 'b', 'c'] },
  lines: { text: 'a b,c\r\n\n# A comment\nd\n', value: ['a b,c', 'd'] },
  topics: { text: 'a:2, b\nc', value: [{ topic: 'a' }, { topic: 'b' }, { topic: 'c' }] },
  users: { text: 'a, b=1\nc', value: ['a', 'b=1', 'c'] },
  settings: { text: 'a=1,2\nb=3', value: { a: '1,2', b: '3' } },
};

/** Returns the options that `ottla exec` gets for these inputs. */
function convert(inputs: Record<string, unknown>) {
  const args: string[] = toFlags(readInputs(JSON.stringify(inputs)));
  return parseFlags(parseArgs({ args, options: BROKER_FLAGS }).values);
}

test('the inputs of action.yml are exactly the options of ottla exec', () => {
  const names = OPTIONS.map(({ name }) => toKebabCase(name));
  expect(Object.keys(read('action.yml').inputs).sort()).toEqual(names.sort());
});

test.each(OPTIONS)('the input for $name reaches ottla exec', ({ name, type }) => {
  const sample = SAMPLES[type];
  expect(convert({ [toKebabCase(name)]: sample?.text })).toMatchObject({ [name]: sample?.value });
});

test('an empty input is unset, and [] is an empty list', () => {
  expect(convert({ groups: '', acls: '[]', tls: 'false' })).toEqual({ port: [9092], acls: [] });
});

test.each([{ file: 'a.yml' }, { env: 'true' }, { settings: 'a=1\nlisteners=PLAINTEXT://:1' }])(
  'the default port does not override the listeners of %j',
  (inputs) => expect(convert(inputs)).not.toHaveProperty('port'),
);

test.each(['brokers', 'nodeId', 'shared', 'strict'])(
  'a wrong input %s is refused by name',
  (name) => {
    expect(() => convert({ [name]: 'yes' })).toThrow(new RegExp(`input '?${name}`));
  },
);
