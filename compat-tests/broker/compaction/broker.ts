/** Runs ottla or Apache Kafka with the same settings, and watches the cleaner in their files. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Channel, channelBuffers } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import { formatKafka, kafkaProperties, startKafka, waitForPort } from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { startOttla } from '../../support/ottla';
import type { Server } from '../../support/process';
import { until } from '../../support/until';

export type BrokerKind = 'ottla' | 'kafka';

const SETTINGS = [
  'log.cleaner.backoff.ms=50',
  'log.cleaner.threads=2',
  // Each thread has room for 50 keys.
  'log.cleaner.dedupe.buffer.size=2400000',
  'log.cleaner.io.buffer.load.factor=0.001',
  // The history writes transactions without a coordinator.
  'transaction.partition.verification.enable=false',
];
const TIMEOUT_MS = 180_000;

export class Broker {
  private constructor(
    readonly dir: string,
    readonly server: Server,
    readonly channel: Channel,
  ) {}

  /** Formats the directory if it does not exist. */
  static async start(kind: BrokerKind, dir: string): Promise<Broker> {
    const port = await freePort();
    const server = await (kind === 'kafka' ? runKafka : runOttla)(dir, port);
    const channel = await Channel.connect(
      { ...nodePlatform(), buffers: channelBuffers() },
      {
        host: '127.0.0.1',
        port,
        clientId: 'compaction',
        connectTimeoutMs: TIMEOUT_MS,
        requestTimeoutMs: TIMEOUT_MS,
      },
    );
    return new Broker(dir, server, channel);
  }

  files(topic: string): string[] {
    return readdirSync(join(this.dir, `${topic}-0`));
  }

  segmentOffsets(topic: string): number[] {
    const logs = this.files(topic).filter((name) => name.endsWith('.log'));
    return logs.map((name) => Number.parseInt(name, 10));
  }

  /** Whether the checkpoint says that everything before the active segment is compacted. */
  isCompacted(topic: string): boolean {
    const path = join(this.dir, 'cleaner-offset-checkpoint');
    const activeOffset = this.segmentOffsets(topic).at(-1);
    if (activeOffset === 0) return true;
    const line = `\n${topic} 0 ${activeOffset}\n`;
    return existsSync(path) && readFileSync(path, 'utf8').includes(line);
  }

  async until(what: string, isDone: () => boolean | Promise<boolean>, pauseMs = 20): Promise<void> {
    const describeTimeout = () => `timed out before ${what}:\n${this.server.output}`;
    await until(isDone, { timeoutMs: TIMEOUT_MS, intervalMs: pauseMs, describeTimeout });
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    this.channel.close();
    await this.server.stop(signal);
  }
}

async function runOttla(dir: string, port: number): Promise<Server> {
  const args = SETTINGS.flatMap((setting) => ['--set', setting]);
  return (await startOttla(dir, args, port)).server;
}

async function runKafka(dir: string, port: number): Promise<Server> {
  const isNew = !existsSync(dir);
  const node = { dir, port, controllerPort: await freePort(), hasStaticVoters: isNew };
  const file = `${dir}.properties`;
  writeFileSync(file, kafkaProperties(node) + SETTINGS.join('\n'));
  if (isNew) await formatKafka(file);
  const server = startKafka(file);
  await waitForPort(port, server);
  return server;
}
