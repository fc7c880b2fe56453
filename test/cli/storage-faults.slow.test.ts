/** A real `ottla` process loses a log directory, or runs out of room or file descriptors. */
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { COMMAND } from '../../compat-tests/support/ottla';
import { Server } from '../../compat-tests/support/process';
import { TopicClient } from '../../compat-tests/support/topic-client';
import { logLines, readyOf, Sandbox } from './command';

jest.setTimeout(120_000);

let place: Sandbox;
let server: Server;

beforeEach(() => {
  place = new Sandbox();
});

afterEach(async () => {
  await server.stop('SIGKILL');
  await place.end();
});

/** `limit` is an option of `ulimit`. */
function spawn(limit: string, flags = ['--data', 'data']): void {
  const command = [process.execPath, COMMAND, 'start', ...flags, '--port', '0', '--json'];
  const args = ['-c', `ulimit ${limit} && exec "$@"`, 'sh', ...command];
  server = new Server('sh', args, { NODE_EXTRA_CA_CERTS: '' }, place.dir);
}

async function start(limit: string, flags?: string[]): Promise<void> {
  spawn(limit, flags);
  await server.until(/^\{"ready":true.*\}$/m);
}

const topicOf = (name: string, partitions = 1) =>
  new TopicClient(readyOf(server).bootstrapServers, name, partitions);

async function expectCleanStop(): Promise<void> {
  await server.stop();
  expect(server.exitCode).toBe(0);
  expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
}

async function expectExit(exitCode: number, message: RegExp): Promise<void> {
  await server.ended;
  expect(server.stderr.trimEnd().split('\n').at(-1)).toMatch(message);
  expect(server.exitCode).toBe(exitCode);
  // The operator can fix this, so nothing may look like a bug.
  expect(server.stderr).not.toContain('"stack"');
}

test('without its data directory, a broker exits with 1', async () => {
  await start('-n 1024');
  rmSync(place.path('data'), { recursive: true, maxRetries: 3 });
  await expect(topicOf('new').create()).rejects.toThrow();
  await expectExit(1, /^ottla: This node cannot work without .*data: /);
  expect(existsSync(place.path('data'))).toBe(false);
});

test('a broker that cannot write exits with 1, and has all acknowledged records later', async () => {
  // Files cannot grow beyond 200 blocks, as on a full disk.
  await start('-f 200');
  const topic = topicOf('full');
  await topic.create();
  let acknowledged = 0;
  const fill = async (): Promise<void> => {
    for (; ; acknowledged++) await topic.writeToAll(`<${acknowledged}>`.padEnd(20_000));
  };
  await expect(fill()).rejects.toThrow();
  await expectExit(1, /^ottla: This node cannot work without .*EFBIG.*Free up space/);
  await start('-n 1024');
  expect(await topicOf('full').countPartitionsWith(`<${acknowledged - 1}>`)).toBe(1);
});

test('a broker does not start while one of its disks is not mounted', async () => {
  const flags = ['--set', 'log.dirs=data,second'];
  await start('-n 1024', flags);
  await topicOf('both', 2).create();
  await topicOf('both', 2).writeToAll('kept');
  await expectCleanStop();
  renameSync(place.path('second'), place.path('disk'));
  mkdirSync(place.path('second'));
  spawn('-n 1024', flags);
  await expectExit(2, /^ottla: A log directory is missing: both-1 .*ottla\.lost\.log\.dirs=/);
  expect(server.stderr.trimEnd().split('\n')).toHaveLength(1);
  rmdirSync(place.path('second'));
  renameSync(place.path('disk'), place.path('second'));
  await start('-n 1024', flags);
  expect(await topicOf('both', 2).countPartitionsWith('kept')).toBe(2);
});

test('600 idle connections do not keep a broker with 400 descriptors from flushing', async () => {
  await start('-n 400');
  const topic = topicOf('flushed');
  await topic.create({ 'flush.messages': '1' });
  const idle = Array.from({ length: 600 }, () => connect(topic.port, '127.0.0.1').resume());
  // The broker closes the connections that it has no descriptors for.
  await Promise.race(idle.map((socket) => once(socket, 'close').catch(() => 'reset')));
  await topic.writeToAll('crowded');
  expect(await topic.countPartitionsWith('crowded')).toBe(1);
  for (const socket of idle) socket.destroy();
  await expectCleanStop();
});

test('a broker with 512 descriptors serves 600 partitions, also after a crash', async () => {
  await start('-n 512');
  await topicOf('wide', 600).create();
  await topicOf('wide', 600).writeToAll('everywhere');
  await server.stop('SIGKILL');
  await start('-n 512');
  expect(await topicOf('wide', 600).countPartitionsWith('everywhere')).toBe(600);
  await expectCleanStop();
  expect(logLines(server).filter(({ level }) => level !== 'info')).toEqual([]);
});
