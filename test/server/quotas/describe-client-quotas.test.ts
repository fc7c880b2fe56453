import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { DescribeClientQuotas } from '../../../src/protocol/apis/describe-client-quotas';
import { errorName } from '../../../src/protocol/errors';
import { DataBroker } from '../support/data-broker';

const EXACT = 0;
const DEFAULT = 1;
const ANY = 2;

type Component = readonly [entityType: string, matchType: number, match: string | null];

const quota = (entity: Readonly<Record<string, string | null>>, key: string, value: number) =>
  metadataRecord('ClientQuotaRecord', 0, {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    key,
    value,
    remove: false,
  });

async function setUp() {
  const broker = await DataBroker.start();
  const client = await broker.connect();
  const describe = async (components: readonly Component[], strict = false) =>
    broker.ask(client, DescribeClientQuotas, 1, {
      components: components.map(([entityType, matchType, match]) => ({
        entityType,
        matchType,
        match,
      })),
      strict,
    });
  /** The entities as strings, such as `user=alice client-id=*`. */
  const find = async (components: readonly Component[], strict = false) =>
    (await describe(components, strict)).entries?.map(({ entity }) =>
      entity.map(({ entityType, entityName }) => `${entityType}=${entityName ?? '*'}`).join(' '),
    );
  return { broker, describe, find };
}

test('without quotas, the list is empty', async () => {
  const { describe } = await setUp();
  expect(await describe([])).toEqual({
    throttleTimeMs: 0,
    errorCode: 0,
    errorMessage: null,
    entries: [],
  });
});

test('a filter finds entities by name, default or type, and if it is strict only those', async () => {
  const { broker, describe, find } = await setUp();
  await broker.publishImage([
    quota({ user: 'alice' }, 'producer_byte_rate', 1),
    quota({ user: 'alice' }, 'consumer_byte_rate', 2),
    quota({ user: null }, 'producer_byte_rate', 3),
    quota({ user: 'alice', 'client-id': 'app' }, 'producer_byte_rate', 4),
    quota({ 'client-id': 'app' }, 'producer_byte_rate', 5),
    quota({ ip: '10.0.0.1' }, 'connection_creation_rate', 6),
  ]);
  const both = 'client-id=app user=alice';
  expect(new Set(await find([]))).toEqual(
    new Set(['user=alice', 'user=*', both, 'client-id=app', 'ip=10.0.0.1']),
  );
  expect(await find([], true)).toEqual([]);
  expect(new Set(await find([['user', EXACT, 'alice']]))).toEqual(new Set(['user=alice', both]));
  expect(await find([['user', EXACT, 'alice']], true)).toEqual(['user=alice']);
  expect(await find([['user', DEFAULT, null]])).toEqual(['user=*']);
  expect(new Set(await find([['client-id', ANY, null]]))).toEqual(new Set([both, 'client-id=app']));
  expect(
    await find(
      [
        ['user', ANY, null],
        ['client-id', EXACT, 'app'],
      ],
      true,
    ),
  ).toEqual([both]);
  expect(await find([['ip', EXACT, '10.0.0.2']])).toEqual([]);
  const { entries } = await describe([['user', EXACT, 'alice']], true);
  expect(new Map(entries?.[0]?.values.map(({ key, value }) => [key, value]))).toEqual(
    new Map([
      ['producer_byte_rate', 1],
      ['consumer_byte_rate', 2],
    ]),
  );
});

test.each<[readonly Component[], string, string]>([
  [[['', ANY, null]], 'INVALID_REQUEST', 'Invalid empty entity type.'],
  [[['team', ANY, null]], 'UNSUPPORTED_VERSION', 'Unsupported entity type team'],
  [[['user', EXACT, null]], 'INVALID_REQUEST', 'MATCH_TYPE_EXACT needs the name of an entity'],
  [[['user', DEFAULT, 'a']], 'INVALID_REQUEST', 'MATCH_TYPE_DEFAULT takes no name'],
  [[['user', ANY, 'a']], 'INVALID_REQUEST', 'MATCH_TYPE_SPECIFIED takes no name'],
  [[['user', 3, null]], 'INVALID_REQUEST', 'Unknown match type 3'],
  [
    [
      ['user', ANY, null],
      ['user', ANY, null],
    ],
    'INVALID_REQUEST',
    'The filter has two components of type user: keep one.',
  ],
  [
    [
      ['ip', ANY, null],
      ['user', ANY, null],
    ],
    'INVALID_REQUEST',
    'Invalid entity filter component combination: ask for ip quotas in a separate request.',
  ],
])('the filter %j is rejected', async (components, error, message) => {
  const { describe } = await setUp();
  const { errorCode, errorMessage, entries } = await describe(components);
  expect([errorName(errorCode), entries]).toEqual([error, null]);
  expect(errorMessage).toContain(message);
});
