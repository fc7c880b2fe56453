import {
  CLIENT_METRICS_SETTINGS,
  validateClientMetricsSettings,
} from '../../src/settings/client-metrics-settings';
import { GROUP_SETTINGS, validateGroupSettings } from '../../src/settings/group-settings';
import { TOPIC_SETTINGS, validateTopicSettings } from '../../src/settings/topic-settings';

const topic = (
  overrides: Record<string, string>,
  existing: Record<string, string> = {},
  broker: Record<string, string> = {},
): string | undefined =>
  validateTopicSettings(
    new Map(Object.entries(overrides)),
    new Map(Object.entries(existing)),
    new Map(Object.entries(broker)),
  )?.message;

describe('topic settings', () => {
  test('all defaults are valid', () => {
    for (const table of [TOPIC_SETTINGS, GROUP_SETTINGS, CLIENT_METRICS_SETTINGS]) {
      expect(table.parse(new Map())).toBeInstanceOf(Map);
    }
  });

  test('an unknown name is rejected', () => {
    expect(topic({ 'retention.hours': '1' })).toBe('Unknown topic config name: retention.hours');
  });

  test.each([
    [
      'retention.ms',
      'abc',
      'Invalid value abc for configuration retention.ms: Not a number of type LONG',
    ],
    [
      'segment.bytes',
      '2147483648',
      'Invalid value 2147483648 for configuration segment.bytes: Not a number of type INT',
    ],
    [
      'segment.bytes',
      '100',
      'Invalid value 100 for configuration segment.bytes: Value must be at least 1048576',
    ],
    [
      'min.cleanable.dirty.ratio',
      '2',
      'Invalid value 2.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1',
    ],
    ['preallocate', 'yes', 'Invalid value yes for configuration preallocate: Use true or false'],
    [
      'compression.type',
      'brotli',
      'Invalid value brotli for configuration compression.type: String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer',
    ],
    [
      'cleanup.policy',
      'compact,shred',
      'Invalid value shred for configuration cleanup.policy: String must be one of: compact, delete',
    ],
    [
      'cleanup.policy',
      'compact,,delete',
      'cleanup.policy has an empty element: remove the extra comma',
    ],
    [
      'compression.gzip.level',
      '0',
      'Invalid value 0 for configuration compression.gzip.level: Use a level from 1 to 9, or -1 for the default of gzip',
    ],
    [
      'leader.replication.throttled.replicas',
      '1:2,x',
      'Invalid value [1:2, x] for configuration leader.replication.throttled.replicas: Write partition:broker pairs, like 0:1,1:2, or only * for all replicas',
    ],
  ])('%s=%s is rejected with its reason', (name, value, message) => {
    expect(topic({ [name]: value })).toBe(message);
  });

  test.each([
    ['cleanup.policy', ''],
    ['cleanup.policy', 'delete, compact'],
    ['cleanup.policy', 'delete,delete'],
    ['retention.ms', ' -1 '],
    ['retention.ms', '+5'],
    ['min.cleanable.dirty.ratio', '1e-1'],
    ['leader.replication.throttled.replicas', '*'],
    ['leader.replication.throttled.replicas', '0:1,2:3'],
    ['max.compaction.lag.ms', '9223372036854775807'],
    ['compression.gzip.level', '-1'],
    ['preallocate', 'TRUE'],
  ])('%s=%s is accepted', (name, value) => {
    expect(topic({ [name]: value })).toBeUndefined();
  });

  test('min.compaction.lag.ms must not exceed max.compaction.lag.ms, including broker defaults', () => {
    const message =
      'min.compaction.lag.ms is 10, but must not exceed max.compaction.lag.ms, which is 5.';
    expect(topic({ 'min.compaction.lag.ms': '10', 'max.compaction.lag.ms': '5' })).toBe(message);
    expect(
      topic({ 'min.compaction.lag.ms': '10' }, {}, { 'log.cleaner.max.compaction.lag.ms': '5' }),
    ).toBe(message);
  });

  test('tiered storage cannot be enabled, and can only be disabled with its data deleted', () => {
    expect(topic({ 'remote.storage.enable': 'true' })).toMatch(/Tiered Storage functionality/);
    expect(topic({}, { 'remote.storage.enable': 'true' })).toMatch(
      /also set remote.log.delete.on.disable=true/,
    );
    expect(
      topic({ 'remote.log.delete.on.disable': 'true' }, { 'remote.storage.enable': 'true' }),
    ).toBeUndefined();
  });
});

