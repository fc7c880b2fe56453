/** The power fails at each disk operation of replica moves between two log directories. */
import type { KafkaNode } from '../../src/broker/node';
import { Errors } from '../../src/protocol/errors';
import type { Log } from '../../src/storage/log/log';
import { offsetsOf, range } from '../storage/support';
import { isSampling, samplePositions } from '../support/variants';
import { DurableNode } from './durable-node';

/** Moves the replica there and back while records arrive. */
async function moveTwice(host: DurableNode, node: KafkaNode): Promise<void> {
  for (const path of ['/b', '/a']) {
    node.replicas.moveToDir('t', 0, path);
    const hasMoved = () => node.replicas.get('t', 0)?.log?.dir.path === path;
    while (host.isRunning && !hasMoved()) await host.advance(1);
    await host.write();
  }
  await host.advance(100);
}

test('the node starts again and has all acknowledged records', async () => {
  const settings = {
    'log.dirs': '/a,/b',
    'metadata.log.dir': '/metadata',
    // Then the old log is also deleted during the move.
    'log.segment.delete.delay.ms': '0',
  };
  let twins = 0;
  for (const at of samplePositions(4)) {
    const host = new DurableNode(at + 1);
    const node = await host.start(settings);
    await host.createTopic();
    expect(await host.write()).toBe(true);
    host.disk.crashAt(at, (doPart) => host.machine.crash('power-loss', doPart));
    await moveTwice(host, node);
    const hasCrashed = !host.isRunning;
    host.machine.crash('power-loss');
    const again = await host.start(settings);
    const log = again.replicas.get('t', 0)?.log as Log;
    expect(offsetsOf(log).slice(0, host.acknowledged)).toEqual(range(0, host.acknowledged));
    if (host.events.includes('log does not belong to this cluster, renamed it')) twins++;
    expect(await host.write()).toBe(true);
    if (!hasCrashed) {
      expect(at).toBeGreaterThanOrEqual(50);
      break;
    }
  }
  if (!isSampling()) expect(twins).toBeGreaterThan(0);
}, 120_000);

test('no move begins after replication has stopped', async () => {
  const host = new DurableNode(1);
  const { replicas } = await host.start({ 'log.dirs': '/a,/b' });
  await host.createTopic();
  const other = replicas.get('t', 0)?.log?.dir.path === '/a' ? '/b' : '/a';
  replicas.close();
  expect(replicas.moveToDir('t', 0, other)).toBe(Errors.KAFKA_STORAGE_ERROR);
});
