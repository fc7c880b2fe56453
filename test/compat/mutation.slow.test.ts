import { runOrThrow } from '../../compat-tests/support/process';
import { ROOT } from '../support/root';

async function mutate(...args: string[]): Promise<string> {
  const command = ['-r', 'ts-node/register', 'scripts/mutation/main.js', ...args];
  const { stdout } = await runOrThrow(process.execPath, command, { cwd: ROOT, timeoutMs: 280_000 });
  return stdout;
}

test('the mutants of a seed are killed by the tests of their code, and survive other tests', async () => {
  const sample = ['src/base/bounded-map.ts', '--mutants', '3', '--seed', '1'];
  const withOwnTests = await mutate(...sample, '--tests', 'test/base/bounded-map.test.ts');
  const withOtherTests = await mutate(...sample, '--tests', 'test/base/mutex.test.ts');

  expect(withOwnTests).toContain('The tests detected 3 of 3 mutants');
  expect(withOtherTests).toContain('The tests detected 0 of 3 mutants');
  const killed = withOwnTests.match(/(?<=^Killed +)\S+\d(?=: test.base.bounded-map)/gm) ?? [];
  const survivors = withOtherTests.match(/(?<=^Survived )\S+/gm) ?? [];
  expect(killed).toHaveLength(3);
  expect(survivors.sort()).toEqual(killed.sort());
});

test.each([
  [[], 'Name a file or directory in src/.'],
  [['src/base', 'src/absent'], 'There is no TypeScript file of src/ at src/absent.'],
  [['src/index.ts'], 'Name its tests with --tests.'],
  [['src/base', '--tests', 'test/compat/mutation.slow.test.ts'], 'There is no fast test at'],
])('the arguments %j are refused', async (args, message) => {
  await expect(mutate(...args)).rejects.toThrow(message);
});
