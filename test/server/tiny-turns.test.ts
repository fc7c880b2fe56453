/** A request has the same effect and the same response, however many turns it takes. */
import type { AnyApi } from '../../src/protocol/api';
import { DescribeGroups } from '../../src/protocol/apis/describe-groups';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { Produce } from '../../src/protocol/apis/produce';
import { buildBatch } from '../../src/protocol/records/builder';
import { handlers, REGISTRY } from '../../src/server/handlers';
import { produce } from '../../src/server/handlers/records/produce';
import { servedVersions } from '../../src/server/registry';
import { useTinyTurns } from '../support/tiny-turns';
import { request, VALID, VALID_FOR } from './support/plain-requests';
import { WholeNode } from './support/whole-node';

const NAMES = ['first', 'second', 'third'];

/** All APIs that a broker handles itself, and whose requests have a list. */
const APIS = handlers
  .filter((handler) => REGISTRY.find(handler.api.key, 'broker') === handler)
  .filter(({ api }) => !api.isForwardable)
  .filter(({ api }) =>
    Object.values(api.request.shape).some(({ spec }) => spec.type.kind === 'array'),
  )
  .map((handler) => ({ api: handler.api, version: servedVersions(handler)[1] }));

let usual: WholeNode;
let tiny: WholeNode;

async function startNode(): Promise<WholeNode> {
  const node = await WholeNode.start();
  for (const name of NAMES) await node.createTopic(name, { 'retention.ms': '-1' });
  for (const keyType of [0, 1]) await node.ask(FindCoordinator, 3, { key: 'key', keyType });
  return node;
}

beforeAll(async () => {
  usual = await startNode();
  tiny = await startNode();
  useTinyTurns(tiny.machine.clock);
});

/** Each list of the request has one item for each of the names. */
function requestForAllNames(api: AnyApi, version: number, { node }: WholeNode) {
  const merged: Record<string, unknown> = {};
  for (const name of NAMES) {
    const values = {
      ...VALID,
      ...VALID_FOR[api.name],
      name,
      topic: name,
      topicName: name,
      topicId: node.quorum.metadata.image.topicByName(name)?.id,
      groupId: `${api.name} ${name}`,
      groups: name,
      groupIds: name,
      groupsNames: name,
      coordinatorKeys: name,
      resourceName: name,
      resourceType: 2,
      transactionalId: api === Produce ? null : name,
      transactionalIds: name,
      records: buildBatch([{ timestamp: 1, value: name }]),
    };
    const fields = request(api.request.shape, version, values);
    for (const [field, value] of Object.entries(fields)) {
      const earlier = merged[field];
      merged[field] = Array.isArray(earlier) ? [...earlier, ...value] : value;
    }
  }
  return merged;
}

test.each(APIS)('$api.name has the same response with tiny turns', async ({ api, version }) => {
  const ask = (node: WholeNode) => node.ask(api, version, requestForAllNames(api, version, node));
  const expected = await ask(usual);
  expect(await ask(tiny)).toEqual(expected);
});

test('with tiny turns, each further item of a request takes another turn', async () => {
  const nextTurn = jest.spyOn(tiny.machine.clock, 'nextTurn');
  const countTurns = async (groups: readonly string[]) => {
    nextTurn.mockClear();
    tiny.client.send(DescribeGroups, 5, { groups });
    await tiny.world.advance(1);
    expect(tiny.client.response(DescribeGroups, 5).groups).toHaveLength(groups.length);
    return nextTurn.mock.calls.length;
  };
  const ofTwo = await countTurns(['a', 'b']);
  expect(await countTurns(['a', 'b', 'c', 'd', 'e'])).toBe(ofTwo + 3);
});

test('in tests, the records of a request are overwritten when its handler returns', async () => {
  const handle = jest.spyOn(produce, 'handle');
  const records = Buffer.from('not a batch');
  const topicData = [{ name: 'first', partitionData: [{ index: 0, records }] }];
  await usual.ask(Produce, 12, { acks: 1, topicData });
  const overwritten = Buffer.alloc(records.length, 0xdb);
  expect(handle.mock.calls[0]?.[0]).toMatchObject({
    topicData: [{ partitionData: [{ records: overwritten }] }],
  });
});
