/** The rows for `kafka-consumer-groups`. */
import { createClusterClient } from '../../../src/cli/shared/connect';
import { ConsumerGroupHeartbeat, JoinGroup, SyncGroup } from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { type ClusterClient, checkResult } from '../../../src/tools/admin/cluster-client';
import type { LocalCluster } from '../../support/local-cluster';
import { exitsLate, fails, given, type Scenario } from './compare';

const G = 'kafka-consumer-groups $B';
const RESET = `${G} --reset-offsets --group $WHO`;
const LONG = 'a-name-that-is-longer-than-its-column';
/** The members send no heartbeats, and must stay until the scenario ends. */
const SESSION_MS = 1_800_000;

// The parts of messages that ottla's tools for groups have in their own words.
export const WARNING = /(?<=^Warn: ).+/gm;
export const ERROR = /(?<=^Error: ).+/gm;
export const AFTER_INACTIVE = /(?<= is inactive).+/g;
export const STILL_SUBSCRIBED = /(?<=^Error: |GroupSubscribedToTopicException: ).+/gm;

const TOPICS = [
  given('kafka-topics $B --create --topic orders --partitions 12'),
  given(`kafka-topics $B --create --topic ${LONG} --partitions 2`),
  given('kafka-topics $B --create --topic Events'),
  given('kafka-console-producer $B --topic Events', 'a\nb\nc\nd\n'),
];

export const GROUPS: readonly Scenario[] = [
  {
    name: 'kafka-consumer-groups resets and deletes offsets as the original does',
    isLong: true,
    files: {
      'one.csv': 'Events,0,3\norders,1,99\n',
      'all.csv': `apache,Events,0,1\nlittle,"${LONG}",1,0\n`,
    },
    steps: [
      ...TOPICS,
      `${G} --list`,
      `${G} --reset-offsets --all-groups --all-topics --to-latest --dry-run`,
      `${RESET} --topic Events --to-current`,
      fails(`${RESET} --topic Events --shift-by 1`),
      `${RESET} --topic orders --topic Events --topic ${LONG}:1 --to-offset 2 --execute`,
      `${G} --describe --group $WHO`,
      ...[
        ...['--to-earliest', '--to-latest', '--to-current', '--shift-by -1', '--shift-by 9'],
        ...['--to-datetime 2020-01-31T12:00:00.000', '--to-datetime 2999-01-31T12:00:00.000+01:00'],
        ...['--by-duration P1DT2H', '--by-duration PT0S'],
      ].map((target) => ({ line: `${RESET} --topic Events ${target} --dry-run`, varies: WARNING })),
      `${RESET} --all-topics --to-earliest --export`,
      `${G} --reset-offsets --group one --group 'with space' --topic Events --to-earliest --export`,
      `${RESET} --from-file $DIR/one.csv --execute`,
      `${G} --describe --group $WHO --offsets --verbose`,
      `${G} --reset-offsets --all-groups --from-file $DIR/all.csv`,
      { line: `${G} --reset-offsets --group other --from-file $DIR/all.csv`, varies: ERROR },
      `${RESET} --topic missing --to-earliest`,
      `${RESET} --topic Events:7 --to-earliest`,
      `${G} --delete-offsets --group $WHO --topic orders --topic ${LONG}:1`,
      {
        line: `${G} --delete-offsets --group $WHO --topic missing --topic orders:0,77`,
        varies: ERROR,
      },
      `${G} --delete-offsets --group missing --topic Events`,
      `${G} --describe --group $WHO`,
      `${G} --describe --group $WHO --members`,
      `${G} --describe --group $WHO --state`,
      `${G} --delete --group $WHO`,
      `${G} --delete --group $WHO`,
      `${G} --describe --group $WHO`,
      exitsLate(`${RESET} --to-earliest`),
      exitsLate(`${RESET} --all-topics`),
      fails(`${RESET} --all-topics --to-latest --execute --dry-run`),
      fails(`${G} --describe`),
      fails(`${G} --list --state sleepy`),
      fails(`${G} --delete --group a --topic b`),
    ],
  },
  {
    name: 'kafka-consumer-groups lists and describes groups with members as the original does',
    isLong: true,
    settings: {
      'group.consumer.session.timeout.ms': `${SESSION_MS}`,
      'group.consumer.max.session.timeout.ms': `${SESSION_MS}`,
    },
    steps: [
      ...TOPICS,
      given(
        'kafka-console-consumer $B --topic Events --group billing ' +
          '--from-beginning --max-messages 3',
      ),
      given(
        `${G} --reset-offsets --group ${LONG} --topic orders:3 ` +
          '--topic Events --to-latest --execute',
      ),
      ...['apache', 'little'].map((group) =>
        given(`${G} --reset-offsets --group ${group} --topic Events --to-latest --execute`),
      ),
      withClient(async (client) => {
        await joinClassic(client, LONG, 'consumer', 'instance-1');
        await joinClassic(client, 'classic', 'consumer', null);
        await joinClassic(client, 'connect', 'connect', null);
        await joinModern(client, 'modern', 'first', ['Events']);
        await joinModern(client, 'modern', 'second', ['orders', LONG]);
      }),
      ...['', '--state', '--type', '--state stable,Empty --type', '--type CONSUMER'].map(
        (filter) => `${G} --list ${filter}`,
      ),
      ...['', '--members', '--state'].flatMap((what) => [
        `${G} --describe --all-groups ${what}`,
        `${G} --describe --all-groups ${what} --verbose`,
      ]),
      `${G} --describe --group connect --group billing --members`,
      {
        line: `${G} --reset-offsets --group classic --group billing --topic Events --to-latest`,
        varies: AFTER_INACTIVE,
      },
      { line: `${G} --delete-offsets --group ${LONG} --topic Events`, varies: STILL_SUBSCRIBED },
      `${G} --delete --group classic --group $WHO`,
    ],
  },
];

