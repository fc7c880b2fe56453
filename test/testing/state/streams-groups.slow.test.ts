/** The test helpers with streams groups (KIP-1071). */
import { Fetch, StreamsGroupHeartbeat } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import { NO_BYTES } from '../../../src/protocol/schema';
import { catchRequestError, checkResult } from '../../../src/tools/admin/cluster-client';
import { describeConfigs } from '../../../src/tools/admin/configs';
import { commitOffsets, fetchCommittedOffsets } from '../../../src/tools/admin/offsets';
import { eventually } from '../../support/eventually';
import { adminOf } from '../../tools/metrics/admin';
import { atEnd, LONG_TIMEOUT, messages, TARGETS, type Target } from './support';

const CHANGELOG = {
  name: 'g-changelog',
  partitions: 0,
  replicationFactor: 0,
  topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }],
};
const SUBTOPOLOGY = {
  subtopologyId: '0',
  sourceTopics: ['t'],
  stateChangelogTopics: [CHANGELOG],
  ...{ sourceTopicRegex: [], copartitionGroups: [] },
  ...{ repartitionSinkTopics: [], repartitionSourceTopics: [] },
};
const JOIN = { rebalanceTimeoutMs: 600_000, topology: { epoch: 0, subtopologies: [SUBTOPOLOGY] } };
const MUST_JOIN: number[] = [Errors.FENCED_MEMBER_EPOCH, Errors.UNKNOWN_MEMBER_ID];

/** Sends the requests of an application of Kafka Streams that has one task. It reads `t`. */
function applicationOf({ brokers }: Target) {
  const client = adminOf(brokers[0] as string);
  const state = { received: [] as string[], isCommitting: true, joins: 0 };
  let memberEpoch = 0;
  let activeTasks: readonly { subtopologyId: string; partitions: readonly number[] }[] = [];
  let position: number | undefined;
  let isRunning = true;

  async function step() {
    if (memberEpoch === 0) [activeTasks, position] = [[], undefined];
    const response = await client.sendToCoordinator('group', 'g', StreamsGroupHeartbeat, {
      ...{ groupId: 'g', memberId: 'A', processId: 'P', endpointInformationEpoch: 0, memberEpoch },
      ...{ activeTasks, standbyTasks: [], warmupTasks: [] },
      ...(memberEpoch === 0 && JOIN),
    });
    if (memberEpoch === 0) state.joins += 1;
    memberEpoch = MUST_JOIN.includes(response.errorCode)
      ? 0
      : checkResult(response, 'g').memberEpoch;
    activeTasks = response.activeTasks ?? activeTasks;
    if (memberEpoch === 0 || activeTasks.length === 0) return client.platform.clock.sleep(10);
    position ??= (await fetchCommittedOffsets(client, 'g')).get('t-0')?.offset ?? 0;
    const leader = (await client.fetchMetadata(['t'])).topics[0]?.partitions[0]?.leaderId as number;
    const partitions = [{ partition: 0, fetchOffset: BigInt(position), partitionMaxBytes: 10_000 }];
    const request = { maxWaitMs: 20, minBytes: 1, topics: [{ topic: 't', partitions }] };
    const { responses } = await client.sendToBroker(leader, Fetch, request);
    const { records } = checkResult(responses[0]?.partitions[0], 't-0');
    for (const { offset, value } of fetchedRecords(records ?? NO_BYTES, position, []).records) {
      state.received.push(`${Buffer.from(value ?? [])}`);
      position = offset + 1;
    }
    if (!state.isCommitting) return;
    const member = { memberId: 'A', generationIdOrMemberEpoch: memberEpoch };
    // `advanceTime` can end the session after the heartbeat. The next one then notices that.
    const offsets = [{ topic: 't', partition: 0, newOffset: position }];
    await catchRequestError(() => commitOffsets(client, 'g', offsets, member));
  }

  const running = (async () => {
    while (isRunning) await client.retry(step);
  })();
  atEnd(() => {
    isRunning = false;
    return running.finally(() => client.close());
  });
  return { state, client };
}

describe.each(TARGETS)('on %s', (_, start) => {
  test('waitForIdle waits for the commit, and reset and restore keep the application running', async () => {
    const target = await start();
    const { state, client } = applicationOf(target);
    expect(await target.waitForGroup('g', LONG_TIMEOUT)).toMatchObject({
      type: 'streams',
      members: [{ assignment: { t: [0] } }],
    });
    await target.produce('t', messages('committed'));
    await target.waitForIdle('g', LONG_TIMEOUT);
    state.isCommitting = false;
    await target.produce('t', messages('open'));
    await eventually(() => state.received.length === 2);
    await expect(target.waitForIdle('g', { timeout: 0 })).rejects.toThrow(
      'not committed t-0 at offset 1',
    );
    const snapshot = await target.snapshot();
    state.isCommitting = true;

    await target.reset();
    await target.produce('t', messages('new'));
    await target.waitForIdle('g', LONG_TIMEOUT);
    expect(
      JSON.stringify(await describeConfigs(client, { type: 'topic', name: CHANGELOG.name })),
    ).toMatch(/"cleanup.policy","value":"compact"/);
    await target.restore(snapshot);
    await target.waitForIdle('g', LONG_TIMEOUT);
    expect(state.received).toEqual(['committed', 'open', 'new', 'open']);
  });

  test('the member survives advanceTime and a move, and returns after its session', async () => {
    const target = await start({ settings: { 'log.retention.ms': -1 } });
    const { state } = applicationOf(target);
    await target.waitForGroup('g', LONG_TIMEOUT);
    const { joins } = state;
    await target.advanceTime('30d');
    await target.moveCoordinator({ group: 'g', ...LONG_TIMEOUT });
    const filter = { api: 'StreamsGroupHeartbeat', group: 'g' } as const;
    const fault = await target.inject({ ...filter, times: 1, error: 'COORDINATOR_NOT_AVAILABLE' });
    await eventually(async () => (await fault.hits()) === 1);
    await target.produce('t', messages('a'));
    await target.waitForIdle('g', LONG_TIMEOUT);
    expect(state.joins).toBe(joins);

    await target.advanceTime('30d', { sessions: true });
    await eventually(() => state.joins > joins);
    await target.waitForGroup('g', LONG_TIMEOUT);
  });
});
