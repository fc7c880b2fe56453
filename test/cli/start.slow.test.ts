import { closeSync, existsSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import { hasIpv6, skipWithoutIpv6 } from '../support/skip';
import { sampleVariants } from '../support/variants';
import { isOpen, logLines, portOf, readyOf, Sandbox } from './command';

let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => place.end());

const kafkaAt = (address: string): Kafka =>
  new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });

/** Expects exit code 2 and returns the message, which must not contain a stack. */
async function errorOf(...args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await place.run('start', ...args);
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
  expect(stderr).not.toMatch(/^ {4}at /m);
  return stderr;
}

describe('ottla start', () => {
  test('prints one line when it is ready, and listens on both loopback addresses', async () => {
    const server = await place.start('--memory', '--port', '0');
    expect(server.stdout).toMatch(/^ottla ready on localhost:\d+\n$/);
    expect(server.stderr).toBe('');
    const port = portOf(server);
    expect(await isOpen('127.0.0.1', port)).toBe(true);
    expect(await isOpen('::1', port)).toBe(hasIpv6);
  });

  test('prints one JSON object with --json', async () => {
    const server = await place.start('--memory', '--port', '0', '--json', '--node-id', '7');
    const ready = readyOf(server);
    expect(ready).toMatchObject({ nodeId: 7, pid: server.pid });
    expect(ready.clusterId).toMatch(/^[\w-]{22}$/);
    expect(ready.listeners.map(({ name }) => name).sort()).toEqual(['CONTROLLER', 'PLAINTEXT']);
    const plaintext = ready.listeners.find(({ name }) => name === 'PLAINTEXT');
    expect(ready.bootstrapServers).toBe(`localhost:${plaintext?.port}`);
  });

  test('writes log lines as JSON if standard error is not a terminal', async () => {
    const server = await place.start('--memory', '--port', '0', '--log-level', 'info');
    const lines = server.stderr.trimEnd().split('\n');
    expect(logLines(server)).toHaveLength(lines.length);
    expect(lines.length).toBeGreaterThan(2);
    for (const line of logLines(server)) {
      expect(line).toMatchObject({ level: 'info', event: expect.any(String) });
      expect(Date.parse(String(line.time))).toBeGreaterThan(0);
    }
  });

  test('keeps its data in ./ottla-data by default', async () => {
    await place.start('--port', '0');
    expect(readdirSync(place.dir)).toEqual(['ottla-data']);
    expect(existsSync(place.path('ottla-data/meta.properties'))).toBe(true);
  });

  test('creates the topics of --topics, and keeps them at the next start', async () => {
    await (await place.start('--port', '0', '--topics', 'orders:2,events')).stop();
    await place.start('--port', '0', '--topics', 'orders:3', '--topics', 'more');
    const partitions = readdirSync(place.path('ottla-data')).filter((name) =>
      /^[a-z]+-\d/.test(name),
    );
    expect(partitions.sort()).toEqual(['events-0', 'more-0', 'orders-0', 'orders-1']);
  });

  test('creates no files with --memory', async () => {
    const server = await place.start('--memory', '--port', '0');
    await server.stop();
    expect(readdirSync(place.dir)).toEqual([]);
  });

  test('advertises an address of this machine if it listens on all interfaces', async () => {
    const server = await place.start('--memory', '--port', '0', '--host', '0.0.0.0', '--json');
    const [host = '', port] = readyOf(server).advertised[0]?.split(':') ?? [];
    expect(host).not.toBe('0.0.0.0');
    expect(await isOpen(host, Number(port))).toBe(true);
  });

  test('advertises the host of --advertised-host', async () => {
    const host = ['--host', '0.0.0.0', '--advertised-host', 'localhost'];
    const server = await place.start('--memory', '--port', '0', ...host);
    expect(server.stdout).toMatch(/^ottla ready on localhost:\d+\n$/);
    const admin = kafkaAt(`127.0.0.1:${portOf(server)}`).admin();
    await admin.connect();
    const { brokers } = await admin.describeCluster();
    await admin.disconnect();
    expect(brokers).toEqual([{ nodeId: 1, host: 'localhost', port: portOf(server) }]);
  });

  test('prints the address it listens on, and the advertised address if that is different', async () => {
    const set = ['--set', 'advertised.listeners=PLAINTEXT://outside.example:1234'];
    const server = await place.start('--memory', '--port', '0', ...set);
    const line = /^ottla ready on localhost:(\d+), advertised as outside\.example:1234\n$/;
    expect(await isOpen('localhost', Number(line.exec(server.stdout)?.[1]))).toBe(true);
    await server.until(/outside\.example.*advertised host does not resolve/);
    const ready = readyOf(await place.start('--memory', '--port', '0', '--json', ...set));
    const plaintext = ready.listeners.find(({ name }) => name === 'PLAINTEXT');
    expect(ready.bootstrapServers).toBe(`localhost:${plaintext?.port}`);
    expect(await isOpen('localhost', plaintext?.port ?? 0)).toBe(true);
    expect(ready.advertised).toEqual(['outside.example:1234']);
  });

  skipWithoutIpv6.test('prints an IPv6 address in brackets', async () => {
    const server = await place.start('--memory', '--port', '0', '--host', '::1');
    expect(server.stdout).toMatch(/^ottla ready on \[::1\]:\d+\n$/);
  });

  test('reads a properties file; --set and --node-id override it', async () => {
    writeFileSync(
      place.path('server.properties'),
      [
        '# two listeners for clients',
        'process.roles=broker,controller',
        'node.id=3',
        'listeners=INSIDE://localhost:0,OUTSIDE://127.0.0.1:0,CONTROLLER://localhost:0',
        'controller.listener.names=CONTROLLER',
        'listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT',
        `log.dirs = ${place.path('one')}, \\`,
        `  ${place.path('two')}`,
        'num.partitions=2',
      ].join('\n'),
    );
    const server = await place.start(
      ...['server.properties', '--node-id', '4', '--set', 'num.partitions=5'],
      ...['--set', 'inter.broker.listener.name=INSIDE'],
    );
    expect(server.stdout).toMatch(/^ottla ready on localhost:\d+,127\.0\.0\.1:\d+\n$/);
    expect(existsSync(place.path('two/meta.properties'))).toBe(true);
    const admin = kafkaAt(`127.0.0.1:${portOf(server)}`).admin();
    await admin.connect();
    await admin.createTopics({ topics: [{ topic: 'five' }] });
    const { topics } = await admin.fetchTopicMetadata({ topics: ['five'] });
    await admin.disconnect();
    expect(topics[0]?.partitions.map(({ leader }) => leader)).toEqual([4, 4, 4, 4, 4]);
  });

  test('warns about each unknown setting, and once about all settings without effect', async () => {
    const [first, second] = ['background.threads', 'num.io.threads'];
    const set = [`${first}=1`, `${second}=1`, 'no.such.setting=1', 'num.partitons=1'];
    const server = await place.start(
      ...['--memory', '--port', '0', '--log-level', 'warn'],
      ...set.flatMap((pair) => ['--set', pair]),
    );
    expect(
      logLines(server).map(({ event, setting, settings }) => [event, setting ?? settings]),
    ).toEqual([
      ['settings have no effect in ottla', [first, second]],
      ['unknown setting', 'no.such.setting'],
      ['unknown setting', 'num.partitons'],
    ]);
    expect(logLines(server).at(-1)).toMatchObject({ closest: 'num.partitions' });
  });
});

