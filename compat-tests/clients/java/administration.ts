/** Kafka's tools for dynamic settings, log levels and log directories. */
import { match, ok } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kafkaTool } from '../../support/apache-kafka';
import { startOttla, temporaryDir } from '../../support/ottla';
import { type SharedBrokerCase, unique } from '../../support/suite';
import { until } from '../../support/until';
import { produce, tool, topics } from './tools';

export const administrationCases: readonly SharedBrokerCase[] = [
  {
    name: 'settings of one broker and of all brokers change while they run',
    run: async ({ bootstrapServers }) => {
      const config = (...args: string[]): Promise<string> =>
        tool('ConfigCommand', bootstrapServers, '--entity-type', 'brokers', ...args);
      const limit = 'listener.name.plaintext.max.connections';
      const one = ['--entity-name', '1'];
      await config(...one, '--alter', '--add-config', `${limit}=500`);
      match(await config(...one, '--describe'), new RegExp(`${limit}=500 sensitive=false`));
      await config(...one, '--alter', '--delete-config', limit);
      const all = ['--entity-default'];
      await config(...all, '--alter', '--add-config', 'log.retention.ms=70000000');
      match(await config(...all, '--describe'), /log\.retention\.ms=70000000/);
      await config(...all, '--alter', '--delete-config', 'log.retention.ms');
    },
  },
  {
    name: 'the log level of a broker logger changes',
    run: async ({ bootstrapServers }) => {
      const entity = ['--entity-type', 'broker-loggers', '--entity-name', '1'];
      const config = (...args: string[]): Promise<string> =>
        tool('ConfigCommand', bootstrapServers, ...entity, ...args);
      await config('--alter', '--add-config', 'kafka.server.KafkaApis=ERROR');
      match(await config('--describe'), /kafka\.server\.KafkaApis=ERROR/);
      await config('--alter', '--delete-config', 'kafka.server.KafkaApis');
      match(await config('--describe'), /kafka\.server\.KafkaApis=WARN/);
    },
  },
  {
    name: 'the endpoints of the brokers are listed',
    run: async ({ bootstrapServers }) => {
      const args = ['list-endpoints', '--bootstrap-server', bootstrapServers];
      const listed = await kafkaTool('org.apache.kafka.tools.ClusterTool', args);
      match(listed, /^1\s+localhost\s+\d+\s+null\s+unfenced\s+broker/m);
    },
  },
  { name: 'a replica moves to another log directory of its broker', run: moveReplica },
];

async function moveReplica(): Promise<void> {
  const dir = temporaryDir();
  const logDirs = ['one', 'two'].map((name) => join(dir.path, name));
  for (const path of logDirs) mkdirSync(path);
  const ottla = await startOttla(dir.path, ['--set', `log.dirs=${logDirs.join()}`]);
  try {
    const server = ottla.bootstrapServers;
    const topic = unique('moved');
    await topics(server, '--create', '--topic', topic);
    await produce(server, topic, ['a', 'b']);
    const describe = () => tool('LogDirsCommand', server, '--describe', '--topic-list', topic);
    const [one = '', two = ''] = logDirs;
    const isIn = async (path: string): Promise<boolean> =>
      new RegExp(`"partition":"${topic}-0"[^\\]]*\\],"error":null,"logDir":"${path}"`).test(
        await describe(),
      );
    const to = (await isIn(one)) ? two : one;
    const file = join(dir.path, 'moves.json');
    const partitions = [{ topic, partition: 0, replicas: [1], log_dirs: [to] }];
    writeFileSync(file, JSON.stringify({ version: 1, partitions }));
    const move = (step: string): Promise<string> =>
      tool('reassign.ReassignPartitionsCommand', server, '--reassignment-json-file', file, step);
    match(await move('--execute'), /Successfully started moving log directory/);
    await until(async () => /replica .* completed successfully/.test(await move('--verify')));
    ok(await isIn(to));
  } finally {
    await ottla.stop();
    dir.end();
  }
}
