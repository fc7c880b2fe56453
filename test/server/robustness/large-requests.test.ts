/** Requests with many items take linear time, and duplicate items get one response. */
import { type ClassicGroup, supportsProtocols } from '../../../src/group/classic/group';
import type { RequestContext } from '../../../src/server/context';
import { changeConfigs } from '../../../src/server/handlers/configs/config-changes';
import { describeConfigs } from '../../../src/server/handlers/configs/describe-configs';
import type { ConfigResourceChange } from '../../../src/server/handlers/configs/requested-change';
import { describeGroups } from '../../../src/server/handlers/groups/describe-groups';
import { offsetDelete } from '../../../src/server/handlers/groups/offset-delete';
import { offsetFetch } from '../../../src/server/handlers/groups/offset-fetch';
import { describeProducers } from '../../../src/server/handlers/records/describe-producers';
import { describeTransactions } from '../../../src/server/handlers/transactions/describe-transactions';
import type { Services } from '../../../src/server/services';
import { Session } from '../../../src/server/session';
import { testSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';

const session = new Session({
  connectionId: 1,
  listener: 'PLAINTEXT',
  securityProtocol: 'PLAINTEXT',
  listenerType: 'broker',
  clientHost: '127.0.0.1',
  clientPort: 5000,
});
const context = { apiVersion: 9, session } as RequestContext;

const { clock } = new TestWorld().machine('one');

const COUNT = 1000;
/** How often each item may be read. A quadratic algorithm reads it a thousand times. */
const MAX_READS = 20;

/** Creates items that count how often `field` is read. */
function counted<T extends object>(field: string, make: (index: number) => T) {
  let reads = 0;
  const all = Array.from({ length: COUNT }, (_, index) =>
    Object.defineProperty(make(index), field, {
      enumerable: true,
      get: () => {
        reads += 1;
        return `name ${index}`;
      },
    }),
  );
  return { all, reads: () => reads };
}

test('changing the settings of many resources takes linear time', async () => {
  const requested = counted('resourceName', () => ({ resourceType: 2, configs: [] }));
  const results = counted('resourceName', () => ({
    resourceType: 2,
    errorCode: 0,
    errorMessage: null,
  }));
  const resources = requested.all as unknown as readonly ConfigResourceChange[];
  const responses = await changeConfigs(resources, {} as never, {} as Services, async () =>
    Promise.resolve(results.all as never),
  );
  expect(responses.map(({ errorCode }) => errorCode)).toEqual(resources.map(() => 0));
  expect(requested.reads()).toBeLessThan(MAX_READS * COUNT);
  expect(results.reads()).toBeLessThan(MAX_READS * COUNT);
});

test('deleting the offsets of many topics takes linear time', async () => {
  const results = counted('name', () => ({ partitions: [{ partitionIndex: 0, errorCode: 0 }] }));
  const services = {
    image: () => ({ topicByName: () => undefined }),
    groups: {
      request: async () => ({ errorCode: 0, topics: results.all }),
    },
  } as unknown as Services;
  const topics = Array.from({ length: COUNT }, (_, index) => ({
    name: `name ${index}`,
    partitions: [{ partitionIndex: 0 }],
  }));
  const request = { groupId: 'g', topics } as never;
  const response = await offsetDelete.handle(request, { ...context, apiVersion: 0 }, services);
  const partitions = [{ partitionIndex: 0, errorCode: 0 }];
  expect(response).toEqual({
    errorCode: 0,
    topics: topics.map(({ name }) => ({ name, partitions })),
  });
  expect(results.reads()).toBeLessThan(MAX_READS * COUNT);
});

test('comparing the protocols of many members takes linear time', () => {
  const spoken = counted('name', () => ({}));
  const group = {
    state: 'Stable',
    protocolType: 'consumer',
    members: new Map([['m', { protocols: spoken.all }]]),
  } as unknown as ClassicGroup;
  const others = Array.from({ length: COUNT }, (_, index) => ({ name: `other ${index}` }));
  expect(supportsProtocols(group, 'consumer', others)).toBe(false);
  const shared = [...others, { name: 'name 7' }];
  expect(supportsProtocols(group, 'consumer', shared)).toBe(true);
  expect(spoken.reads()).toBeLessThan(MAX_READS * COUNT);
});

describe('duplicates in a request get one response:', () => {
  const twice = (all: readonly string[]) => [...all, ...all];

  test('settings of resources', async () => {
    const services = {
      image: () => ({ topicByName: () => undefined }),
      settings: testSettings(),
      clock,
    };
    const request = {
      resources: twice(['a', 'b']).map((resourceName) => ({ resourceType: 2, resourceName })),
    };
    const response = await describeConfigs.handle(request as never, context, services as never);
    expect(response).toMatchObject({ results: [{ resourceName: 'a' }, { resourceName: 'b' }] });
  });

  test('settings of one resource, with the keys of all its duplicates', async () => {
    const services = {
      nodeId: 1,
      image: () => ({ topicByName: () => ({}), configOf: () => new Map() }),
      settings: testSettings(),
      clock,
    };
    const namesFor = async (...keys: readonly (readonly string[] | null)[]) => {
      const resources = keys.map((configurationKeys) => ({
        resourceType: 2,
        resourceName: 't',
        configurationKeys,
      }));
      const response = await describeConfigs.handle(
        { resources } as never,
        context,
        services as never,
      );
      const { results } = response as { results: { configs: { name: string }[] }[] };
      expect(results).toHaveLength(1);
      return results[0]?.configs.map(({ name }) => name);
    };
    const [ms, bytes] = ['retention.ms', 'retention.bytes'] as const;
    expect((await namesFor([ms], [bytes], [ms]))?.sort()).toEqual([bytes, ms]);
    expect(await namesFor([ms], null, [bytes])).toEqual(await namesFor(null));
  });

  test('producers of partitions', async () => {
    const topics = twice(['a', 'b']).map((name) => ({ name, partitionIndexes: [0, 1, 0] }));
    const services = { clock, image: () => ({ topicByName: () => undefined }) };
    const response = await describeProducers.handle(
      { topics } as never,
      context,
      services as never,
    );
    const partitions = [{ partitionIndex: 0 }, { partitionIndex: 1 }];
    expect(response).toMatchObject({
      topics: [
        { name: 'a', partitions },
        { name: 'b', partitions },
      ],
    });
  });

  /** A stub coordinator that records the requested ids. */
  const coordinator = () => {
    const ids: string[] = [];
    const request = async (id: string) => {
      ids.push(id);
      return { errorCode: 0, topics: [] };
    };
    return { ids, request };
  };

  test('groups', async () => {
    const groups = coordinator();
    const request = { groups: twice(['a', 'b']) };
    await describeGroups.handle(request as never, context, { groups, clock } as never);
    expect(groups.ids).toEqual(['a', 'b']);
  });

  test('transactions', async () => {
    const transactions = coordinator();
    const request = { transactionalIds: twice(['a', 'b']) };
    const services = { clock, transactions: { coordinator: transactions } } as never;
    await describeTransactions.handle(request as never, context, services);
    expect(transactions.ids).toEqual(['a', 'b']);
  });

  test('offsets of groups and of partitions', async () => {
    const fetched: unknown[] = [];
    const group = { fetchOffsets: (request: unknown) => fetched.push(request) };
    const send = async (_: string, run: (coordinator: unknown) => void) => {
      run(group);
      return { topics: [] };
    };
    const topics = twice(['s', 't']).map((name) => ({ name, partitionIndexes: [0, 1, 0] }));
    const other = { groupId: 'a', topics: [{ name: 'other', partitionIndexes: [7] }] };
    const groups = twice(['a', 'b']).map((groupId) => ({ groupId, topics }));
    const request = { groups: [...groups, other, { groupId: 'b', topics: null }] };
    const services = { clock, image: () => ({}), groups: { request: send } } as never;
    await offsetFetch.handle(request as never, context, services);
    const once = [
      { name: 's', partitionIndexes: [0, 1] },
      { name: 't', partitionIndexes: [0, 1] },
    ];
    expect(fetched).toEqual([
      { groupId: 'a', topics: [...once, ...other.topics] },
      { groupId: 'b', topics: once },
      { groupId: 'b', topics: null },
    ]);
  });
});