describe('ottla start exits with code 2 and explains why', () => {
  test('if the port is in use', async () => {
    const port = String(portOf(await place.start('--memory', '--port', '0')));
    expect(await errorOf('--memory', '--port', port)).toMatch(
      new RegExp(`port ${port}, because it is in use. Stop the other program`),
    );
  });

  test('if another process uses the directory', async () => {
    await place.start('--data', 'shared', '--port', '0');
    expect(await errorOf('--data', 'shared', '--port', '0')).toMatch(
      /^ottla: The log directory .*shared is in use by another process/m,
    );
  });

  test('if the directory belongs to another node', async () => {
    const server = await place.start('--data', 'one', '--port', '0');
    await server.stop();
    expect(await errorOf('--data', 'one', '--port', '0', '--node-id', '2')).toMatch(
      /belongs to node 1, but node.id is 2. Use the id 1, or another directory/,
    );
  });

  test('if the directory of a cluster node is not formatted', async () => {
    writeFileSync(
      place.path('cluster.properties'),
      [
        'process.roles=broker,controller',
        'node.id=1',
        'listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0',
        'controller.listener.names=CONTROLLER',
        'controller.quorum.bootstrap.servers=localhost:19093,localhost:29093',
        `log.dirs=${place.path('data')}`,
      ].join('\n'),
    );
    expect(await errorOf('cluster.properties')).toMatch(/run `ottla storage format`/);
    expect(existsSync(place.path('data'))).toBe(false);
  });

  test('if --memory is used for a cluster node', async () => {
    place.write(
      'cluster.properties',
      [
        'process.roles=broker,controller',
        'node.id=1',
        'listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:19093',
        'controller.listener.names=CONTROLLER',
        'controller.quorum.voters=1@localhost:19093,2@localhost:29093',
      ].join('\n'),
    );
    expect(await errorOf('cluster.properties', '--memory')).toMatch(
      /cluster\.properties has other nodes, but a node in memory cannot join them/,
    );
  });

  test('if meta.properties is corrupt', async () => {
    const server = await place.start('--data', 'one', '--port', '0');
    await server.stop();
    writeFileSync(place.path('one/meta.properties'), 'version=1\n');
    expect(await errorOf('--data', 'one', '--port', '0')).toMatch(
      /meta\.properties must contain cluster\.id and node\.id/,
    );
  });

  test('if the directory cannot be created', async () => {
    writeFileSync(place.path('file'), '');
    expect(await errorOf('--data', 'file/data', '--port', '0')).toMatch(/^ottla: .*ENOTDIR/m);
  });

  test.each([
    ['a value of the wrong type', ['--set', 'num.partitions=many'], /num\.partitions/],
    ['a value that is out of range', ['--set', 'num.partitions=0'], /num\.partitions.*at least 1/],
    [
      'a listener without a certificate',
      ['--set', 'listeners=SSL://:1'],
      /The listener SSL uses SSL, but has no certificate/,
    ],
    ['--set without a value', ['--set', 'num.partitions'], /--set needs key=value/],
    ['an invalid topic', ['--port', '0', '--topics', 'a/b'], /The topic a\/b was not created/],
    ['an invalid port', ['--port', '70000'], /--port needs a number from 0 to 65535/],
    ['an invalid log level', ['--log-level', 'loud'], /--log-level must be one of debug, info/],
    ['an address of another machine', ['--host', '192.0.2.1'], /not an address of this machine/],
    [
      '--data together with --memory',
      ['--data', 'x'],
      /--data and --memory cannot be used together/,
    ],
    ['a missing file', ['absent.properties'], /cannot read the properties file/],
    ['an unknown option', ['--bogus'], /Unknown argument: bogus\nSee `ottla start --help`/],
    ['two files', ['one', 'two'], /Unknown argument: two/],
  ])('if the options are invalid: %s', async (_what, args, message) => {
    expect(await errorOf('--memory', ...args)).toMatch(message);
  });

  test('and names the port for clients if the port for controllers is in use too', async () => {
    const { listeners } = readyOf(await place.start('--memory', '--port', '0', '--json'));
    const same = listeners.map(({ name, port }) => `${name}://localhost:${port}`).join(',');
    expect(await errorOf('--memory', '--set', `listeners=${same}`)).toMatch(
      /^ottla: The listener PLAINTEXT cannot use port/,
    );
  });
});

