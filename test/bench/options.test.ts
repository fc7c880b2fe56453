import { parseOptions } from '../../bench/options';

const NAMES = ['one node: fetch', 'one node: produce', 'three nodes: produce'];

function select(...args: string[]): string[] {
  const command = parseOptions(args);
  if (command === undefined || !('select' in command)) throw new Error('the command has no rows');
  return [...command.select(NAMES)];
}

describe.each([
  '--against=kafka',
  '--goals',
  '--groups',
  '--hostile',
  '--curves',
  '--instructions',
])('the benchmark %s', (mode) => {
  test('measures all rows without --only, and otherwise those that contain one of the texts', () => {
    expect(select(mode)).toEqual(NAMES);
    expect(select(mode, '--only', 'three', '--only', 'fetch')).toEqual([NAMES[0], NAMES[2]]);
  });

  test('lists its rows if one of the texts selects none', () => {
    expect(() => select(mode, '--only', 'fetch', '--only', 'typo')).toThrow(
      `--only 'typo' selects no row. The rows are:\n  ${NAMES.join('\n  ')}`,
    );
  });
});

test.each([
  ['--against floor --only Produce', "Unknown option '--only'"],
  ['--against floor --goals', "Unknown option '--goals'"],
  ['--against flor', "--against must be one of kafka, floor, not 'flor'"],
  ['--against=', "--against must be one of kafka, floor, not ''"],
  ['--failover --against floor', "--against must be one of kafka, not 'floor'"],
  ['--embedded --repetitions 1.5', "--repetitions is a whole number, not '1.5'"],
])('the benchmark refuses %s', (line, message) => {
  expect(() => parseOptions(line.split(' '))).toThrow(message);
});
