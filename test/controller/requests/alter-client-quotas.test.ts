import { quotaKey } from '../../../src/metadata/image/access';
import { AlterClientQuotas } from '../../../src/protocol/apis/alter-client-quotas';
import { errorName } from '../../../src/protocol/errors';
import { ControllerHarness } from '../controller-harness';

type Parts = Readonly<Record<string, string | null>>;

const entityOf = (parts: Parts) =>
  Object.entries(parts).map(([entityType, entityName]) => ({ entityType, entityName }));

/** Null removes a quota. */
const opsOf = (quotas: Readonly<Record<string, number | null>>) =>
  Object.entries(quotas).map(([key, value]) => ({
    key,
    value: value ?? 0,
    remove: value === null,
  }));

function limitsOf(harness: ControllerHarness, parts: Parts) {
  const entity = Object.entries(parts).map(([type, name]) => ({ type, name }));
  const quota = harness.image.quotasByEntity.get(quotaKey(entity));
  return quota && Object.fromEntries(quota.limits);
}

test('quotas are set, changed and removed for one entity', () => {
  const harness = new ControllerHarness();
  const alice = { user: 'alice', 'client-id': null };
  const alter = (quotas: Readonly<Record<string, number | null>>) =>
    harness.recordsOf(AlterClientQuotas, {
      entries: [{ entity: entityOf(alice), ops: opsOf(quotas) }],
      validateOnly: false,
    }).length;
  expect(alter({ producer_byte_rate: 100, request_percentage: 12.5 })).toBe(2);
  expect(limitsOf(harness, alice)).toEqual({ producer_byte_rate: 100, request_percentage: 12.5 });
  // Only what changes is written.
  expect(alter({ producer_byte_rate: 100, consumer_byte_rate: null })).toBe(0);
  expect(alter({ producer_byte_rate: 200, request_percentage: null })).toBe(2);
  expect(limitsOf(harness, alice)).toEqual({ producer_byte_rate: 200 });
  expect(limitsOf(harness, { user: 'alice' })).toBeUndefined();
  expect(alter({ producer_byte_rate: null })).toBe(1);
  expect(limitsOf(harness, alice)).toBeUndefined();
});

test('validateOnly writes nothing', () => {
  const harness = new ControllerHarness();
  const entries = [{ entity: entityOf({ ip: null }), ops: opsOf({ connection_creation_rate: 5 }) }];
  expect(harness.recordsOf(AlterClientQuotas, { entries, validateOnly: true })).toEqual([]);
  expect(harness.recordsOf(AlterClientQuotas, { entries, validateOnly: false })).toHaveLength(1);
});

test.each<[Parts, Readonly<Record<string, number>>, string]>([
  [{}, { producer_byte_rate: 1 }, 'The entity is empty'],
  [{ team: 'a' }, { producer_byte_rate: 1 }, "The entity type 'team' does not exist"],
  [{ user: '' }, { producer_byte_rate: 1 }, 'Empty user not supported'],
  [{ ip: '10.0.0.1', user: 'a' }, { connection_creation_rate: 1 }, 'Invalid quota entity combin'],
  [{ ip: '10.0.0.256' }, { connection_creation_rate: 1 }, '10.0.0.256 is not a valid IP'],
  [{ ip: '::1' }, { producer_byte_rate: 1 }, 'Invalid configuration key producer_byte_rate'],
  [{ user: 'a' }, { connection_creation_rate: 1 }, 'Invalid configuration key connection_creation'],
  [{ user: 'a' }, { producer_byte_rate: 0 }, 'Quota producer_byte_rate must be greater than 0'],
  [{ user: 'a' }, { producer_byte_rate: 1.5 }, 'producer_byte_rate must be an integer, not 1.5'],
  [{ user: 'a' }, { consumer_byte_rate: 1.5 }, 'must be an integer, not 1.5'],
  [{ ip: null }, { connection_creation_rate: 1.5 }, 'must be an integer, not 1.5'],
  [{ user: 'a' }, { producer_byte_rate: 1, request_percentage: -1 }, 'must be greater than 0'],
  [{ ip: null }, { connection_creation_rate: 2 ** 31 }, 'its maximum is 2147483647'],
  [{ user: 'a' }, { producer_byte_rate: 1e19 }, 'its maximum is 922337203685477'],
])('%j with %j is rejected', (entity, quotas, message) => {
  const harness = new ControllerHarness();
  const { entries } = harness.request(AlterClientQuotas, {
    entries: [{ entity: entityOf(entity), ops: opsOf(quotas) }],
    validateOnly: false,
  });
  expect(entries.map(({ errorCode }) => errorName(errorCode))).toEqual(['INVALID_REQUEST']);
  expect(entries[0]?.errorMessage).toContain(message);
  expect(entries[0]?.entity).toHaveLength(Object.keys(entity).length);
  expect([...harness.image.quotasByEntity]).toEqual([]);
});

test('an entity that the request contains twice is rejected once, and the others are altered', () => {
  const harness = new ControllerHarness();
  const ops = opsOf({ producer_byte_rate: 1 });
  const { entries } = harness.request(AlterClientQuotas, {
    entries: [
      { entity: entityOf({ user: 'a', 'client-id': 'b' }), ops },
      { entity: entityOf({ 'client-id': 'b', user: 'a' }), ops },
      { entity: entityOf({ user: 'b' }), ops: [...ops, ...ops] },
      { entity: entityOf({ user: 'c' }), ops },
    ],
    validateOnly: false,
  });
  const results = entries.map(({ entity, errorCode }) => [entity.at(-1)?.entityName, errorCode]);
  expect(new Map(results as [string, number][])).toEqual(
    new Map([
      ['a', 42],
      ['b', 42],
      ['c', 0],
    ]),
  );
});

test.each<[Parts, Readonly<Record<string, number>>]>([
  [{ ip: '10.0.0.1' }, { connection_creation_rate: 2 ** 31 - 1 }],
  [{ user: 'a' }, { consumer_byte_rate: 2 ** 40, controller_mutation_rate: 0.5 }],
])('%j with %j is accepted', (entity, quotas) => {
  const harness = new ControllerHarness();
  const entries = [{ entity: entityOf(entity), ops: opsOf(quotas) }];
  harness.request(AlterClientQuotas, { entries, validateOnly: false });
  expect(limitsOf(harness, entity)).toEqual(quotas);
});
