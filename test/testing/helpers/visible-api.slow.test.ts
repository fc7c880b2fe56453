/** Users see only the methods that are meant for them, on broker objects and in errors. */
import {
  connectBroker,
  type RemoteBroker,
  type RunningBroker,
  startBroker,
  startCluster,
} from '../../../src';
import { PLUMBING } from '../../../src/testing/plumbing';
import '../../../src/testing/runners/jest/matchers';
import { consume, LONG_TIMEOUT, ONCE, withValues } from './support';

let local: RunningBroker;
let remote: RemoteBroker;

beforeAll(async () => {
  local = await startBroker({ control: true, topics: ['orders', 'empty'] });
  remote = await connectBroker(local.controlUrl, { token: local.controlToken });
});
afterAll(() => local.stop());

test('each kind of broker object has at most 29 methods, and no plumbing among them', async () => {
  await using child = await startBroker({ process: true });
  await using cluster = await startCluster({ nodes: 1 });
  for (const broker of [local, remote, child, cluster]) {
    const methods = Object.values(broker).filter((value) => typeof value === 'function');
    expect(methods.length).toBeLessThanOrEqual(29);
    expect(Object.keys(broker[PLUMBING]).filter((name) => name in broker)).toEqual([]);
    await broker[PLUMBING].checkFaults();
  }
});

describe.each(['in this process', 'over the control port'])('%s, an error names only', (place) => {
  let broker: RemoteBroker;
  beforeAll(() => {
    broker = place === 'in this process' ? local : remote;
  });
  afterEach(() => broker.removeFaults());

  const NOW = { during: 0, ...ONCE };
  const hold = () => broker.hold({ api: 'DeleteAcls', optional: true });
  const check = {
    group: 'g',
    outputs: ['empty'],
    guarantee: 'at-least-once',
    produce: jest.fn(),
  } as const;
  async function withBacklog(): Promise<RemoteBroker> {
    await consume(broker, 'stuck', 'orders', { autoCommit: false });
    await broker.produce('orders', withValues('a'), LONG_TIMEOUT);
    return broker;
  }
  async function duringOutage(call: () => Promise<unknown>): Promise<void> {
    await broker.kill();
    await call().finally(() => broker.restart());
  }

  test.each<[string, string, () => Promise<unknown>]>([
    [
      'waitForMessages',
      'an outage',
      () => duringOutage(() => broker.waitForMessages('empty', 1, ONCE)),
    ],
    [
      'expectMessages',
      'an outage',
      () => duringOutage(() => broker.expectMessages('empty', 0, NOW)),
    ],
    [
      'toHaveMessage',
      'an outage',
      () => duringOutage(() => expect(broker).not.toHaveMessage('empty', {}, NOW)),
    ],
    ['toHaveMessage', 'a timeout', () => expect(broker).toHaveMessage('empty', {}, ONCE)],
    ['toHaveMessage', 'a wrong topic', () => expect(broker).toHaveMessage('')],
    ['toHaveMessageCount', 'a wrong count', () => expect(broker).toHaveMessageCount('empty', -1)],
    [
      'toHaveMessage',
      'a wrong option',
      () => expect(broker).not.toHaveMessage('empty', {}, { groups: 1 as never }),
    ],
    [
      'toHaveMessage',
      'a busy group',
      async () => expect(await withBacklog()).not.toHaveMessage('empty', {}, NOW),
    ],
    ['hold', 'a wrong filter', () => broker.hold({ api: 'Fetch', group: 'g' })],
    ['waitForRequests', 'a timeout', async () => (await hold()).waitForRequests(1, ONCE)],
    ['waitForRequests', 'a wrong count', async () => (await hold()).waitForRequests(0)],
    ['waitForRequests', 'wrong options', async () => (await hold()).waitForRequests(1, 5 as never)],
    ['redeliver', 'a timeout', () => broker.redeliver('g', ONCE)],
    ['rebalance', 'a timeout', async () => (await withBacklog()).rebalance('stuck', ONCE)],
    ['checkGuarantee', 'a timeout', () => broker.checkGuarantee({ ...check, ...ONCE })],
    ['checkGuarantee', 'a wrong option', () => broker.checkGuarantee({ ...check, timeout: NaN })],
  ])('%s after %s', async (name, _cause, call) => {
    const names = [name, ...Object.keys({ ...broker, ...broker[PLUMBING] })];
    const mention = RegExp(`\\b(${names.join('|')})(?=\\()|^\\w+(?=:)`, 'g');
    const message = await call().then(
      () => '',
      (error: Error) => error.message,
    );
    const withoutAdvice = message.replace('call restart() or resume()', '');
    expect([message, withoutAdvice.match(mention)]).toEqual([message, [name]]);
  });
});
