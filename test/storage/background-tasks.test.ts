/** What a log manager does regularly: checkpoints, retention, and expiration of producers. */
import { InvariantError } from '../../src/base/invariant';
import { wallMs } from '../../src/base/times';
import { StorageContext } from '../../src/storage/context';
import { CorruptLogError } from '../../src/storage/errors';
import type { Log } from '../../src/storage/log/log';
import type { LogManagerOptions } from '../../src/storage/log-manager';
import { cleanerSettings } from './cleaner/support';
import { fill, Host, ORDERS } from './host';
import { batchBy, batchOf, namesIn, offsetsOf, range, TOPIC_ID, withDefaults } from './support';

describe('background tasks', () => {
  test('write checkpoints in their intervals, but only after changes', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 3);
    log.setHighWatermark(2);
    await host.world.advance(5_100);
    expect(host.text('/d/replication-offset-checkpoint')).toBe('0\n1\norders 0 2\n');
    await host.world.outcome(log.flush());
    await host.world.advance(61_000);
    expect(host.text('/d/recovery-point-offset-checkpoint')).toBe('0\n1\norders 0 3\n');
    await host.world.advance(600_000);
    host.disk.synced.length = 0;
    await host.world.advance(3_600_000);
    expect(host.disk.synced).toEqual([]);
  });

  test('delete segments that are older than retention.ms', async () => {
    const host = await new Host().format('/d');
    host.settings = withDefaults({ segmentBytes: 1000, retentionMs: 1000, fileDeleteDelayMs: 0 });
    const logs = await host.open('/d');
    logs.startRetention();
    const log = logs.create(ORDERS, TOPIC_ID);
    for (let at = 0; at < 30; at++) log.appendAsLeader(batchOf(1, 5), 0, 'client');
    log.setHighWatermark(30);
    await host.world.advance(31_000);
    expect([log.startOffset, log.endOffset]).toEqual([30, 30]);
    for (let at = 0; at < 30; at++) log.appendAsLeader(batchOf(1, 5), 0, 'client');
    log.setHighWatermark(60);
    await host.world.advance(301_000);
    expect(log.startOffset).toBe(60);
  });

  test('delete nothing before the settings of the topics are known', async () => {
    const host = await new Host().format('/d');
    const first = await host.open('/d');
    const log = first.create(ORDERS, TOPIC_ID);
    for (let at = 0; at < 30; at++) log.appendAsLeader(batchOf(1, 5), 0, 'client');
    log.setHighWatermark(30);
    await host.close(first);
    host.settings = withDefaults({ segmentBytes: 1000, retentionMs: 1000 });
    const logs = await host.open('/d');
    await host.world.advance(600_000);
    logs.updateSettings('orders', withDefaults({ segmentBytes: 1000, retentionMs: -1 }));
    logs.startRetention();
    await host.world.advance(600_000);
    expect(offsetsOf(logs.get('orders', 0) as Log)).toEqual(range(0, 30));
    logs.updateSettings('orders', host.settings);
    await host.world.advance(301_000);
    expect(logs.get('orders', 0)?.startOffset).toBe(30);
  });

  test('remove idle producers', async () => {
    const host = await new Host().format('/d');
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    log.appendAsLeader(batchBy(7, 0, 0, 1, host.machine.clock.wallMs()), 0, 'client');
    await host.world.advance(86_000_000);
    expect(log.activeProducers()).toHaveLength(1);
    await host.world.advance(1_200_000);
    expect(log.activeProducers()).toEqual([]);
  });

  test('write the index files of flushed logs', async () => {
    const host = await new Host().format('/d');
    host.settings = withDefaults({ flushMessages: 1, indexIntervalBytes: 100 });
    const logs = await host.open('/d');
    const log = logs.create(ORDERS, TOPIC_ID);
    fill(log, 20);
    await host.world.advance(61_000);
    expect(host.disk.readFile(`${log.path}/00000000000000000000.index`).length).toBeGreaterThan(0);
  });
});

