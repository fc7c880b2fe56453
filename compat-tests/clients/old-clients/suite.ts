/** Clients that only know the requests and message formats of Kafka 0.9 and 0.10. */
import { deepStrictEqual, match } from 'node:assert';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CompressionCodecs, CompressionTypes, Kafka, logLevel, Partitioners } from 'kafkajs';
import { errorMessage } from '../../../src/base/system-error';
import { compress } from '../../../src/protocol/records/compression/compression';
import { cacheDir } from '../../support/cache';
import { type OttlaProcess, startOttla, temporaryDir } from '../../support/ottla';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';

const CLIENTS = { 'kafka-node': '5.0.0', 'no-kafka': '3.4.4' };
const home = cacheDir(`old-clients-${Object.values(CLIENTS).join('-')}`);

export const suite: OwnBrokersSuite = {
  name: 'old-clients',
  broker: 'own',
  missing: install,
  cases: Object.entries(CLIENTS).map(([client, version]) => ({
    name: `${client} ${version} produces, and consumes in a group what newer clients wrote`,
    run: async () => {
      const dir = temporaryDir();
      const ottla = await startOttla(dir.path);
      try {
        await useClient(client, ottla);
      } finally {
        await ottla.stop();
        dir.end();
      }
    },
  })),
};

async function useClient(client: string, { bootstrapServers, server }: OttlaProcess) {
  const old = async (action: string, count = 0) => {
    const args = [join(__dirname, 'clients.js'), client, bootstrapServers, action, 't', `${count}`];
    const env = { NODE_PATH: join(home, 'node_modules') };
    const { stdout } = await runOrThrow(process.execPath, args, { env, timeoutMs: 180_000 });
    return JSON.parse(/^result (.*)$/m.exec(stdout)?.[1] ?? '');
  };
  const first = [...(await old('produce')), ...(await produce(bootstrapServers, 'gzip'))];
  deepStrictEqual(await old('consume', first.length), first);
  // The group continues at its committed offset.
  const second = await produce(bootstrapServers, 'snappy');
  deepStrictEqual(await old('consume', second.length), second);
  await produce(bootstrapServers, 'zstd');
  deepStrictEqual(await old('consume', 1), { error: 'InvalidMessage' });
  match(server.output, /the records use zstd: update the client/);
}

/** Writes a record batch with headers. Returns the values. */
async function produce(address: string, type: 'gzip' | 'snappy' | 'zstd'): Promise<string[]> {
  const { GZIP, Snappy, ZSTD } = CompressionTypes;
  const compression = ({ gzip: GZIP, snappy: Snappy, zstd: ZSTD } as const)[type];
  // kafkajs itself only has gzip.
  if (type !== 'gzip') {
    CompressionCodecs[compression] = () => ({
      compress: ({ buffer }: { buffer: Buffer }) => compress(type, buffer),
    });
  }
  const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const values = [1, 2, 3].map((index) => `${type}-${index}`);
  await producer.connect();
  await producer.send({
    topic: 't',
    compression,
    messages: values.map((value) => ({ value, headers: { type } })),
  });
  await producer.disconnect();
  return values;
}

async function install(): Promise<string | undefined> {
  if (existsSync(join(home, 'complete'))) return undefined;
  mkdirSync(home, { recursive: true });
  writeFileSync(join(home, 'package.json'), JSON.stringify({ dependencies: CLIENTS }));
  try {
    const args = ['install', '--ignore-scripts', '--omit=optional', '--no-audit'];
    await runOrThrow('npm', args, { cwd: home, timeoutMs: 600_000 });
  } catch (error) {
    return `the clients could not be installed: ${errorMessage(error)}`;
  }
  writeFileSync(join(home, 'complete'), '');
  return undefined;
}
