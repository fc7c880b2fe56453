/** What the command says about a command line that it does not understand. */
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

test.each([
  [['topcs'], 'Unknown argument: topcs. Did you mean topics?', 'ottla'],
  [['topi%s'], 'Unknown argument: topi%s. Did you mean topics?', 'ottla'],
  [['topics', 'lisst'], 'Unknown argument: topics lisst. Did you mean list?', 'ottla topics'],
  [['storage', 'random-uuid', '--storage'], 'Unknown argument: storage', 'ottla storage'],
  [['consume', 'orders', '--consumer'], 'Unknown argument: consumer', 'ottla consume'],
  [
    ['start', '--registry'],
    'Unknown argument: registry. Did you mean --registry-port?',
    'ottla start',
  ],
  [['unheard-of', '--bogus'], 'Unknown arguments: bogus, unheard-of', 'ottla'],
])('an error points to the help of a command that exists: %j', async (args, error, command) => {
  const { stderr } = await place.run(...args);
  expect(stderr).toBe(`${error}\nSee \`${command} --help\`.\n`);
});

test.each([[[]], [['start', '--memory']], [['exec', '--topics', 'a']], [['topics', 'create']]])(
  '-h prints the help and -v the version of %j',
  async (args) => {
    const [help, version] = await Promise.all(['-h', '-v'].map((flag) => place.run(...args, flag)));
    expect(help).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('-h, --help') });
    expect(help?.stdout).toContain(`ottla ${args[0] ?? '<command>'}`);
    expect(version).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^\d+\.\d+\.\S+\n$/),
    });
  },
);

test('exec leaves -v after the command to that command', async () => {
  expect((await place.run('exec', process.execPath, '-v')).stdout).toBe(`${process.version}\n`);
});