async function start(options: Partial<LogManagerOptions> = {}) {
  const host = await new Host().format('/d');
  const logs = await host.openWith(['/d'], options);
  /** The offset of the log in each checkpoint that has one. */
  const readOffsets = (): string[] =>
    namesIn(host.disk, '/d')
      .filter((name) => name.endsWith('-offset-checkpoint'))
      .flatMap((name) => {
        const offset = /orders 0 (\d+)/.exec(host.text(`/d/${name}`))?.[1];
        return offset === undefined ? [] : name.replace('-offset-checkpoint', ` ${offset}`);
      });
  return { host, world: host.world, logs, log: logs.create(ORDERS, TOPIC_ID), readOffsets };
}

describe('a checkpoint', () => {
  test('has its own offset and its own interval, which later changes do not extend', async () => {
    const { world, log, readOffsets } = await start({ startOffsetCheckpointIntervalMs: 20_000 });
    log.appendAsLeader(batchBy(7, 0, 0, 4, 1000, { isTransactional: true }), 0, 'coordinator');
    await world.outcome(log.flush());
    await world.advance(4900);
    fill(log, 1);
    log.setHighWatermark(3);
    log.increaseStartOffset(1);
    expect(readOffsets()).toEqual([]);
    await world.advance(200);
    expect(readOffsets()).toEqual(['replication 3']);
    await world.advance(15_000);
    expect(readOffsets()).toEqual(['log-start 1', 'replication 3']);
    await world.advance(40_000);
    expect(readOffsets()).toEqual(['log-start 1', 'recovery-point 4', 'replication 3']);
    log.setHighWatermark(5);
    await world.advance(5100);
    expect(readOffsets()).toContain('replication 5');
  });

  test('of recovery and of the cleaner is written at once if flushed records are truncated', async () => {
    const { world, log, readOffsets } = await start();
    fill(log, 4);
    log.roll();
    log.segments.firstDirtyOffset = 4;
    await world.outcome(log.flush());
    log.truncateTo(2);
    await world.settle();
    expect(readOffsets()).toEqual(['cleaner 0', 'recovery-point 2']);
  });

  test('has no recovery point for a fully truncated log until it flushes records', async () => {
    const { world, log, readOffsets } = await start();
    log.truncateFullyAndStartAt(50);
    await world.advance(61_000);
    expect(readOffsets()).toEqual(['recovery-point 0', 'replication 50']);
  });

  test('of each kind is written at a shutdown, before the shutdown counts as clean', async () => {
    const { host, logs, log, readOffsets } = await start();
    fill(log, 4);
    log.setHighWatermark(3);
    log.increaseStartOffset(1);
    log.segments.firstDirtyOffset = 0;
    await host.close(logs);
    expect(readOffsets()).toEqual([
      'cleaner 0',
      'log-start 1',
      'recovery-point 4',
      'replication 3',
    ]);
    expect(host.disk.synced.at(-1)).toBe('/d/.kafka_cleanshutdown');
  });

  test('that is being written keeps the directory locked', async () => {
    const { host, world, logs } = await start();
    host.disk.isSyncHeld = true;
    await world.advance(5100);
    const closed = logs.closeWithoutFlush();
    await world.settle();
    expect(host.disk.lock('/d/.lock')).toBeUndefined();
    host.disk.releaseSyncs();
    await world.outcome(closed);
    expect(host.disk.lock('/d/.lock')).toBeDefined();
  });

  test('loses each deleted log in the next turn', async () => {
    const { world, logs, readOffsets, log } = await start();
    logs.delete(logs.create({ topic: 'other', partition: 0 }, TOPIC_ID));
    await world.settle();
    expect(readOffsets()).toEqual(['recovery-point 0', 'replication 0']);
    logs.delete(log);
    await world.settle();
    expect(readOffsets()).toEqual([]);
  });

  test('stops the node if it fails for a bug', async () => {
    const { host, world } = await start();
    jest.spyOn(host.disk, 'replace').mockRejectedValue(new TypeError('bug'));
    await expect(world.advance(5100)).rejects.toThrow('bug');
  });
});

