/** Starts Apache Kafka with log directories of ottla, and checks the lock between the two. */
import { deepStrictEqual, match, ok, rejects } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kafkaProperties, startKafka, waitForPort } from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { startOttla, temporaryDir } from '../../support/ottla';
import type { SharedBrokerCase } from '../../support/suite';
import { consume, dumpDir, groups, produce, tool } from './tools';

const RECORDS = Array.from({ length: 200 }, (_, at) => `record ${at}`);

/** Runs `body` with a directory that contains records and committed offsets, written by ottla. */
async function withWrittenDir(
  signal: NodeJS.Signals,
  body: (dir: string) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  try {
    const small = ['--set', 'log.segment.bytes=1048576', '--set', 'log.index.interval.bytes=100'];
    const ottla = await startOttla(dir.path, small);
    await produce(ottla.bootstrapServers, 'written', RECORDS, 'batch.size=200', 'linger.ms=0');
    await consume(ottla.bootstrapServers, 'written', 120, 'readers', 'max.poll.records=120');
    await ottla.stop(signal);
    await body(dir.path);
  } finally {
    dir.end();
  }
}

/** Starts Apache Kafka with a directory that contains the topic, and runs `body` against it. */
export async function withKafka(
  dir: string,
  body: (bootstrap: string) => Promise<void>,
  { topic = 'written', port: wanted }: { topic?: string; port?: number } = {},
): Promise<void> {
  const [port, controllerPort] = [wanted ?? (await freePort()), await freePort()];
  const file = join(dir, '..', `kafka-${port}.properties`);
  writeFileSync(file, kafkaProperties({ dir, port, controllerPort, hasStaticVoters: false }));
  const kafka = startKafka(file);
  try {
    await waitForPort(port, kafka);
    // Kafka's port is open before it leads the partition. Clients would print warnings if they
    // used it too early.
    await tool('GetOffsetShell', `localhost:${port}`, '--topic', topic);
    await body(`localhost:${port}`);
  } finally {
    await kafka.stop();
  }
}

export const dirCases: readonly SharedBrokerCase[] = [
  {
    name: 'DumpLogSegments reads every file of a directory that was stopped cleanly',
    run: () =>
      withWrittenDir('SIGTERM', async (dir) => {
        ok((await dumpDir(dir)) > 50);
      }),
  },
  {
    name: 'DumpLogSegments reads every log of a directory whose node was killed and started again',
    run: () =>
      withWrittenDir('SIGKILL', async (dir) => {
        await (await startOttla(dir)).stop();
        ok((await dumpDir(dir)) > 50);
      }),
  },
  {
    name: 'Apache Kafka serves every record and committed offset of a log directory that ottla wrote',
    run: () =>
      withWrittenDir('SIGTERM', (dir) =>
        withKafka(dir, async (bootstrap) => {
          deepStrictEqual(await consume(bootstrap, 'written', 200, 'newcomers'), RECORDS);
          deepStrictEqual(await consume(bootstrap, 'written', 80, 'readers'), RECORDS.slice(120));
          match(await groups(bootstrap, '--list'), /newcomers/);
        }),
      ),
  },
  {
    name: 'ottla continues in a log directory that Apache Kafka has used',
    isLong: true,
    run: () =>
      withWrittenDir('SIGTERM', async (dir) => {
        await withKafka(dir, (bootstrap) => produce(bootstrap, 'written', ['by Apache Kafka']));
        const ottla = await startOttla(dir);
        const got = await consume(ottla.bootstrapServers, 'written', 201, 'later');
        await ottla.stop();
        deepStrictEqual(got, [...RECORDS, 'by Apache Kafka']);
      }),
  },
  {
    name: 'neither broker starts on a directory that the other one holds',
    isLong: true,
    run: () =>
      withWrittenDir('SIGTERM', async (dir) => {
        const ottla = await startOttla(dir);
        await rejects(
          withKafka(dir, async () => undefined),
          /Failed to acquire lock/,
        );
        await ottla.stop();
        await withKafka(dir, async (bootstrap) => {
          await consume(bootstrap, 'written', 1, 'holder');
          await rejects(startOttla(dir), /is in use by another/);
        });
      }),
  },
];