describe('a running node', () => {
  /** Starts a node and writes one record to each of 100 partitions. */
  async function busyNode() {
    const server = await place.start('--data', 'data', '--port', '0', '--log-level', 'warn');
    const kafka = kafkaAt(`127.0.0.1:${portOf(server)}`);
    const admin = kafka.admin();
    await admin.connect();
    await admin.createTopics({ topics: [{ topic: 'wide', numPartitions: 100 }] });
    await admin.disconnect();
    const producer = kafka.producer();
    await producer.connect();
    const messages = Array.from({ length: 100 }, (_, partition) => ({ value: 'x', partition }));
    await producer.send({ topic: 'wide', messages });
    await producer.disconnect();
    return server;
  }

  /** Restarts the node and returns the end offset of each partition. */
  async function recordsAfterRestart(): Promise<readonly string[]> {
    const server = await place.start('--data', 'data', '--port', '0', '--log-level', 'warn');
    const admin = kafkaAt(`127.0.0.1:${portOf(server)}`).admin();
    await admin.connect();
    const offsets = await admin.fetchTopicOffsets('wide');
    await admin.disconnect();
    return offsets.map(({ offset }) => offset);
  }

  test.each(sampleVariants(['SIGTERM', 'SIGINT'] as const, 1))(
    'stops cleanly on %s',
    async (signal) => {
      const server = await busyNode();
      server.signal(signal);
      await server.ended;
      expect(server.exitCode).toBe(0);
      expect(logLines(server)).toEqual([]);
      expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
      expect(await recordsAfterRestart()).toEqual(Array(100).fill('1'));
    },
  );

  test('stops cleanly if it gets SIGINT twice, because npm forwards the signal', async () => {
    const server = await busyNode();
    server.signal('SIGINT');
    server.signal('SIGINT');
    await server.ended;
    expect(server.exitCode).toBe(0);
    expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
  });

  test('stops cleanly at the end of its standard input with --stop-at-eof', async () => {
    const server = place.launch(['--data', 'data', '--port', '0', '--stop-at-eof'], 'pipe');
    await server.until(/ready on/);
    server.closeInput();
    await server.ended;
    expect(server.exitCode).toBe(0);
    expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
  });

  test('stops with --stop-at-eof if its standard input ends during startup', async () => {
    place.write('input', 'text\n');
    for (const input of ['/dev/null', place.path('input')]) {
      const stdin = openSync(input, 'r');
      const server = place.launch(['--memory', '--port', '0', '--stop-at-eof'], stdin);
      closeSync(stdin);
      await server.ended;
      // On a busy machine, the node gives up its startup, as it does after SIGTERM.
      expect(server.exitCode).toBe(server.stdout.includes('ready on') ? 0 : 143);
    }
  });

  test('exits and unlocks its directory if it gets a signal while it waits for the quorum', async () => {
    const properties = [
      'process.roles=broker,controller',
      'node.id=1',
      'log.dirs=data',
      'listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
      'controller.listener.names=CONTROLLER',
      // Nothing listens on port 9, so there is never a majority.
      'controller.quorum.voters=1@127.0.0.1:9,2@127.0.0.1:9',
    ];
    place.write('server.properties', properties.join('\n'));
    const format = ['storage', 'format', '-c', 'server.properties', '-t', 'AAAAAAAAAAAAAAAAAAAAAg'];
    expect((await place.run(...format)).exitCode).toBe(0);
    const server = place.launch(['server.properties', '--log-level', 'info']);
    await server.until(/quorum/);
    server.signal('SIGTERM');
    await server.ended;
    expect(server.exitCode).toBe(143);
    expect(server.stdout).toBe('');
    const again = place.launch(['server.properties', '--log-level', 'info']);
    await again.until(/quorum/);
    again.signal('SIGTERM');
    await again.ended;
    expect(again.output).not.toMatch(/in use by another process/);
  });

  test('exits immediately on a second signal, and the next start recovers', async () => {
    const server = await busyNode();
    server.signal('SIGTERM');
    server.signal('SIGINT');
    await server.ended;
    // Two signals sent together arrive in either order.
    expect([130, 143]).toContain(server.exitCode);
    expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(false);
    expect(await recordsAfterRestart()).toEqual(Array(100).fill('1'));
  });
});