describe('retention', () => {
  test.each([
    [50_000, [30, 80]],
    [25_000, [25, 50, 75]],
  ])('with an interval of %i ms runs at the seconds %j', async (intervalMs, expected) => {
    const { world, logs, log } = await start({ retentionCheckIntervalMs: intervalMs });
    const seconds: number[] = [];
    log.deleteOldSegments = () => seconds.push(Math.round(world.simulation.nowMs / 1000));
    logs.startRetention();
    await world.advance(90_000);
    expect(seconds).toEqual(expected);
  });

  test('skips closed logs and continues after a corrupt one, but a bug stops the node', async () => {
    const { world, logs, log } = await start();
    const others = [1, 2].map((partition) => logs.create({ topic: 'orders', partition }, TOPIC_ID));
    const checks = others.map((other) => jest.spyOn(other, 'deleteOldSegments'));
    const errors = [new CorruptLogError('corrupt'), new InvariantError('bug')];
    log.deleteOldSegments = () => {
      throw errors.shift();
    };
    others[0]?.closeWithoutFlush();
    logs.startRetention();
    await world.advance(31_000);
    expect(checks.map(({ mock }) => mock.calls.length)).toEqual([0, 1]);
    await expect(world.advance(300_000)).rejects.toThrow('bug');
  });

  test.each([
    [false, 100, 900, 110],
    [true, 100, 900, 500],
    [true, 100, 300, 300],
    [true, 2000, 900, 2010],
  ])(
    'of a test broker (from the append: %s) counts timestamp %i, modified at %i, from %i',
    (countsRetentionFromAppend, timestamp, modifiedAt, expected) => {
      const { machine } = new Host();
      const shift = {
        aheadMs: 10,
        toBrokerTime: (_log: unknown, _offset: number, clientMs: number) => clientMs + 10,
        getLatestAppendTime: () => 500,
      };
      const platform = { ...machine, clock: { ...machine.clock, shift } };
      const timeOf = new StorageContext(platform, { producerIdExpirationMs: 1 }).retentionTimeIn(
        { topicId: TOPIC_ID, partition: 0 },
        withDefaults({ countsRetentionFromAppend }),
      );
      expect(timeOf(0, timestamp, wallMs(modifiedAt))).toBe(expected);
    },
  );
});

test('a new producer.id.expiration.ms applies at the next check', async () => {
  const { host, world, logs, log } = await start({ producerIdExpirationCheckIntervalMs: 1000 });
  log.appendAsLeader(batchBy(7, 0, 0, 1, host.machine.clock.wallMs()), 0, 'client');
  logs.setProducerIdExpirationMs(1500);
  await world.advance(1900);
  expect(log.activeProducers()).toHaveLength(1);
  await world.advance(200);
  expect(log.activeProducers()).toEqual([]);
});

test.each(['deleteOldSegments', 'removeExpiredProducers'] as const)(
  'a shutdown interrupts %s between two turns, and leaves no timer',
  async (task) => {
    const { host, world, logs } = await start({
      producerIdExpirationCheckIntervalMs: 40_000,
      cleaner: {
        offload: new Host().machine.offload,
        settings: cleanerSettings({ 'log.cleaner.backoff.ms': 100_000 }),
      },
    });
    for (const partition of range(1, 20)) logs.create({ topic: 'orders', partition }, TOPIC_ID);
    const visit = jest.fn();
    for (const log of logs.all()) log[task] = visit;
    fill(logs.get('orders', 0) as Log, 1);
    logs.startRetention();
    await world.simulation.run(50_000, () => visit.mock.calls.length > 0);
    logs.delete(logs.get('orders', 1) as Log);
    await host.close(logs);
    expect(visit).toHaveBeenCalledTimes(16);
    const afterEvent = jest.spyOn(world.simulation, 'afterEvent');
    await world.advance(600_000);
    expect(afterEvent).not.toHaveBeenCalled();
  },
);
