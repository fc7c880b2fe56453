/**
 * Kafka's command line tools with a node that has TLS, users and ACLs (docs/guides/security.md).
 */
import { doesNotMatch, match, rejects } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kafkaTool } from '../../support/apache-kafka';
import { type OttlaProcess, startOttla } from '../../support/ottla';

const SETTINGS = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:admin',
  'sasl.enabled.mechanisms=SCRAM-SHA-512',
  'delegation.token.secret.key=only-for-tests',
];

export async function useAllTools(dir: string): Promise<void> {
  const settings = SETTINGS.flatMap((setting) => ['--set', setting]);
  const ottla = await startOttla(dir, ['--user', 'admin', '--tls', ...settings]);
  try {
    await manageRecords(ottla);
    await manageCluster(ottla);
    await manageUsers(ottla);
  } finally {
    await ottla.stop();
  }
}

/** Returns a function that runs a tool as this user. Spaces separate the words of `command`. */
const toolsOf =
  ({ dir, bootstrapServers }: OttlaProcess, user: string) =>
  (command: string, ...more: string[]): Promise<string> => {
    const [name, ...args] = command.split(' ');
    const className = `org.apache.kafka.tools.${name}`;
    const file = join(dir, `client-${user}.properties`);
    const connection = ['--bootstrap-server', bootstrapServers, '--command-config', file];
    return kafkaTool(className, [...connection, ...args, ...more], {
      input: 'a\nb\n',
      timeoutMs: 300_000,
    });
  };

/** Writes a JSON file about partition 0 of the topic. Returns its path. */
function partitionFile({ dir }: OttlaProcess, fields: object): string {
  const file = join(dir, 'partitions.json');
  const partitions = [{ topic: 'orders', partition: 0, ...fields }];
  writeFileSync(file, JSON.stringify({ version: 1, partitions }));
  return file;
}

async function manageRecords(ottla: OttlaProcess): Promise<void> {
  const admin = toolsOf(ottla, 'admin');
  match(await admin('TopicCommand --create --topic orders'), /Created topic orders/);
  await admin('ConsoleProducer --topic orders');
  match(await admin('GetOffsetShell --topic orders'), /orders:0:2/);
  match(
    await admin('TransactionsCommand describe-producers --topic orders --partition 0'),
    /^\d+\s+0\s/m,
  );
  await admin(
    'consumer.ConsoleConsumer --topic orders --group app --from-beginning --max-messages 2',
  );
  match(
    await admin('consumer.group.ConsumerGroupCommand --describe --group app'),
    /orders\s+0\s+2\s+2/,
  );
  match(
    await admin('DeleteRecordsCommand --offset-json-file', partitionFile(ottla, { offset: 1 })),
    /low_watermark: 1/,
  );
}

async function manageCluster(ottla: OttlaProcess): Promise<void> {
  const admin = toolsOf(ottla, 'admin');
  const plan = partitionFile(ottla, { replicas: [1] });
  match(
    await admin('reassign.ReassignPartitionsCommand --execute --reassignment-json-file', plan),
    /Successfully started/,
  );
  match(
    await admin('LeaderElectionCommand --election-type preferred --topic orders --partition 0'),
    /already elected/,
  );
  match(await admin('LogDirsCommand --describe'), /"partition":"orders-0"/);
  match(await admin('FeatureCommand describe'), /metadata\.version/);
  match(await admin('MetadataQuorumCommand describe --status'), /LeaderId:\s+1/);
  match(await admin('BrokerApiVersionsCommand'), /Fetch\(1\): 4 to 18/);
}

async function manageUsers(ottla: OttlaProcess): Promise<void> {
  const admin = toolsOf(ottla, 'admin');
  await admin('ConfigCommand --alter --user carol --add-config SCRAM-SHA-512=[password=secret]');
  await admin('ConfigCommand --alter --user carol --add-config producer_byte_rate=1000');
  match(
    await admin('ConfigCommand --describe --user carol'),
    /producer_byte_rate=1000.*SCRAM-SHA-512/s,
  );
  const carol = withScram(ottla, 'carol', 'username="carol" password="secret"');
  doesNotMatch(await carol('TopicCommand --list'), /orders/);
  const acl = '--allow-principal User:carol --operation Read --topic orders';
  await admin(`AclCommand --add ${acl}`);
  match(await admin('AclCommand --list'), /principal=User:carol, host=\*, operation=READ/);

  const created = await carol('DelegationTokenCommand --create --max-life-time-period -1');
  const [, id = '', hmac = ''] = /^(\S+)\s+(\S+)\s+User:carol/m.exec(created) ?? [];
  const job = withScram(ottla, 'job', `username="${id}" password="${hmac}" tokenauth="true"`);
  match(await job('TopicCommand --list'), /orders/);
  match(
    await carol('DelegationTokenCommand --describe --owner-principal User:carol'),
    new RegExp(id),
  );
  match(
    await carol('DelegationTokenCommand --renew --renew-time-period -1 --hmac', hmac),
    /Completed renew/,
  );
  await carol('DelegationTokenCommand --expire --expiry-time-period -1 --hmac', hmac);
  await rejects(job('TopicCommand --list'), /invalid credentials/);

  await admin(`AclCommand --remove --force ${acl}`);
  doesNotMatch(await carol('TopicCommand --list'), /orders/);
}

function withScram(ottla: OttlaProcess, name: string, login: string) {
  const lines = [
    readFileSync(join(ottla.dir, 'client-admin.properties'), 'utf8'),
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required ${login};`,
  ];
  writeFileSync(join(ottla.dir, `client-${name}.properties`), lines.join('\n'));
  return toolsOf(ottla, name);
}