function withClient(work: (client: ClusterClient) => Promise<void>) {
  return async ({ bootstrapServers }: LocalCluster): Promise<void> => {
    const client = createClusterClient({ bootstrapServer: bootstrapServers, timeout: '60' });
    await work(client).finally(() => client.close());
  };
}

/** The only member of its group. It takes the topic `Events`. */
async function joinClassic(
  client: ClusterClient,
  groupId: string,
  protocolType: string,
  groupInstanceId: string | null,
): Promise<void> {
  const join = (memberId: string) =>
    client.sendToCoordinator('group', groupId, JoinGroup, {
      ...{ groupId, memberId, groupInstanceId, protocolType },
      sessionTimeoutMs: SESSION_MS,
      protocols: [{ name: 'range', metadata: encodeSubscription({ topics: ['Events'] }, 0) }],
    });
  const first = await join('');
  const joined = groupInstanceId === null ? await join(first.memberId) : first;
  const { memberId, generationId } = checkResult(joined, 'JoinGroup');
  const assignedPartitions = [{ topic: 'Events', partitions: [0] }];
  const assignments = [{ memberId, assignment: encodeAssignment({ assignedPartitions }, 0) }];
  const request = { groupId, memberId, generationId, groupInstanceId, assignments };
  const synced = await client.sendToCoordinator('group', groupId, SyncGroup, {
    ...request,
    protocolType,
    protocolName: 'range',
  });
  checkResult(synced, 'SyncGroup');
}

/** Joins with the protocol of KIP-848, and resolves when the member has partitions. */
async function joinModern(
  client: ClusterClient,
  groupId: string,
  memberId: string,
  subscribedTopicNames: string[],
): Promise<void> {
  const join = { groupId, memberId, subscribedTopicNames, rebalanceTimeoutMs: SESSION_MS };
  for (let memberEpoch = 0; ; ) {
    const request = { ...join, memberEpoch, topicPartitions: [] };
    const response = await client.sendToCoordinator(
      'group',
      groupId,
      ConsumerGroupHeartbeat,
      request,
    );
    ({ memberEpoch } = checkResult(response, 'ConsumerGroupHeartbeat'));
    if (response.assignment?.topicPartitions.length) return;
  }
}
