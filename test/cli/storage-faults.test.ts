/** A real `ottla` process loses its data folder, or runs out of file descriptors. */
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { COMMAND } from '../../compat-tests/support/ottla';
import { Server } from '../../compat-tests/support/process';
import { TopicClient } from '../../compat-tests/support/topic-client';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { Metadata } from '../../src/protocol/apis/metadata';
import { Errors } from '../../src/protocol/errors';
import { logLines, readyOf, Workplace } from './command';

jest.setTimeout(120_000);

let place: Workplace;
let server: Server;

beforeEach(() => {
  place = new Workplace();
});

afterEach(async () => {
  await server.stop('SIGKILL');
  await place.end();
});

async function start(descriptors: number): Promise<void> {
  const command = [process.execPath, COMMAND, 'start', '--data', 'data', '--port', '0', '--json'];
  const args = ['-c', `ulimit -n ${descriptors} && exec "$@"`, 'sh', ...command];
  server = new Server('sh', args, { NODE_EXTRA_CA_CERTS: '' }, place.folder);
  await server.until(/^\{"ready":true.*\}$/m);
}

const topicOf = (name: string, partitions = 1) =>
  new TopicClient(readyOf(server).bootstrapServers, name, partitions);

async function expectCleanStop(): Promise<void> {
  await server.stop();
  expect(server.exitCode).toBe(0);
  expect(existsSync(place.path('data/.kafka_cleanshutdown'))).toBe(true);
}

test('without its data folder, a broker rejects admin requests and still stops', async () => {
  await start(1024);
  const old = topicOf('old');
  await old.create();
  rmSync(place.path('data'), { recursive: true, maxRetries: 3 });
  const failed = [{ errorCode: Errors.KAFKA_STORAGE_ERROR }];
  await expect(topicOf('new').create()).rejects.toThrow('KAFKA_STORAGE_ERROR');
  const deleted = await old.ask(DeleteTopics, 5, { topicNames: ['old'], timeoutMs: 300_000 });
  expect(deleted.responses).toMatchObject(failed);
  const { topics } = await old.ask(Metadata, 9, { topics: [{ name: 'automatic' }] });
  expect(topics).toMatchObject(failed);
  await server.stop();
  expect(server.exitCode).toBe(0);
  expect(existsSync(place.path('data'))).toBe(false);
});

test('600 idle connections do not keep a broker with 400 descriptors from flushing', async () => {
  await start(400);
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
  await start(512);
  await topicOf('wide', 600).create();
  await topicOf('wide', 600).writeToAll('everywhere');
  await server.stop('SIGKILL');
  await start(512);
  expect(await topicOf('wide', 600).countPartitionsWith('everywhere')).toBe(600);
  await expectCleanStop();
  expect(logLines(server).filter(({ level }) => level !== 'info')).toEqual([]);
});
