import { monotonicMs } from '../../../src/base/times';
import { ClientQuotaManager } from '../../../src/server/quotas/client-quota-manager';
import { Rate } from '../../../src/server/quotas/rate';

const client = (user: string, clientId: string | null) => ({ user, clientId });

type Name = string | null | undefined;

function setUp() {
  const clock = { nowMs: 0, monotonicMs: () => monotonicMs(clock.nowMs) };
  const windows = { count: 11, lengthMs: 1000 };
  return { clock, manager: new ClientQuotaManager(clock, windows, (each) => new Rate(each)) };
}

test('the most specific quota applies, and those of users before those of client ids', () => {
  const { manager } = setUp();
  /** From the least to the most specific. Null is the default for all, undefined means any. */
  const levels: readonly (readonly [user: Name, clientId: Name])[] = [
    [undefined, null],
    [undefined, 'app'],
    [null, undefined],
    [null, null],
    [null, 'app'],
    ['alice', undefined],
    ['alice', null],
    ['alice', 'app'],
  ];
  const limit = () => manager.maxValueInQuotaWindow(client('alice', 'app')) / 10;
  expect(manager.isActive).toBe(false);
  levels.forEach(([user, clientId], level) => {
    manager.update(user, clientId, 100 + level);
    expect(limit()).toBe(100 + level);
  });
  expect(manager.maxValueInQuotaWindow(client('bob', 'other')) / 10).toBe(103);
  for (const [level, [user, clientId]] of [...levels.entries()].reverse()) {
    expect(limit()).toBe(100 + level);
    manager.update(user, clientId, undefined);
  }
  expect([limit(), manager.isActive]).toEqual([Number.POSITIVE_INFINITY, false]);
});

test('only quotas of users apply to clients without a client id', () => {
  const { manager } = setUp();
  manager.update(undefined, null, 1);
  manager.update(null, null, 2);
  for (const clientId of [null, '']) {
    expect(manager.maxValueInQuotaWindow(client('alice', clientId))).toBe(Number.POSITIVE_INFINITY);
  }
  manager.update('alice', undefined, 3);
  expect(manager.maxValueInQuotaWindow(client('alice', null))).toBe(30);
});

test('all connections of a user share its quota, but each user has its own default quota', () => {
  const { manager } = setUp();
  manager.update(null, undefined, 100);
  expect(manager.record(client('alice', 'one'), 1000)).toBe(0);
  expect(manager.record(client('alice', 'two'), 1000)).toBe(10_000);
  expect(manager.record(client('bob', 'one'), 1000)).toBe(0);
});

test('a new limit applies to what was already measured', () => {
  const { manager } = setUp();
  manager.update('alice', undefined, 100);
  expect(manager.record(client('alice', 'app'), 2000)).toBe(10_000);
  manager.update('alice', undefined, 200);
  expect(manager.throttleTimeMs(client('alice', 'app'))).toBe(0);
});

test.each<[Name, Name, number[]]>([
  [undefined, null, [10_000, 0]],
  [null, null, [0, 0]],
])('a quota for user %s and client id %s is shared as in Kafka', (user, clientId, expected) => {
  const { manager } = setUp();
  manager.update(user, clientId, 100);
  manager.add(client('alice', 'one'), 2000);
  const others = [client('bob', 'one'), client('alice', 'two')];
  expect(others.map((other) => manager.throttleTimeMs(other))).toEqual(expected);
});

test('a new client removes the meters that are idle, and only those', () => {
  const { clock, manager } = setUp();
  const isIdle = jest.spyOn(Rate.prototype, 'isIdle');
  manager.update(null, undefined, 100);
  manager.add(client('idle', null), 1);
  clock.nowMs = 11_000;
  manager.add(client('busy', null), 2000);
  clock.nowMs = 21_000;
  manager.add(client('busy', null), 2000);
  clock.nowMs = 22_000;
  for (const user of ['new', 'newer']) manager.add(client(user, null), 1);
  expect(isIdle.mock.results.map(({ value }) => value)).toEqual([true, false]);
  isIdle.mockRestore();
  expect(manager.throttleTimeMs(client('busy', null))).toBeGreaterThan(0);
});
