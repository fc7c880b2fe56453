import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startBroker } from 'ottla';
import {
  connected,
  eventually,
  isWindows,
  kafkaOf,
  newDir,
  ottla,
  receive,
  send,
} from './support.mjs';

const LONG_TIMEOUT = { as: 'string', timeout: 60_000 };

/** Fails the test if the broker logs an error. */
async function brokerOn(t, dataDir, options = {}) {
  const errors = [];
  const onLog = (line) => errors.push(line);
  const broker = await startBroker({ dataDir, logLevel: 'error', onLog, ...options });
  t.after(async () => {
    await broker.stop();
    assert.deepEqual(errors, []);
  });
  return broker;
}

const valuesOf = async (broker, topic) =>
  (await broker.messages(topic, LONG_TIMEOUT)).map(({ value }) => value);

test('records survive a crash and a clean stop, and the directory is locked', async (t) => {
  const dir = newDir();
  const args = ['start', '--data', dir, '--port', '0', '--json', '--topics', 'orders'];
  const crashing = ottla(t, args);
  await send(await crashing.ready(), 'orders', 'one');
  const refused = await ottla(t, args).ended;
  assert.match(refused.stderr, /is in use by another process/);
  crashing.child.kill('SIGKILL');
  await crashing.ended;

  const restarted = ottla(t, args);
  await send(await restarted.ready(), 'orders', 'two');
  restarted.interrupt();
  assert.equal((await restarted.ended).exitCode, 0);
  assert.ok(existsSync(join(dir, '.kafka_cleanshutdown')));
  assert.equal((await ottla(t, ['log', 'verify', dir]).ended).exitCode, 0);
  const broker = await brokerOn(t, dir);
  assert.equal(await receive(broker, 'orders'), 'one');
  assert.deepEqual(await valuesOf(broker, 'orders'), ['one', 'two']);
});

test('a topic is compacted again and again', async (t) => {
  const settings = {
    'cleanup.policy': 'compact',
    'segment.ms': '1',
    'min.cleanable.dirty.ratio': '0.01',
  };
  const broker = await brokerOn(t, newDir(), {
    topics: [{ topic: 'prices', settings }],
    settings: { 'log.cleaner.backoff.ms': 20 },
  });
  let timestamp = Date.now();
  for (const round of ['a', 'b', 'c']) {
    for (const value of [`${round}1`, `${round}2`, `${round}3`]) {
      timestamp += 10;
      await broker.produce('prices', [{ key: 'key', value, timestamp }], { timeout: 60_000 });
    }
    await eventually(async () => `${await valuesOf(broker, 'prices')}` === `${round}2,${round}3`);
  }
});

test('topics with awkward names are created, deleted and created again', async (t) => {
  const dir = newDir();
  const topics = ['a', 'A', 'con', 'nul.x', 'dot.', '__CLUSTER_METADATA', 'x'.repeat(249)];
  const deleted = ['a', 'nul.x', topics.at(-1)];
  const settings = { 'log.segment.delete.delay.ms': 10 };
  const broker = await brokerOn(t, dir, { topics, settings });
  for (const topic of topics) await send(broker, topic, `old ${topic}`);
  await connected(kafkaOf(broker).admin(), (admin) => admin.deleteTopics({ topics: deleted }));
  await eventually(() => !readdirSync(dir).some((name) => /^a-0|-delete$/.test(name)));
  for (const topic of deleted) await send(broker, topic, `new ${topic}`);
  await broker.stop();

  const restarted = await brokerOn(t, dir);
  for (const topic of topics) {
    const age = deleted.includes(topic) ? 'new' : 'old';
    assert.deepEqual(await valuesOf(restarted, topic), [`${age} ${topic}`]);
  }
});

if (isWindows) {
  test('a drive that does not exist is an error', async () => {
    const drive = [...'QRSTUVW'].find((letter) => !existsSync(`${letter}:\\`));
    await assert.rejects(startBroker({ dataDir: `${drive}:\\kafka\\data` }), /[Q-W]:\\/);
  });
}
