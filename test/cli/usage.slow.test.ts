/** What the command says about a command line that it does not understand. */

import { sampleVariants } from '../support/variants';
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

test.each([
  [['storage', 'random-uuid', '--storage'], 'Unknown argument: storage', 'ottla storage'],
  [['consume', 'orders', '--consumer'], 'Unknown argument: consumer', 'ottla consume'],
  [
    ['start', '--registry'],
    'Unknown argument: registry. Did you mean --registry-port?',
    'ottla start',
  ],
])('an error points to the help of a command that exists: %j', async (args, error, command) => {
  const { stderr } = await place.run(...args);
  expect(stderr).toBe(`${error}\nSee \`${command} --help\`.\n`);
});

test('ottla alone prints its help, which lists the commands', async () => {
  const [alone, help] = await Promise.all([place.run(), place.run('--help')]);
  expect(alone).toMatchObject({ exitCode: 0, stdout: help.stdout, stderr: '' });
});

const NAMES_FOR_START = sampleVariants(['serve', 'run', 'up'], 1);

test.each([
  ...NAMES_FOR_START.map((name) => [name, `Unknown argument: ${name}`, 'ottla start']),
  ['stop --now', 'Unknown argument: stop', 'ottla start'],
  ['unheard-of --bogus', 'Unknown arguments: bogus, unheard-of', 'ottla start'],
  ['--port 9092', 'ottla: the command is missing, for example `ottla start`.', 'ottla start'],
  ['users add', 'Unknown argument: users add', 'ottla users set'],
  ['log dir', 'Unknown argument: log dir', 'ottla log verify'],
  ['topcs', 'Unknown argument: topcs. Did you mean topics?', 'ottla start'],
  ['topi%s', 'Unknown argument: topi%s. Did you mean topics?', 'ottla start'],
  ['topics lisst', 'Unknown argument: topics lisst. Did you mean list?', 'ottla topics list'],
])('ottla %s lists the commands, and suggests one only for a typo', async (line, error, listed) => {
  const { exitCode, stdout, stderr } = await place.run(...line.split(' '));
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
  expect(stderr.split('\n').slice(0, 3)).toEqual([error, '', 'Commands:']);
  expect(stderr).toContain(`\n  ${listed} `);
});

test.each(sampleVariants(['start --memory', 'exec --topics a', 'topics create a'], 1))(
  'after other arguments, -h prints the help, but -v is refused: ottla %s',
  async (line) => {
    const args = line.split(' ');
    const [help, version] = await Promise.all(['-h', '-v'].map((flag) => place.run(...args, flag)));
    expect(help).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('-h, --help') });
    expect(help?.stdout).toContain(`ottla ${args[0]}`);
    expect(version).toMatchObject({ exitCode: 2, stdout: '' });
  },
);

test('each command in the help has its own help, and prints the version', async () => {
  const { stdout: version } = await place.run('--version');
  const checkSubcommands = async (parent: string, help: string): Promise<void> => {
    const entries = help.matchAll(new RegExp(`^  (${parent} [\\w-]+)`, 'gm'));
    for (const [, name = ''] of sampleVariants([...entries], 3)) {
      const args = name.split(' ').slice(1);
      const [own, printed] = await Promise.all([
        place.run(...args, '--help'),
        place.run(...args, '-v'),
      ]);
      expect(own).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(name) });
      expect({ name, ...printed }).toEqual({ name, exitCode: 0, stdout: version, stderr: '' });
      await checkSubcommands(name, own.stdout);
    }
  };
  const { stdout: help } = await place.run('--help');
  expect(help).toContain('\n  ottla start ');
  await checkSubcommands('ottla', help);
});

test('exec leaves -v after the command to that command', async () => {
  expect((await place.run('exec', process.execPath, '-v')).stdout).toBe(`${process.version}\n`);
});
