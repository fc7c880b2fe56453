/** The ways in which a real `ottla exec` ends. Only a complete success may give exit code 0. */
import { existsSync, renameSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { run, runOrThrow, Server } from '../../compat-tests/support/process';
import { connectBroker } from '../../src';
import { COMMAND, ENV, Sandbox } from './command';

const SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGQUIT'] as const;
const NO_CORE_DUMP = 'ulimit -c 0';

let place: Sandbox;
let running: Server | undefined;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(async () => {
  await running?.stop('SIGKILL');
  await place.end();
});

/** A script that reads a line runs until the test writes one, or until ottla has ended. */
function launch(script: string, flags: readonly string[] = []): Server {
  const args = [COMMAND, 'exec', ...flags, '--', 'sh', '-c', `${NO_CORE_DUMP}; ${script}`];
  running = new Server(process.execPath, args, ENV, place.dir, 'pipe');
  return running;
}

async function waitForExit(exec: Server): Promise<number | string | null> {
  await exec.ended;
  return exec.exitCode ?? exec.signalCode;
}

async function launchAndConnect(exitCode: number, flags: readonly string[] = []) {
  const exec = launch(`echo $OTTLA_URL $OTTLA_TOKEN; read line; exit ${exitCode}`, flags);
  const [, url = '', token = ''] = await exec.until(/^(http\S+) (\S+)\n/);
  return { exec, broker: await connectBroker(url, { token }) };
}

describe('the command', () => {
  test.each([0, 1, 255])('passes on exit code %i after a clean shutdown', async (exitCode) => {
    expect(await waitForExit(launch(`exit ${exitCode}`, ['--data-dir', 'data']))).toBe(exitCode);
    expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
  });

  test.each(['SIGKILL', 'SIGSEGV', 'SIGABRT', 'SIGPIPE', 'SIGTERM'] as const)(
    'fails the run if %s kills it',
    async (signal) => {
      const number = constants.signals[signal];
      const exec = launch(`kill -${number} $$`);
      expect(await waitForExit(exec)).toBe(128 + number);
      expect(exec.stderr).toContain(`sh failed with exit code ${128 + number}`);
    },
  );

  test.each([
    ['is not given', [], 2, 'the command is missing'],
    ['is an empty variable', [''], 2, 'the command is missing'],
    ['does not exist', ['./missing'], 127, 'command not found'],
    ['is not executable', ['./text'], 126, 'cannot run ./text'],
    ['is a directory', ['./'], 126, 'cannot run ./'],
    ['has a file in place of its directory', ['./text/tests'], 2, 'ENOTDIR'],
  ])('fails the run if it %s', async (_, command, exitCode, message) => {
    place.write('text', '');
    expect(await place.run('exec', '--', ...command)).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(message),
    });
  });
});

describe('ottla ends with the right exit code', () => {
  test.each([
    ['succeeds', ['true'], 0, /^$/],
    ['fails', ['sh', '-c', 'exit 7'], 7, /add --log-file FILE\.\n$/],
    ['cannot be run', ['./missing'], 127, /command not found/],
    ['follows an unknown option', ['--unknown', 'true'], 2, /no option --unknown/],
  ])('despite an open timer if the command %s', async (_, args, exitCode, message) => {
    place.write('timer.js', 'setInterval(() => {}, 1000);');
    const options = { env: { ...ENV, NODE_OPTIONS: '--require ./timer.js' }, cwd: place.dir };
    expect(await run(process.execPath, [COMMAND, 'exec', ...args], options)).toMatchObject({
      exitCode,
      stderr: expect.stringMatching(message),
    });
  });
});

test('an option before exec is refused, because the command would not run', async () => {
  const args = [COMMAND, '--nodes', '3', 'exec', '--', 'true'];
  expect(await run(process.execPath, args, { env: ENV, cwd: place.dir })).toMatchObject({
    exitCode: 2,
    stderr: 'ottla: put the options after `exec`.\n',
  });
});

