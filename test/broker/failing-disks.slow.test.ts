/** The disk of a running node fails. The node stops, unless it can work without that disk. */
import type { KafkaNode } from '../../src/broker/node';
import { StorageError } from '../../src/storage/errors';
import type { Log } from '../../src/storage/log/log';
import type { DiskOperation } from '../simulation/engine/simulated-disk';
import { offsetsOf, range } from '../storage/support';
import { samplePositions } from '../support/variants';
import { DurableNode } from './durable-node';

const BUSY = {
  'metadata.log.max.record.bytes.between.snapshots': '200',
  'log.cleaner.backoff.ms': '50',
  'log.cleaner.min.cleanable.ratio': '0',
};

/**
 * Topic creation, append, fsync, roll, compaction, metadata snapshots, checkpoints and the stop.
 */
async function work(host: DurableNode, node: KafkaNode): Promise<void> {
  await host.createTopic('t', { 'cleanup.policy': 'compact', 'internal.segment.bytes': '100' });
  for (const _ of [1, 2]) await host.write();
  await host.advance(6000);
  await host.world.outcome(node.stop());
}

test.each<[DiskOperation, 'EIO' | 'ENOSPC']>([
  ['write', 'ENOSPC'],
  ['sync', 'EIO'],
  ['name', 'ENOSPC'],
])(
  'whichever %s fails with %s, the node stops, and the next start has all acknowledged records',
  async (operation, code) => {
    for (const at of samplePositions(4)) {
      const host = new DurableNode(1);
      const node = await host.start(BUSY);
      host.disk.failAt(at, operation, code);
      await work(host, node);
      if (host.disk.failuresLeft > 0) {
        const expected = ['metadata snapshot written', 'compacted a log'];
        expect(host.events).toEqual(expect.arrayContaining(expected));
        expect([host.failure, host.acknowledged]).toEqual([undefined, 2]);
        expect(at).toBeGreaterThan(10);
        return;
      }
      // Nothing depends on files that are already deleted.
      if (host.events.includes('cannot delete the files of a deleted log or segment')) continue;
      expect({ at, failure: host.failure }).toEqual({ at, failure: expect.any(StorageError) });
      expect(String(host.failure)).toMatch(RegExp(`cannot work without /data: .*${code}.*Free up`));
      host.machine.crash('power-loss');
      const log = (await host.start(BUSY)).replicas.get('t', 0)?.log as Log;
      if (host.acknowledged === 0) continue;
      expect(offsetsOf(log).slice(0, host.acknowledged)).toEqual(range(0, host.acknowledged));
    }
  },
  120_000,
);

test.each<[string, readonly string[], boolean]>([
  ['one of two directories for replicas', ['/a'], false],
  ['both directories for replicas', ['/a', '/b'], true],
  ['the directory of the metadata log', ['/metadata'], true],
])('after a failure of %s (%s), the node stops: %s', async (_, paths, stops) => {
  const host = new DurableNode(1);
  const { logs } = await host.start({ 'log.dirs': '/a,/b', 'metadata.log.dir': '/metadata' });
  for (const dir of logs.dirs) {
    if (paths.includes(dir.path)) dir.fail('writing', new Error('EROFS'));
  }
  await host.advance(100);
  expect(host.isRunning).toBe(!stops);
  if (stops) expect(String(host.failure)).toMatch(`without ${paths.join(' and ')}: writing failed`);
});
