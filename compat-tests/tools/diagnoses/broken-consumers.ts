/** Scenarios from public questions in which a consumer does not read or process the records. */
import {
  JS,
  POISONED,
  PYTHON,
  type Scenario,
  setOffset,
  TWO_PARTITIONS,
  withBacklog,
  withTraffic,
} from './scenario';

export const BROKEN_CONSUMERS: readonly Scenario[] = [
  // Subscriptions
  {
    name: 'the topic is mistyped',
    library: PYTHON,
    isLong: true,
    run: withBacklog({ topics: ['ordres'] }),
    expected: ['missing-topic', /ordres.*orders/],
  },
  {
    name: 'two topics are one string with a comma',
    library: JS,
    isLong: true,
    run: withBacklog({ topics: ['orders,payments'] }),
    expected: ['missing-topic', /orders,payments/],
  },
  {
    name: 'the topic was created after the pattern was matched',
    library: JS,
    isLong: true,
    async run(fixture) {
      await fixture.join({ pattern: '^orders-.*' });
      await fixture.write(3, 'orders-eu');
    },
    expected: ['no-subscription', /no topic/],
    isOnlySymptom: true,
  },
  {
    name: 'assign() names a partition that does not exist',
    library: PYTHON,
    run: withBacklog({ partitions: [1] }),
    expected: ['missing-topic', /partition 1/],
  },
  {
    name: 'the consumer subscribes, but run() is never called',
    library: JS,
    isLong: true,
    run: withBacklog({ behavior: 'never polls' }),
    expected: ['no-group', /run\(\)/],
    isUndetectable: true,
  },
  {
    name: 'the consumer subscribes, but never polls',
    library: PYTHON,
    isLong: true,
    run: withBacklog({ behavior: 'never polls' }),
    expected: ['backlog', /offset 0 .* is not fetching/],
    isOnlySymptom: true,
  },
  {
    name: 'the consumer is paused and never resumed',
    library: JS,
    isLong: true,
    run: withBacklog({ behavior: 'pauses' }),
    expected: ['backlog', /offset 0 .* is not fetching/],
    isOnlySymptom: true,
  },

  // Members
  {
    name: 'two services share a group id and subscribe to different topics',
    library: JS,
    broker: { topics: ['orders:2', 'payments:2'] },
    async run(fixture) {
      await fixture.join({ topics: ['payments'], settings: { clientId: 'payments' } });
      await fixture.join({ settings: { clientId: 'shop' } }, 2);
      await fixture.write();
    },
    expected: ['different-subscriptions', /payments/],
  },
  {
    name: 'two members share a group.instance.id',
    library: PYTHON,
    async run(fixture) {
      const settings = { 'group.instance.id': 'pod-0' };
      await fixture.join({ settings });
      await fixture.consume({ settings });
    },
    expected: ['duplicate-instance-id', /pod-0/],
  },
  {
    name: 'two services share a group id, and the topic has one partition',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.join({ settings: { 'client.id': 'audit' } });
      await fixture.join({ settings: { 'client.id': 'shop' } }, 2);
      await fixture.write();
    },
    expected: ['idle-members', /shop/],
    isOnlySymptom: true,
  },
  {
    name: 'a member of another library has no assignor in common with the group',
    library: PYTHON,
    broker: TWO_PARTITIONS,
    run: (fixture) => fixture.join({ library: JS }).then(() => fixture.consume()),
    expected: ['cannot-join', /assignor|INCONSISTENT_GROUP_PROTOCOL/],
  },
  {
    name: 'the session timeout is below the minimum of the broker',
    library: PYTHON,
    isLong: true,
    broker: { strict: true },
    run: withBacklog({ settings: { 'session.timeout.ms': 4000 } }),
    expected: ['cannot-join', /session\.timeout\.ms|INVALID_SESSION_TIMEOUT/],
  },
  {
    name: 'a KIP-848 member requests an assignor that the broker does not have',
    library: PYTHON,
    isLong: true,
    run: withBacklog({
      settings: { 'group.protocol': 'consumer', 'group.remote.assignor': 'sticky' },
    }),
    expected: ['cannot-join', /assignor|UNSUPPORTED_ASSIGNOR/],
  },
  {
    name: 'the previous process was killed, and still owns the partition',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.write();
      const first = await fixture.consume({ hostKey: 'killed' }, 'received');
      await first.host.kill();
      await fixture.consume();
    },
    expected: ['member-gone', /session/],
  },
  {
    name: 'each record takes longer than max.poll.interval.ms',
    library: PYTHON,
    isLong: true,
    run: withBacklog(
      { handlerMs: 7500, settings: { 'session.timeout.ms': 6000, 'max.poll.interval.ms': 6000 } },
      100,
    ),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    transientCauses: ['no-members'],
  },
  {
    name: 'each batch takes longer than max.poll.interval.ms',
    library: 'Java',
    isLong: true,
    run: withBacklog({ handlerMs: 50, settings: { 'max.poll.interval.ms': 3000 } }, 100),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    transientCauses: ['no-members'],
  },
  {
    name: 'the handler takes longer than the session timeout',
    library: JS,
    isLong: true,
    run: withBacklog({ handlerMs: 7500, settings: { sessionTimeout: 6000 } }, 100),
    expected: ['session-timeout', /session/],
  },
  {
    name: 'two KIP-848 members share a group.instance.id',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      const settings = { 'group.protocol': 'consumer', 'group.instance.id': 'pod-0' };
      await fixture.join({ settings });
      await fixture.consume({ settings });
    },
    expected: ['duplicate-instance-id', /pod-0/],
  },
  {
    name: 'each record of a KIP-848 member takes longer than max.poll.interval.ms',
    library: PYTHON,
    isLong: true,
    run: withBacklog(
      { handlerMs: 4500, settings: { 'group.protocol': 'consumer', 'max.poll.interval.ms': 3000 } },
      100,
    ),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    transientCauses: ['no-members'],
  },
  {
    name: 'a share consumer has the id of a consumer group',
    library: 'Java',
    isLong: true,
    async run(fixture) {
      await fixture.write();
      await setOffset(fixture, 1);
      await fixture.consume({ start: 'default', behavior: 'shares' });
    },
    expected: ['cannot-join', /share/],
  },

  // Positions
  {
    name: 'the consumer starts at the latest offset, which is its default',
    library: JS,
    run: withBacklog({ start: 'default' }),
    expected: ['starts-at-latest', /fromBeginning/],
  },
  {
    name: 'assign() starts at the latest offset, which is its default',
    library: PYTHON,
    run: withBacklog({ start: 'default', partitions: [0] }),
    expected: ['starts-at-latest', /latest/],
  },
  {
    name: 'a share group starts at the latest offset, which is its default',
    library: 'Java',
    isLong: true,
    run: withBacklog({ start: 'default', behavior: 'shares' }),
    expected: ['starts-at-latest', /share\.auto\.offset\.reset/],
  },
  {
    name: 'the consumer seeks to the end',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.write(5);
      await setOffset(fixture, 2);
      await fixture.consume({ start: 'end' });
    },
    expected: ['backlog', /offset 2 .* at offset 5/],
    isOnlySymptom: true,
  },
  {
    name: 'the consumer ignores the committed offset, which is its default',
    library: '@platformatic/kafka',
    isLong: true,
    async run(fixture) {
      await fixture.write(5);
      await setOffset(fixture, 2);
      await fixture.consume({ start: 'default' });
    },
    expected: ['backlog', /offset 2 .* at offset 5/],
    isOnlySymptom: true,
  },
  {
    name: 'the committed offset is beyond the end',
    library: PYTHON,
    isLong: true,
    run: (fixture) => setOffset(fixture, 17).then(() => withBacklog({ start: 'default' })(fixture)),
    expected: ['out-of-range', /17/],
  },
  {
    name: 'a new group has auto.offset.reset=none',
    library: PYTHON,
    isLong: true,
    run: withBacklog({ settings: { 'auto.offset.reset': 'error' } }),
    expected: ['backlog', /auto\.offset\.reset/],
    isOnlySymptom: true,
  },
  {
    name: 'the handler throws at one record',
    library: JS,
    run: withBacklog({ onPoison: 'retry' }, POISONED),
    expected: ['stuck', /offset 2/],
  },
  {
    name: 'the error handler seeks back to one record',
    library: 'Java',
    isLong: true,
    run: withBacklog({ onPoison: 'retry' }, POISONED),
    expected: ['stuck', /offset 2/],
  },
  {
    name: 'the handler never returns from the first record',
    library: JS,
    run: withBacklog({ onPoison: 'hang', settings: { sessionTimeout: 300_000 } }, [
      'poison',
      'order',
    ]),
    expected: ['backlog', /record at offset 0 .* last fetched \d+ s ago/],
    isOnlySymptom: true,
  },
  {
    name: 'the handler hangs until the session expires',
    library: JS,
    isLong: true,
    run: withBacklog({ onPoison: 'hang', settings: { sessionTimeout: 6000 } }, ['poison', 'order']),
    expected: ['session-timeout', /still running/],
  },
  {
    name: 'the handler never returns, while the library fetches ahead',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await withBacklog({ onPoison: 'hang' }, POISONED)(fixture);
      fixture.repeat(1000, () => fixture.write(1));
    },
    expected: ['backlog', /record at offset [23] /],
    isOnlySymptom: true,
  },
  {
    name: 'records arrive faster than the handler processes them',
    library: JS,
    run: withTraffic({ handlerMs: 100 }, 30),
    expected: ['backlog', /has up to \d{3} unread records/],
    isOnlySymptom: true,
  },
  {
    name: 'the only member leaves without committing',
    library: PYTHON,
    async run(fixture) {
      await fixture.write();
      const settings = { 'enable.auto.commit': false };
      await (await fixture.consume({ settings }, 'received')).stop();
    },
    expected: ['no-members', /left without committing the record at offset 0/],
  },
  {
    name: 'fetch.min.bytes is larger than the records',
    library: PYTHON,
    broker: { settings: { 'ottla.fetch.max.wait.ms': 200_000 } },
    run: withBacklog({
      settings: {
        'fetch.min.bytes': 1_000_000,
        'fetch.wait.max.ms': 200_000,
        'socket.timeout.ms': 300_000,
      },
    }),
    expected: ['fetch-min-bytes', /fetch\.min\.bytes/],
    isOnlySymptom: true,
  },
];
