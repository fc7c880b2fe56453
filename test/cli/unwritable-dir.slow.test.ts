/** The advice for a directory that cannot be created names the option as the caller writes it. */
import { startBroker } from '../../src';
import { Sandbox } from './command';

/** Not even root can create a directory below a file. */
const DIR = 'file/data';
const COMMAND = ['--', process.execPath, '-v'];

const place = new Sandbox();
const advice = (option: string) =>
  RegExp(`Cannot write to the data directory: .*file.data.* another with ${option}\\.`);

beforeAll(() => {
  place.write('file', '');
  place.write('server.properties', `log.dirs=${DIR}`);
});
afterAll(() => place.end());

test.each([
  ['--data', ['start', '--port', '0', '--data', DIR]],
  ['--data-dir', ['exec', '--data-dir', DIR, ...COMMAND]],
])('the advice names %s for %j', async (option, args) => {
  const { exitCode, stderr } = await place.run(...args);
  expect(stderr).toMatch(advice(option));
  expect(exitCode).toBe(2);
});

test('the advice also names log.dirs, for a directory from the settings', async () => {
  const { stderr } = await place.run('start', '--port', '0', 'server.properties');
  expect(stderr).toContain('If a setting like log.dirs names it, change that.');
});

test('startBroker names dataDir', async () => {
  await expect(startBroker({ dataDir: place.path(DIR) })).rejects.toThrow(advice('dataDir'));
});