describe('a signal to ottla', () => {
  test.each(['SIGTERM', 'SIGINT'] as const)(
    'ends a start that hangs, and the command never runs: %s',
    async (signal) => {
      // The open below completes when ottla reads the pipe, and ottla then waits for its end.
      const file = place.path('server.properties');
      await runOrThrow('mkfifo', [file]);
      const exec = launch('echo started', [file]);
      await using _writer = await open(file, 'w');
      exec.signal(signal);
      expect(await waitForExit(exec)).toBe(signal);
      expect(exec.stdout).toBe('');
    },
  );

  test.each(SIGNALS)('kills the running command, which fails the run: %s', async (signal) => {
    const exec = launch('exec cat');
    exec.write('started\n');
    await exec.until(/started/);
    exec.signal(signal);
    expect(await waitForExit(exec)).toBe(128 + constants.signals[signal]);
    expect(exec.stderr).toContain('sh failed');
  });

  test('leaves the exit code to a command that handles it, also the second time', async () => {
    place.write(
      'tests.js',
      `process.on('SIGINT', () => console.log('ignored')).on('SIGTERM', () => process.exit(0));
      process.stdin.resume();
      console.log('started');`,
    );
    const exec = launch(`exec "${process.execPath}" tests.js`);
    await exec.until(/started/);
    exec.signal('SIGINT');
    await exec.until(/ignored/);
    exec.signal('SIGTERM');
    expect(await waitForExit(exec)).toBe(0);
  });

  test.each([
    ['SIGTERM', 143],
    ['SIGHUP', 'SIGHUP'],
  ] as const)(
    'during the report does not hide that the command has failed: %s',
    async (signal, result) => {
      const { exec, broker } = await launchAndConnect(7);
      // The report waits for a paused broker.
      await broker.pause();
      exec.write('\n');
      await exec.until(/failed with exit code 7/);
      exec.signal(signal);
      // On a busy machine, the report can give up before the signal arrives.
      expect([result, 7]).toContain(await waitForExit(exec));
    },
  );
});

describe('the broker', () => {
  test.each([
    ['an unknown option', ['--unknown']],
    ['an invalid setting', ['--set', 'num.partitions=many']],
    ['a missing file', ['missing.yml']],
    ['an unusable directory', ['--data-dir', 'text/data']],
    ['a topic that it cannot create', ['--topics', 'orders:1:3']],
  ])('does not start with %s, and the command never runs', async (_, flags) => {
    place.write('text', '');
    const exec = launch('echo started', flags);
    expect(await waitForExit(exec)).toBe(2);
    expect(exec.stdout).toBe('');
  });

  describe.each([
    [0, 1],
    [7, 7],
  ])('turns exit code %i into %i', (own, expected) => {
    test('if its disk fails while the command runs', async () => {
      const { exec, broker } = await launchAndConnect(own, ['--data-dir', 'data']);
      renameSync(place.path('data'), place.path('moved'));
      // The broker notices the loss when it creates a log. The call ends with ottla at the latest.
      const producing = expect(broker.produce('orders', [{ value: 'a' }])).rejects.toThrow();
      await exec.until(/cannot work without/);
      exec.write('\n');
      expect(await waitForExit(exec)).toBe(expected);
      await producing;
    });

    test('if its disk fails as it stops', async () => {
      const exec = launch(`mv data moved; exit ${own}`, ['--data-dir', 'data']);
      expect(await waitForExit(exec)).toBe(expected);
      expect(exec.stderr).toContain('cannot work without');
    });

    test('if redeliver() had no effect', async () => {
      place.write(
        'tests.js',
        `const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
        const { connectBroker } = require(${JSON.stringify(join(COMMAND, '../..'))});
        connectBroker().then(async (broker) => {
          const consumer = new Kafka({ brokers: broker.brokers }).consumer({ groupId: 'billing' });
          await consumer.subscribe({ topic: 'orders' });
          await consumer.run({ eachMessage: async () => {} });
          await broker.redeliver('billing');
          process.exit(${own});
        });`,
      );
      const exec = launch(`"${process.execPath}" tests.js`, ['--topics', 'orders']);
      expect(await waitForExit(exec)).toBe(expected);
      expect(exec.stderr).toMatch(/^(ottla:| ) redeliver/m);
    });
  });

  test.each([0, 7])('keeps exit code %i if a test has killed it', async (exitCode) => {
    const { exec, broker } = await launchAndConnect(exitCode, ['--data-dir', 'data']);
    await broker.kill();
    exec.write('\n');
    expect(await waitForExit(exec)).toBe(exitCode);
  });
});