describe('group settings', () => {
  const broker: Record<string, string> = {
    'group.consumer.min.session.timeout.ms': '45000',
    'group.consumer.max.session.timeout.ms': '60000',
    'group.consumer.session.timeout.ms': '45000',
    'group.consumer.min.heartbeat.interval.ms': '5000',
    'group.consumer.max.heartbeat.interval.ms': '15000',
    'group.consumer.heartbeat.interval.ms': '5000',
    'group.streams.max.standby.replicas': '2',
    'group.streams.assignors': 'sticky',
  };
  const group = (overrides: Record<string, string>): string | undefined =>
    validateGroupSettings(new Map(Object.entries(overrides)), (name) => broker[name] ?? '0')
      ?.message;

  test.each([
    [{ 'consumer.session.timeout.ms': '50000' }, undefined],
    [
      { 'consumer.session.timeout.ms': '1' },
      'consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.',
    ],
    [
      { 'streams.num.standby.replicas': '3' },
      'streams.num.standby.replicas must be less than or equal to 2',
    ],
    [
      { 'streams.assignor.name': 'none' },
      "'none' is not a registered task assignor: set streams.assignor.name to one of sticky.",
    ],
    [{ 'share.auto.offset.reset': 'by_duration:PT1H' }, undefined],
    [
      { 'share.auto.offset.reset': 'by_duration:-PT1H' },
      'Invalid value by_duration:-PT1H for configuration share.auto.offset.reset: Use earliest, latest, or by_duration: and an ISO 8601 duration, like by_duration:PT1H',
    ],
    [
      { 'streams.rack.aware.assignment.tags': 'a, a' },
      'streams.rack.aware.assignment.tags is a, a: list each tag only once.',
    ],
    [
      { 'errors.deadletterqueue.topic.name': '__x' },
      'errors.deadletterqueue.topic.name is __x, but the prefix __ is reserved for internal topics.',
    ],
    [{ nonsense: '1' }, 'Unknown group config name: nonsense'],
  ])('%j returns %s', (overrides, message) => {
    expect(group(overrides as Record<string, string>)).toBe(message);
  });

  test('the session timeout must be greater than the heartbeat interval', () => {
    broker['group.consumer.max.heartbeat.interval.ms'] = '45000';
    expect(group({ 'consumer.heartbeat.interval.ms': '45000' })).toBe(
      'consumer.session.timeout.ms must be greater than consumer.heartbeat.interval.ms',
    );
  });
});

describe('client-metrics settings', () => {
  const check = (overrides: Record<string, string>, name = 'S'): unknown =>
    validateClientMetricsSettings(name, new Map(Object.entries(overrides)), (pattern) =>
      pattern === '(' ? 'It is invalid.' : undefined,
    );

  test.each([
    [{ 'interval.ms': '99' }, 'INVALID_REQUEST'],
    [{ 'interval.ms': 'x' }, 'INVALID_CONFIG'],
    [{ bytes: '1' }, 'INVALID_REQUEST'],
    [{ match: 'client_id=(' }, 'INVALID_CONFIG'],
    [{ match: 'client=a' }, 'INVALID_CONFIG'],
  ])('%j is rejected with %s', (overrides, error) => {
    expect(check(overrides as Record<string, string>)).toMatchObject({ error });
  });

  test('a subscription needs a name', () => {
    expect(check({}, '')).toMatchObject({ error: 'INVALID_REQUEST' });
    expect(check({ match: 'client_id=a.*, client_software_name=Java' })).toBeUndefined();
  });
});
