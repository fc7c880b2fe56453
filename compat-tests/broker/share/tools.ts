/** Kafka's tools for share groups and streams groups. The same lines must appear on any broker. */
import { deepStrictEqual, ok } from 'node:assert';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { StreamsGroupHeartbeat } from '../../../src/protocol/apis/streams-group-heartbeat';
import { Errors } from '../../../src/protocol/errors';
import { kafkaTool } from '../../support/apache-kafka';
import { TopicClient } from '../../support/topic-client';
import { untilNoError } from '../../support/until';

const TIMEOUT_MS = 120_000;
const SHARE_GROUPS = 'consumer.group.ShareGroupCommand';
const STREAMS_GROUPS = 'streams.StreamsGroupCommand';

/** Rejects if a tool fails, or if its output differs from that with Apache Kafka 4.4. */
export async function useTools(server: string): Promise<void> {
  await useShareTools(server);
  await useStreamsTool(server);
}

async function useShareTools(server: string): Promise<void> {
  await using topic = new TopicClient(server, 'jobs', 1);
  await fill(topic, 'a', 'b', 'c');
  const groups = toolOf(server, SHARE_GROUPS, '--group workers');
  const consumer = toolOf(server, 'consumer.ConsoleShareConsumer', '--group workers --topic jobs');
  const earliest = '--alter --add-config share.auto.offset.reset=earliest';
  await toolOf(server, 'ConfigCommand', '--group workers').run(earliest);

  await consumer.prints(
    '--max-messages 3 --formatter-property print.delivery=true',
    /^Delivery:1 a\nDelivery:1 b\nDelivery:1 c$/,
  );
  await toolOf(server, SHARE_GROUPS).prints('--list --state', /^workers Empty$/m);
  await toolOf(server, 'GroupsCommand').prints('--list --share', /^workers Share share$/m);
  await groups.prints(
    '--describe --state --verbose',
    /^workers localhost:\d+ \(1\) Empty \d+ \d+ 0$/m,
  );
  await groups.prints('--reset-offsets --topic jobs --to-latest --execute', /^workers jobs 0 3$/m);
  await groups.prints('--describe --offsets', /^workers jobs 0 3 0$/m);
  await groups.prints(
    '--reset-offsets --all-topics --to-offset 2 --execute',
    /^workers jobs 0 2$/m,
  );
  await groups.prints('--describe --offsets --verbose', /^workers jobs 0 0 2 1$/m);
  await consumer.prints('--max-messages 1 --reject', /^c$/);
  await groups.prints('--delete-offsets --topic jobs', /^jobs Successful$/m);
  await groups.prints('--describe --offsets', /has no offset information/);
  await groups.prints(
    '--delete',
    /^Deletion of requested share groups \('workers'\) was successful/,
  );
}

/** The member is a connection that sends heartbeats, so this needs no jars of Kafka Streams. */
async function useStreamsTool(server: string): Promise<void> {
  await using topic = new TopicClient(server, 'words', 2);
  await fill(topic, 'word');
  let memberEpoch = 0;
  const member = { groupId: 'counter', memberId: 'member', endpointInformationEpoch: 0 };
  const heartbeat = async (more: object) => {
    const response = await topic.ask(StreamsGroupHeartbeat, 0, { ...member, memberEpoch, ...more });
    deepStrictEqual(response.errorCode, Errors.NONE, response.errorMessage ?? undefined);
    memberEpoch = response.memberEpoch;
    return response;
  };
  await untilNoError(() => heartbeat(JOIN));
  const groups = toolOf(server, STREAMS_GROUPS, '--group counter');
  await untilNoError(async () => {
    await heartbeat({});
    await groups.prints('--describe --state', /^counter localhost:\d+ \(1\) sticky Stable 1$/m);
  });
  await groups.prints(
    '--describe --members',
    /^counter member process topic-client ACTIVE: 0:\[0,1\];$/m,
  );
  await toolOf(server, STREAMS_GROUPS).prints('--list --state Stable', /^counter Stable$/m);
  await toolOf(server, 'GroupsCommand').prints('--list --streams', /^counter Streams streams$/m);
  const partitions = [0, 1].map((partitionIndex) => ({
    partitionIndex,
    committedOffset: 0n,
    committedMetadata: '',
  }));
  const offsets = {
    generationIdOrMemberEpoch: memberEpoch,
    topics: [{ name: 'words', partitions }],
  };
  await topic.ask(OffsetCommit, 9, { ...member, ...offsets });
  await groups.prints('--describe --offsets', /^counter words 1 1$/m);
  await heartbeat({ memberEpoch: -1 });

  await groups.prints(
    '--reset-offsets --input-topic words --to-latest --execute',
    /^counter words 1 1$/m,
  );
  await groups.prints(
    '--reset-offsets --all-input-topics --shift-by -1 --execute',
    /^counter words 1 0$/m,
  );
  await groups.prints('--delete-offsets --input-topic words', /^words 1 Successful$/m);
  const topics = toolOf(server, 'TopicCommand');
  await topics.prints(
    '--describe --topic counter-store-changelog',
    /PartitionCount: 2 .*cleanup.policy=compact/,
  );
  await groups.prints(
    '--delete --delete-all-internal-topics',
    /streams groups \('counter'\) was successful/,
  );
  await untilNoError(async () => ok(!(await topics.run('--list')).includes('counter-store')));
}

const JOIN = {
  rebalanceTimeoutMs: 60_000,
  processId: 'process',
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  topology: {
    epoch: 0,
    subtopologies: [
      {
        subtopologyId: '0',
        sourceTopics: ['words'],
        sourceTopicRegex: [],
        stateChangelogTopics: [
          {
            name: 'counter-store-changelog',
            partitions: 0,
            replicationFactor: 0,
            topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }],
          },
        ],
        repartitionSinkTopics: [],
        repartitionSourceTopics: [],
        copartitionGroups: [],
      },
    ],
  },
};

async function fill(topic: TopicClient, ...values: string[]): Promise<void> {
  await topic.create();
  // Kafka responds before the partitions have their leader.
  await untilNoError(() => topic.countPartitionsWith(''));
  for (const value of values) await topic.writeToAll(value);
}

/** The output has single spaces between its columns. */
function toolOf(server: string, name: string, common = '') {
  const run = async (line: string): Promise<string> => {
    const args = `--bootstrap-server ${server} ${common} ${line}`.split(/ +/);
    const options = { toleratesWarnings: true, timeoutMs: TIMEOUT_MS };
    const printed = await kafkaTool(`org.apache.kafka.tools.${name}`, args, options);
    return printed
      .replace(/[ \t]+/g, ' ')
      .replace(/ $/gm, '')
      .trim();
  };
  const prints = async (line: string, expected: RegExp): Promise<void> => {
    const printed = await run(line);
    ok(expected.test(printed), `${name} ${line} printed no ${expected}:\n${printed}`);
  };
  return { run, prints };
}
