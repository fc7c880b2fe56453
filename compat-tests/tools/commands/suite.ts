/** ottla's admin commands, from the command line. The same steps run against ottla and Kafka. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { ConsumerGroupHeartbeat } from '../../../src/protocol/apis';
import { checkResult } from '../../../src/tools/admin/cluster-client';
import { fetchGroupOffsets } from '../../../src/tools/admin/group-offsets';
import { describeConsumerOrClassicGroup } from '../../../src/tools/admin/groups';
import { countGroupBacklogs } from '../../../src/tools/admin/unread-messages';
import { missingKafka, withNewKafka } from '../../support/apache-kafka';
import { COMMAND } from '../../support/ottla';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite, SharedBrokerSuite } from '../../support/suite';

const withOttla: SharedBrokerSuite = {
  name: 'commands',
  broker: 'shared',
  missing: async () => undefined,
  cases: [
    {
      name: 'the admin commands work with ottla',
      run: (ottla) => steps(ottla.bootstrapServers, /Last rebalance at .* Caused by ottla-cli/),
    },
  ],
};

const withKafka: OwnBrokersSuite = {
  name: 'commands',
  broker: 'own',
  missing: missingKafka,
  cases: [{ name: 'the admin commands work with Apache Kafka', isLong: true, run: stepsWithKafka }],
};

export const suites = [withOttla, withKafka];

function stepsWithKafka(): Promise<void> {
  const small = 'offsets.topic.num.partitions=1\ntransaction.state.log.num.partitions=1\n';
  return withNewKafka(small, (address) => steps(address, /Apache Kafka only logs it/));
}

async function steps(address: string, explanation: RegExp): Promise<void> {
  const env = { KAFKA_BOOTSTRAP_SERVERS: address, NODE_EXTRA_CA_CERTS: '' };
  const prints = async (line: string, expected: RegExp, input = ''): Promise<void> => {
    const [command = '', ...rest] = line.split(' ');
    const args = [COMMAND, command, '--timeout', '60', ...rest];
    assert.match((await runOrThrow(process.execPath, args, { env, input })).stdout, expected);
  };
  await prints('users set carol --password secret', /^Set the password of carol/);
  // The name looks like a number, which must not change it.
  await prints('topics create --set compression.type=zstd 1.0', /^Created topic 1\.0\./);
  await prints('topics alter 1.0 --partitions 2', /now has 2 partitions/);
  await prints('configs set topic 1.0 retention.ms=9000000', /^Changed retention\.ms/);
  await prints('produce 1.0 -p 1 --key-separator : -H trace=x', /1\.0 +1 +2 +0 +1/, 'a:1\nb:2\n');
  await prints(
    'consume 1.0 --from -1 --json',
    /^.*"key":"b","value":"2","headers":{"trace":"x"}}\n$/,
  );
  await prints(
    'topics describe 1.0',
    /^1 +1 +1 +1 +0 +2\n\nMessages: 2\n\n.*zstd\nretention\.ms=9000000$/m,
  );
  await prints('configs describe broker 1', /^node\.id +startup +1$/m);
  await prints('users', /^carol +SCRAM-SHA-512 +4096$/m);
  await prints('users delete carol', /^Deleted .* SCRAM-SHA-256 and SCRAM-SHA-512/);
  await prints('groups reset billing --topic 1.0 --to 1h --execute', /Committed/);
  await prints('groups describe billing', /^billing +classic +Empty +- +0 +2 +2$/m);
  await prints('groups', /^billing /m);
  await prints('groups delete billing', /^Deleted/);

  await joinConsumerGroup(address, 'modern', '1.0');
  await prints('groups describe modern', /^modern +consumer .*^ottla-cli .* 1\.0:0,1$/ms);
  await prints('groups explain modern', explanation);
  await prints('groups explain modren', /^There is no group modren, but there is modern/);

  await prints('produce automatic 007 -- -1.0', /^automatic +0 +2 /m);
  const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'pay', transactionTimeout: 600_000 });
  await producer.connect();
  await (await producer.transaction()).send({ topic: 'automatic', messages: [{ value: 'open' }] });
  await producer.disconnect();
  await prints('txns --open', /^pay +Ongoing/m);
  await prints('groups reset audit --topic automatic --to 1 --execute', /Committed/);
  await expectUnread(address, 'audit', { lag: 2, unread: 1 });
  await prints('txns abort pay', /^Aborted/);
  await prints('consume automatic', /^007\n-1\.0\n$/);
  await prints('topics describe automatic', /^Messages: 3$/m);
  await prints('groups describe audit', /^audit +classic +Empty +- +0 +3 +1$/m);
  await prints('groups describe audit', /^Kafka's lag is higher because/m);
  await prints('configs set topic 1.0 cleanup.policy=compact', /^Changed/);
  await prints('topics empty 1.0', /^Emptied topic 1\.0\./);
  await prints(
    'topics describe 1.0',
    /^Messages: 0\n\ncleanup\.policy=compact\n.*zstd\nretention\.ms=9000000$/m,
  );
  await prints('topics delete 1.0 automatic', /^Deleted topic automatic\.$/m);
}

/** The helpers' count of unread records must also work with any cluster. */
async function expectUnread(address: string, groupId: string, expected: object): Promise<void> {
  const client = createClusterClient({ bootstrapServer: address, timeout: '60' });
  try {
    const group = await describeConsumerOrClassicGroup(client, groupId);
    assert(group !== undefined);
    const offsets = [...(await fetchGroupOffsets(client, group)).values()];
    const { id: coordinator } = await client.findCoordinator('group', groupId);
    const reading = { description: group, coordinator, offsets, starts: [], readsAborted: false };
    const [progress] = await countGroupBacklogs(client, [reading]);
    assert.deepEqual({ lag: progress?.lag, unread: progress?.unread }, expected);
  } finally {
    client.close();
  }
}

/** Joins with the protocol of KIP-848. The member stays until its session ends. */
async function joinConsumerGroup(address: string, groupId: string, topic: string): Promise<void> {
  const client = createClusterClient({ bootstrapServer: address, timeout: '60' });
  const join = { subscribedTopicNames: [topic], topicPartitions: [], rebalanceTimeoutMs: 60_000 };
  try {
    for (let memberEpoch = 0; ; ) {
      const request = { ...join, groupId, memberId: 'member', memberEpoch };
      const response = await client.sendToCoordinator(
        'group',
        groupId,
        ConsumerGroupHeartbeat,
        request,
      );
      ({ memberEpoch } = checkResult(response, 'heartbeat'));
      if (response.assignment?.topicPartitions.length) return;
    }
  } finally {
    client.close();
  }
}
