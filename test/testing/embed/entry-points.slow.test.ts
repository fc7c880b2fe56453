/** The library and the command plan a broker with one function, so they must agree on each option. */
import { type StartBrokerOptions, startBroker, startCluster } from '../../../src';
import { DescribeLogDirs } from '../../../src/protocol/apis';
import { Sandbox } from '../../cli/command';
import { ask } from './cluster-requests';

const place = new Sandbox();
afterAll(() => place.end());

const TWO_LISTENERS = {
  listeners: 'PLAINTEXT://127.0.0.1:0,OUTSIDE://localhost:0',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT',
};

// With `process`, the broker is that of the commands and the test runners.
describe.each([false, true])('with process: %s', (process) => {
  const start = (options: StartBrokerOptions) => startBroker({ ...options, process });

  test('log.dirs takes effect in memory', async () => {
    await using broker = await start({ settings: { 'log.dirs': '/first,/second' } });
    const { results } = await ask(broker.port, DescribeLogDirs, { topics: null });
    expect(results.map(({ logDir }) => logDir)).toEqual(['/first', '/second']);
  });

  test('clients get only the listener for applications', async () => {
    await using broker = await start({ settings: TWO_LISTENERS });
    expect(broker.brokers).toEqual([`localhost:${broker.port}`]);
  });

  test('clients get the advertisedHost', async () => {
    await using broker = await start({ advertisedHost: '127.0.0.1' });
    expect(broker.env.KAFKA_BOOTSTRAP_SERVERS).toBe(`127.0.0.1:${broker.port}`);
  });

  test('port 0 moves fixed listeners to free ports', async () => {
    await using other = await startBroker();
    const listeners = `PLAINTEXT://localhost:${other.port}`;
    await using broker = await start({ port: 0, settings: { listeners } });
    expect(broker.port).not.toBe(other.port);
  });

  test.each<[StartBrokerOptions, string]>([
    [{ tls: true, settings: { 'ssl.keystore.type': 'PEM' } }, 'or ssl.keystore.type'],
    [{ settings: { 'controller.quorum.voters': '1@a:1,2@b:1' } }, 'has other nodes'],
  ])('%j is refused', async (options, message) => {
    await expect(start(options)).rejects.toThrow(message);
  });
});

test.each([
  [{ port: 9092 }, ['--port=9092'], 'listeners=PLAINTEXT://:1', 'with the setting listeners'],
  [{ dataDir: 'data' }, ['--data-dir=data'], 'log.dirs=/a', 'or the setting log.dirs'],
  [{ dataDir: 'data' }, ['--data-dir=data'], 'log.dir=/a', 'or the setting log.dirs'],
  [{ nodes: 2 }, ['--nodes=2'], 'log.dirs=/a', 'has its own directory'],
])('%j (%j) does not silently replace %s', async (options, flags, setting, message) => {
  const settings = Object.fromEntries([setting.split('=')]);
  await expect(startCluster({ nodes: 1, ...options, settings })).rejects.toThrow(message);
  const { stderr, exitCode } = await place.run('start', '--test', ...flags, '--set', setting);
  expect(stderr).toContain(message);
  expect(exitCode).toBe(2);
});

test.each<[StartBrokerOptions, string]>([
  [{ logLevel: 'info', onLog: () => undefined }, "cannot call 'onLog'"],
  [{ control: false }, 'needs the control port'],
])('a child process refuses %j', async (options, message) => {
  await expect(startBroker({ ...options, process: true })).rejects.toThrow(message);
});
