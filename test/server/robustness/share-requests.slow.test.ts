/** Large requests of share groups. The tests count the work of each turn. */
import { ShareCoordinatorService } from '../../../src/broker/share/coordinator';
import { StatePersister } from '../../../src/broker/share/persister';
import {
  DescribeShareGroupOffsets,
  ShareAcknowledge,
  ShareFetch,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { ShareSessions } from '../../../src/server/share/sessions';
import { SharePartition } from '../../../src/share/share-partition';
import { ShareGroupNode } from '../support/share-group-node';
import { FETCH_DEFAULTS, topicsOf } from '../support/share-member';

const COUNT = 1200;
const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

let group: ShareGroupNode;
beforeEach(async () => {
  group = await ShareGroupNode.start();
});
afterEach(() => jest.restoreAllMocks());

/** Has an entry for each turn that called any of the spies: how often it called each of them. */
function callsPerTurn(...spies: jest.SpyInstance[]): number[][] {
  const turns: number[][] = [];
  group.node.world.simulation.afterEvent = () => {
    const counts = spies.map(({ mock }) => mock.calls.length);
    if (counts.some(Boolean)) turns.push(counts);
    for (const spy of spies) spy.mockClear();
  };
  return turns;
}

const failCoordinator = (errorCode: number) =>
  jest
    .spyOn(ShareCoordinatorService.prototype, 'call')
    .mockReturnValue({ errorCode, errorMessage: null } as never);

const groupsOf = (count: number, partitions: number) =>
  times(count, (index) => ({
    groupId: `g${index}`,
    topics: [{ topicName: 't', partitions: times(partitions, () => 0) }],
  }));

describe('DescribeShareGroupOffsets', () => {
  test.each([
    [COUNT / 4, 4],
    [1, COUNT],
  ])('of %i groups with %i partitions has few reads in progress', async (groups, partitions) => {
    const { readSummary } = StatePersister.prototype;
    let [waiting, mostWaiting] = [0, 0];
    jest.spyOn(StatePersister.prototype, 'readSummary').mockImplementation(function (
      this: StatePersister,
      key,
    ) {
      mostWaiting = Math.max(mostWaiting, ++waiting);
      return readSummary.call(this, key).finally(() => waiting--);
    });
    const turns = callsPerTurn(jest.spyOn(ShareCoordinatorService.prototype, 'call'));
    const request = { groups: groupsOf(groups, partitions) };
    const response = await group.node.ask(DescribeShareGroupOffsets, 1, request);
    const described = response.groups.flatMap(({ topics }) => topics[0]?.partitions ?? []);
    expect(described.map(({ errorCode }) => errorCode)).toEqual(times(COUNT, () => Errors.NONE));
    expect(mostWaiting).toBeLessThanOrEqual(250);
    expect(Math.max(...turns.flat())).toBeLessThanOrEqual(250);
  });

  test('waits only once for a coordinator that is not available', async () => {
    await group.offsets([0]);
    failCoordinator(Errors.COORDINATOR_NOT_AVAILABLE);
    const { client, world } = group.node;
    client.send(DescribeShareGroupOffsets, 1, { groups: groupsOf(1, COUNT) });
    await world.advance(16_000);
    const { groups } = client.response(DescribeShareGroupOffsets, 1);
    expect(groups[0]?.topics[0]?.partitions.map(({ errorCode }) => errorCode)).toEqual(
      times(COUNT, () => Errors.COORDINATOR_NOT_AVAILABLE),
    );
  });
});

test('calls that have waited for the topic of the share coordinators continue one by one', async () => {
  const { services } = group.node.node;
  const topicId = services.image().topicByName('t')?.id ?? '';
  const turns = callsPerTurn(jest.spyOn(ShareCoordinatorService.prototype, 'call'));
  const keys = times(50, (index) => ({ groupId: `g${index}`, topicId, partition: 0 }));
  await group.node.world.outcome(
    Promise.all(keys.map((key) => services.share.persister.initialize(key, 0, 0))),
  );
  expect(turns).toEqual(times(50, () => [1]));
});

test('alternating acknowledgements are read, applied, collected, stored and finished in a turn each', async () => {
  await group.join();
  await group.write(COUNT);
  const topicId = group.node.node.services.image().topicByName('t')?.id ?? '';
  const member = { ...FETCH_DEFAULTS, memberId: 'A', maxWaitMs: 500 };
  await group.node.ask(ShareFetch, 2, { ...member, topics: topicsOf(topicId, [0], []) });
  const turns = callsPerTurn(
    jest.spyOn(ShareSessions.prototype, 'continue'),
    jest.spyOn(SharePartition.prototype, 'acknowledge'),
    jest.spyOn(SharePartition.prototype, 'takeWrite'),
    jest.spyOn(ShareCoordinatorService.prototype, 'call'),
    jest.spyOn(SharePartition.prototype, 'finishWrite'),
  );
  const said = times(COUNT, (at) => [at % 2 === 0 ? 'release' : 'accept', at, at] as const);
  const request = { ...member, shareSessionEpoch: 1, topics: topicsOf(topicId, [0], said) };
  const { responses } = await group.node.ask(ShareAcknowledge, 2, request);
  expect(responses[0]?.partitions[0]?.errorCode).toBe(Errors.NONE);
  expect(turns.map((counts) => counts.join(''))).toEqual([
    '10000',
    '01000',
    '00100',
    '00010',
    '00101',
  ]);
});
