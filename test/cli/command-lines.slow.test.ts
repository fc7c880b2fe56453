/** The rules that refuse a slip in a command line, and the lines that must work despite them. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import { run } from '../../compat-tests/support/process';
import { startBroker } from '../../src';
import { COMMAND, ENV, Sandbox } from './command';

const { version }: { version: string } = require('../../package.json');
const place = new Sandbox();
let broker: Awaited<ReturnType<typeof startBroker>>;

beforeAll(async () => {
  // Each of these programs prints how it was called.
  mkdirSync(place.path('bin'));
  for (const name of ['npm', 'pytest', 'go', 'users', 'true', 'false']) {
    writeFileSync(place.path(`bin/${name}`), `#!/bin/sh\necho ran ${name} "$@"\n`, { mode: 0o755 });
  }
  place.write(
    'docker-compose.yml',
    `services:
      kafka:
        image: apache/kafka
        environment:
          KAFKA_LISTENERS: PLAINTEXT://:0`,
  );
  broker = await startBroker({ topics: ['t', 'exec'] });
});
afterAll(() => Promise.all([broker.stop(), place.end()]));

function runLine(line: string) {
  const PATH = `${place.path('bin')}${delimiter}${process.env.PATH}`;
  const env = { ...ENV, PATH, KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers };
  return run(process.execPath, [COMMAND, ...line.split(' ')], { env, cwd: place.dir });
}

const refuses = (advice: string) => ({
  exitCode: 2,
  stdout: '',
  stderr: expect.stringContaining(advice),
});
const runs = (command: string) => ({ exitCode: 0, stdout: `ran ${command}\n` });
const prints = (text: string) => ({ exitCode: 0, stdout: expect.stringContaining(text) });
const produces = (topic: string, count: number) => ({
  exitCode: 0,
  stdout: expect.stringMatching(`\n${topic} +0 +${count} `),
});

test.each([
  // A word between an option and `--`.
  ['exec --topics orders users -- pytest', refuses('items of a list with commas')],
  ['exec --topics=orders users -- -- pytest', refuses("whether 'users' is the command")],
  ['exec --strict docker-compose.yml users -- pytest', refuses("whether 'users' is the command")],
  ['exec --strict kafka.conf -- pytest', refuses('--file')],
  ['exec --strict npm test -- a.js', refuses('twice')],
  ['exec --strict -- npm test -- a.js', runs('npm test -- a.js')],
  ['exec --strict npm test -- --ci', runs('npm test -- --ci')],
  ['exec --strict npm test --', runs('npm test --')],
  ['exec npm test -- a.js', runs('npm test -- a.js')],
  ['exec docker-compose.yml npm test -- a.js', runs('npm test -- a.js')],
  ['exec --topics orders users pytest', runs('users pytest')],

  // A value for an option that takes none.
  ['exec --strict true -- npm test', refuses('--strict takes no value')],
  ['exec --tls true npm test', refuses('--tls takes no value')],
  ['exec --topics a --registry false npm test', refuses('--registry takes no value')],
  ['exec --strict -- true', runs('true')],
  ['exec --topics a true', runs('true')],
  ['exec --topics=a true', runs('true')],

  // Words after `--`.
  ['-- npm test', refuses('ottla exec -- npm test')],
  ['-- exec -- pytest', refuses('start the line with exec')],
  ['ready -- pytest', refuses("'pytest' after `--`")],
  ['start --memory --port 0 -- npm test', refuses("'npm' after `--`")],
  ['start --memory --port 0 -- bin/pytest', refuses("'bin/pytest' after `--`")],
  ['start -- missing.properties', refuses('cannot read the properties file')],
  ['cluster -- npm test', refuses("'npm' after `--`")],
  ['configs -- x', refuses("'x' after `--`")],
  ['topics list -- x', refuses("'x' after `--`")],
  ['storage random-uuid -- x', refuses("'x' after `--`")],
  ['produce t --help -- x', refuses("'x' after `--`")],
  ['ready --', { exitCode: 0 }],
  ['produce t -- -5', produces('t', 1)],
  ['produce t a -- -v --help', produces('t', 3)],
  ['--timeout 60 produce exec a -- b', produces('exec', 2)],

  // The help and the version.
  ['exec -v -- pytest', refuses('with -v, nothing would run')],
  ['exec -h localhost -- pytest', refuses('with -h, nothing would run')],
  ['exec --help pytest', refuses('with --help, nothing would run')],
  ['--nodes 3 exec go test -v', refuses('put the options after `exec`')],
  ['--nodes 3 exec go help', refuses('put the options after `exec`')],
  ['--strict exec pytest -h', refuses('put the options after `exec`')],
  ['topics create a -v', refuses('ottla --version')],
  ['topics create a -xv', refuses('ottla --version')],
  ['pytest --version', refuses('ottla --version')],
  ['exec pytest -v', runs('pytest -v')],
  ['exec --strict pytest --help', runs('pytest --help')],
  ['exec docker-compose.yml --help', prints('ottla exec [file]')],
  ['-v', prints(version)],
  ['-h', prints('ottla <command>')],
  ['-h exec', prints('ottla exec [file]')],
  ['consume exec --help', prints('ottla consume <topic>')],
  ['start --test --help', prints('--runner')],
])('ottla %s does what it says, or is refused with advice', async (line, expected) => {
  expect(await runLine(line)).toMatchObject(expected);
});

test('the advice to write `--` twice works if npm removes the first', async () => {
  const scripts = { strict: `"${process.execPath}" "${COMMAND}" exec --strict` };
  place.write('package.json', JSON.stringify({ scripts }));
  const runScript = (line: string) =>
    run('npm', ['run', '--silent', 'strict', ...line.split(' ')], { env: ENV, cwd: place.dir });
  expect(await runScript('-- bin/npm test -- a.js')).toMatchObject(refuses('twice'));
  expect(await runScript('-- -- bin/npm test -- a.js')).toMatchObject(runs('npm test -- a.js'));
});
