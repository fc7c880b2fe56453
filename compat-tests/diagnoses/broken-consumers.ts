/** Set-ups from public questions in which a consumer does not take the records. */
import {
  busy,
  JS,
  late,
  POISONED,
  PYTHON,
  type SetUp,
  setOffset,
  TWO_PARTITIONS,
} from './scenario';

export const BROKEN_CONSUMERS: readonly SetUp[] = [
  // Subscriptions
  {
    story: 'the topic is mistyped',
    library: PYTHON,
    run: late({ topics: ['ordres'] }),
    expected: ['missing-topic', /ordres.*orders/],
  },
  {
    story: 'two topics are one string with a comma',
    library: JS,
    run: late({ topics: ['orders,payments'] }),
    expected: ['missing-topic', /orders,payments/],
  },
  {
    story: 'the topic was created after the pattern was matched',
    library: JS,
    async run(scene) {
      await scene.join({ pattern: '^orders-.*' });
      await scene.write(3, 'orders-eu');
    },
    expected: ['no-subscription', /no topic/],
  },
  {
    story: 'assign() names a partition that does not exist',
    library: PYTHON,
    run: late({ partitions: [1] }),
    expected: ['missing-topic', /partition 1/],
  },
  {
    story: 'the consumer subscribes, but run() is never called',
    library: JS,
    run: late({ quirk: 'never polls' }),
    expected: ['no-group', /run\(\)/],
    isUnprovable: true,
  },
  {
    story: 'the consumer subscribes, but never polls',
    library: PYTHON,
    run: late({ quirk: 'never polls' }),
    expected: ['not-fetching', /poll/],
  },
  {
    story: 'the consumer is paused and never resumed',
    library: JS,
    run: late({ quirk: 'pauses' }),
    expected: ['not-fetching', /paused/],
  },

  // Members
  {
    story: 'two services share a group id and subscribe to different topics',
    library: JS,
    broker: { topics: ['orders:2', 'payments:2'] },
    async run(scene) {
      await scene.join({ topics: ['payments'], settings: { clientId: 'payments' } });
      await scene.join({ settings: { clientId: 'shop' } }, 2);
      await scene.write();
    },
    expected: ['different-subscriptions', /payments/],
  },
  {
    story: 'two members share a group.instance.id',
    library: PYTHON,
    async run(scene) {
      const settings = { 'group.instance.id': 'pod-0' };
      await scene.join({ settings });
      await scene.consume({ settings });
    },
    expected: ['duplicate-instance-id', /pod-0/],
  },
  {
    story: 'two services share a group id, and the topic has one partition',
    library: PYTHON,
    async run(scene) {
      await scene.join({ settings: { 'client.id': 'audit' } });
      await scene.join({ settings: { 'client.id': 'shop' } }, 2);
      await scene.write();
    },
    expected: ['idle-members', /shop/],
  },
  {
    story: 'a member of another library has no assignor in common with the group',
    library: PYTHON,
    broker: TWO_PARTITIONS,
    run: (scene) => scene.join({ library: JS }).then(() => scene.consume()),
    expected: ['cannot-join', /assignor|INCONSISTENT_GROUP_PROTOCOL/],
  },
  {
    story: 'the session timeout is below the minimum of the broker',
    library: PYTHON,
    broker: { strict: true },
    run: late({ settings: { 'session.timeout.ms': 4000 } }),
    expected: ['cannot-join', /session\.timeout\.ms|INVALID_SESSION_TIMEOUT/],
  },
  {
    story: 'a KIP-848 member asks for an assignor that the broker does not have',
    library: PYTHON,
    run: late({ settings: { 'group.protocol': 'consumer', 'group.remote.assignor': 'sticky' } }),
    expected: ['cannot-join', /assignor|UNSUPPORTED_ASSIGNOR/],
  },
  {
    story: 'the previous process was killed, and still has the partition',
    library: PYTHON,
    async run(scene) {
      await scene.write();
      const first = await scene.consume({ process: 'killed' }, 'received');
      await first.stop('SIGKILL');
      await scene.consume();
    },
    expected: ['member-gone', /session/],
  },
  {
    story: 'each record takes longer than max.poll.interval.ms',
    library: PYTHON,
    run: late(
      { handlerMs: 7500, settings: { 'session.timeout.ms': 6000, 'max.poll.interval.ms': 6000 } },
      100,
    ),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    meanwhile: ['frequent-rebalances'],
  },
  {
    story: 'each batch takes longer than max.poll.interval.ms',
    library: 'Java',
    run: late({ handlerMs: 50, settings: { 'max.poll.interval.ms': 3000 } }, 100),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    meanwhile: ['frequent-rebalances'],
  },
  {
    story: 'the handler takes longer than the session timeout',
    library: JS,
    run: late({ handlerMs: 7500, settings: { sessionTimeout: 6000 } }, 100),
    expected: ['session-timeout', /session/],
  },
  {
    story: 'the service creates a consumer for each request',
    library: JS,
    async run(scene) {
      await scene.write();
      scene.repeat(200, () => scene.consume({ start: 'default', lifeMs: 300 }, 'ended'));
    },
    expected: ['frequent-rebalances', /member left/],
    meanwhile: ['starts-at-latest'],
  },
  {
    story: 'two KIP-848 members share a group.instance.id',
    library: PYTHON,
    async run(scene) {
      const settings = { 'group.protocol': 'consumer', 'group.instance.id': 'pod-0' };
      await scene.join({ settings });
      await scene.consume({ settings });
    },
    expected: ['duplicate-instance-id', /pod-0/],
  },
  {
    story: 'each record takes a KIP-848 member longer than max.poll.interval.ms',
    library: PYTHON,
    run: late(
      { handlerMs: 4500, settings: { 'group.protocol': 'consumer', 'max.poll.interval.ms': 3000 } },
      100,
    ),
    expected: ['poll-interval', /max\.poll\.interval\.ms/],
    meanwhile: ['frequent-rebalances'],
  },
  {
    story: 'a share consumer has the id of a consumer group',
    library: 'Java',
    async run(scene) {
      await scene.write();
      await setOffset(scene, 1);
      await scene.consume({ start: 'default', quirk: 'shares' });
    },
    expected: ['cannot-join', /share/],
  },

  // Positions
  {
    story: 'the consumer starts at the latest offset, which is its default',
    library: JS,
    run: late({ start: 'default' }),
    expected: ['starts-at-latest', /fromBeginning/],
  },
  {
    story: 'assign() starts at the latest offset, which is its default',
    library: PYTHON,
    run: late({ start: 'default', partitions: [0] }),
    expected: ['starts-at-latest', /latest/],
  },
  {
    story: 'a share group starts at the latest offset, which is its default',
    library: 'Java',
    run: late({ start: 'default', quirk: 'shares' }),
    expected: ['starts-at-latest', /share\.auto\.offset\.reset/],
  },
  {
    story: 'the consumer seeks to the end',
    library: PYTHON,
    async run(scene) {
      await scene.write(5);
      await setOffset(scene, 2);
      await scene.consume({ start: 'end' });
    },
    expected: ['moved-ahead', /end|latest/],
  },
  {
    story: 'the consumer ignores the committed offset, which is its default',
    library: '@platformatic/kafka',
    async run(scene) {
      await scene.write(5);
      await setOffset(scene, 2);
      await scene.consume({ start: 'default' });
    },
    expected: ['moved-ahead', /end|latest/],
  },
  {
    story: 'the committed offset is beyond the end',
    library: PYTHON,
    run: (scene) => setOffset(scene, 17).then(() => late({ start: 'default' })(scene)),
    expected: ['out-of-range', /17/],
  },
  {
    story: 'a new group has auto.offset.reset=none',
    library: PYTHON,
    run: late({ settings: { 'auto.offset.reset': 'error' } }),
    expected: ['not-fetching', /auto\.offset\.reset/],
  },
  {
    story: 'the handler throws at one record',
    library: JS,
    run: late({ onPoison: 'retry' }, POISONED),
    expected: ['stuck', /offset 2/],
  },
  {
    story: 'the error handler seeks back to one record',
    library: 'Java',
    run: late({ onPoison: 'retry' }, POISONED),
    expected: ['stuck', /offset 2/],
  },
  {
    story: 'the handler never returns from the first record',
    library: JS,
    run: late({ onPoison: 'hang', settings: { sessionTimeout: 300_000 } }, ['poison', 'order']),
    expected: ['stuck', /offset 0/],
  },
  {
    story: 'the handler hangs until the session ends',
    library: JS,
    run: late({ onPoison: 'hang', settings: { sessionTimeout: 6000 } }, ['poison', 'order']),
    expected: ['session-timeout', /offset 0/],
  },
  {
    story: 'the handler never returns, while the library fetches ahead',
    library: PYTHON,
    async run(scene) {
      await late({ onPoison: 'hang' }, POISONED)(scene);
      scene.repeat(1000, () => scene.write(1));
    },
    expected: ['stuck', /offset [23]/],
  },
  ...([JS, PYTHON] as const).map(
    (library): SetUp => ({
      story: 'records arrive faster than the handler takes them',
      library,
      run: busy({ handlerMs: 100 }, 30),
      expected: ['falling-behind', /\d records a second arrive.* commits [\d.]+ a second/],
    }),
  ),
  {
    story: 'fetch.min.bytes is larger than the records',
    library: PYTHON,
    broker: { settings: { 'ottla.fetch.max.wait.ms': 200_000 } },
    run: late({
      settings: {
        'fetch.min.bytes': 1_000_000,
        'fetch.wait.max.ms': 200_000,
        'socket.timeout.ms': 300_000,
      },
    }),
    expected: ['fetch-min-bytes', /fetch\.min\.bytes/],
  },
];
