import { OperatorError } from '../../src/base/operator-error';
import { quorumSettings, serverLimits } from '../../src/broker/node-settings';
import { checkSettings } from '../../src/broker/settings-check';
import { BROKER_SETTINGS } from '../../src/settings/broker-settings';
import { Settings } from '../../src/settings/settings';

const REQUIRED = {
  'process.roles': 'broker,controller',
  'node.id': '1',
  'controller.listener.names': 'CONTROLLER',
};

const settingsOf = (properties: Readonly<Record<string, string>> = {}): Settings =>
  new Settings(new Map(Object.entries({ ...REQUIRED, ...properties })));

function errorOf(properties: Readonly<Record<string, string>>): string {
  try {
    checkSettings(new Settings(new Map(Object.entries(properties))));
  } catch (error) {
    if (error instanceof OperatorError) return error.message;
    throw error;
  }
  throw new Error('it was not rejected');
}

test('a value has the type of its setting, and a missing value is the default', () => {
  const settings = settingsOf({
    'num.partitions': ' 3 ',
    'log.dirs': '/a, /b',
    'auto.create.topics.enable': 'False',
    'log.retention.bytes': '9007199254740990',
  });
  expect(settings.get('num.partitions')).toBe(3);
  expect(settings.get('log.dirs')).toEqual(['/a', '/b']);
  expect(settings.get('auto.create.topics.enable')).toBe(false);
  expect(settings.get('log.retention.bytes')).toBe(9_007_199_254_740_990);
  expect(settings.get('log.segment.bytes')).toBe(1_073_741_824);
  expect(settings.get('broker.rack')).toBeNull();
});

test('a value that means "never" is Infinity', () => {
  expect(settingsOf().get('log.flush.interval.messages')).toBe(Number.POSITIVE_INFINITY);
  expect(settingsOf().get('log.retention.check.interval.ms')).toBe(300_000);
});

test('every default is valid', () => {
  const given = BROKER_SETTINGS.definitions
    .filter(({ default: text, isRequired }) => text !== null && !isRequired)
    // The default of broker.id, -1, means that node.id is used.
    .filter(({ name }) => name !== 'broker.id')
    .map(({ name, default: text }) => [name, text ?? '']);
  expect(() => settingsOf(Object.fromEntries(given))).not.toThrow();
});

test('names are supported, ignored, specific to a listener, or unknown', () => {
  const settings = settingsOf({
    'num.partitions': '1',
    'metrics.num.samples': '3',
    'listener.name.outside.ssl.keystore.location': '/keys',
    'no.such.setting': '1',
  });
  expect(settings.unknownNames).toEqual(['no.such.setting']);
  expect(settings.ignoredNames).toContain('metrics.num.samples');
  expect(settings.ignoredNames).not.toContain('num.partitions');
});

test('the value of an ignored setting is not checked', () => {
  expect(() => settingsOf({ 'metrics.num.samples': 'many' })).not.toThrow();
});

test.each([
  ['a wrong type', { ...REQUIRED, 'num.partitions': 'many' }, /num\.partitions.*default is 1/],
  ['a value that is out of range', { ...REQUIRED, 'num.partitions': '0' }, /at least 1/],
  ['an unknown role', { ...REQUIRED, 'process.roles': 'boss' }, /process\.roles/],
  ['no role', { ...REQUIRED, 'process.roles': '' }, /process\.roles/],
  ['a retention of 0 ms', { ...REQUIRED, 'log.retention.ms': '0' }, /retention\.ms.*least 1/],
  ['a retention of 0 hours', { ...REQUIRED, 'log.retention.hours': '0' }, /hours is 0/],
  [
    'a retention of 0 minutes',
    { ...REQUIRED, 'log.retention.minutes': '0', 'log.retention.hours': '1' },
    /minutes is 0/,
  ],
  [
    'two different node ids',
    { ...REQUIRED, 'broker.id': '2' },
    /node\.id is 1, but broker\.id.* is 2/,
  ],
  ['no node id', { ...REQUIRED, 'node.id': '' }, /node\.id/],
  ['no controller listener', { 'process.roles': 'broker' }, /controller\.listener\.names/],
])('%s is rejected with an explanation', (_what, properties, message) => {
  expect(errorOf(properties)).toMatch(message);
});

test('an internal setting allows smaller metadata segments in tests', () => {
  const size = (properties: Readonly<Record<string, string>>) =>
    quorumSettings(settingsOf(properties)).logSegmentBytes;
  const set = { 'metadata.log.segment.bytes': '16777216' };
  expect(size(set)).toBe(16_777_216);
  expect(size({ ...set, 'internal.metadata.log.segment.bytes': '4096' })).toBe(4096);
});

test.each([
  { 'log.retention.hours': '-1' },
  { 'log.retention.ms': '-2' },
  { 'log.retention.minutes': '1', 'log.retention.hours': '0' },
])('the retention settings %j are accepted', (properties) => {
  expect(() => checkSettings(settingsOf(properties))).not.toThrow();
});

test.each([
  ['-1', Number.POSITIVE_INFINITY],
  ['0', 0],
  ['5000', 5000],
])('connections.max.idle.ms=%s allows %d idle ms', (text, idleMs) => {
  expect(serverLimits(settingsOf({ 'connections.max.idle.ms': text })).maxIdleMs).toBe(idleMs);
});

test.each([{ 'broker.id': '7' }, { 'node.id': '7' }, { 'broker.id': '7', 'node.id': ' 7' }])(
  'the node id comes from %j',
  (ids) => {
    const { 'node.id': _, ...others } = REQUIRED;
    const settings = new Settings(new Map(Object.entries({ ...others, ...ids })));
    expect(settings.nodeId).toBe(7);
    expect(settings.properties.get('node.id')?.trim()).toBe('7');
    expect(settings.ignoredNames).toEqual([]);
  },
);

describe('the controller settings must fit the roles', () => {
  const voters = { 'controller.quorum.voters': '2@a:1,3@b:1' };
  const servers = { 'controller.quorum.bootstrap.servers': 'a:1' };
  const broker = { ...REQUIRED, 'process.roles': 'broker' };
  const autoJoin = { 'controller.quorum.auto.join.enable': 'true' };

  test.each([
    [
      { ...REQUIRED, ...voters },
      /includes controller, but controller\.quorum\.voters has no node 1/,
    ],
    [{ ...REQUIRED, ...voters, 'process.roles': 'controller' }, /has no node 1/],
    [{ ...broker, ...voters, 'node.id': '3' }, /lacks controller.* has node 3/],
    [broker, /must know its controllers/],
    [{ ...broker, ...servers, ...autoJoin }, /auto\.join\.enable requires controller/],
  ])('%j is rejected', (properties, message) => {
    expect(errorOf(properties)).toMatch(message);
  });

  test.each([
    [REQUIRED],
    [{ ...REQUIRED, ...voters, 'node.id': '2' }],
    [{ ...REQUIRED, ...servers, ...autoJoin }],
    [{ ...broker, ...voters }],
    [{ ...broker, ...servers }],
  ])('%j is accepted', (properties) => {
    expect(() => checkSettings(settingsOf(properties))).not.toThrow();
  });
});
