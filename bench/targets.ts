/** The measured brokers. Each runs in its own process with an empty directory. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import {
  formatKafka,
  kafkaProperties,
  missingKafka,
  startKafka,
  waitForPort,
} from '../compat-tests/support/apache-kafka';
import { freePort } from '../compat-tests/support/free-port';
import { startOttla, temporaryDir } from '../compat-tests/support/ottla';

export interface Target {
  readonly name: string;
  readonly port: number;
  /** A second listener, which uses TLS. `ca` is the certificate to trust. */
  readonly tlsListener?: { readonly port: number; readonly ca: string };
  /** Set for the rows whose load uses that listener. */
  readonly tls?: Target['tlsListener'];
  /** The directory with the partitions of each node. */
  readonly logDirs: readonly string[];
  /** The process id of each node. */
  readonly pids: readonly number[];
  readonly admin: Admin;
  stop(): Promise<void>;
}

export interface TargetKind {
  readonly name: string;
  /** Returns why this broker cannot be measured here, or undefined. */
  missing(): Promise<string | undefined>;
  /**
   * Prepares the start, for example by formatting the directory. The returned function starts the
   * broker.
   */
  prepare(): Promise<() => Promise<Target>>;
}

/** The heap and the other options that Kafka's own start script gives to the JVM. */
export const KAFKA_JVM_OPTIONS = [
  ...['-Xmx1g', '-Xms1g', '-XX:+UseG1GC', '-XX:MaxGCPauseMillis=20'],
  ...['-XX:InitiatingHeapOccupancyPercent=35', '-XX:+ExplicitGCInvokesConcurrent'],
  '-XX:MaxInlineLevel=15',
];

export const COMMON_SETTINGS = [
  // ottla lets the system size its socket buffers. Kafka's default of 100 KiB would slow down its
  // large requests and its replication, so it gets the same.
  'socket.send.buffer.bytes=-1',
  'socket.receive.buffer.bytes=-1',
  'replica.socket.receive.buffer.bytes=-1',
  // By default, the files of a deleted topic stay for a minute. The system would write them to the
  // disk during the turn of the other broker.
  'log.segment.delete.delay.ms=100',
  'log.initial.task.delay.ms=0',
];

export const OTTLA: TargetKind = {
  name: 'ottla',
  missing: async () => undefined,
  prepare: async () => {
    const dir = temporaryDir();
    return async () => {
      const node = await startOttla(dir.path);
      const port = Number(node.bootstrapServers.split(':')[1]);
      return target('ottla', port, [node.server.pid], [dir.path], async () => {
        await node.stop();
        dir.end();
      });
    };
  },
};

/** Apache Kafka 4.4 with its default settings, except for `COMMON_SETTINGS`. */
export const KAFKA: TargetKind = {
  name: 'kafka',
  missing: missingKafka,
  prepare: async () => {
    const dir = temporaryDir();
    const [port, controllerPort] = [await freePort(), await freePort()];
    const file = join(dir.path, 'server.properties');
    const logs = join(dir.path, 'logs');
    const node = { dir: logs, port, controllerPort, hasStaticVoters: true };
    writeFileSync(file, kafkaProperties(node) + COMMON_SETTINGS.join('\n'));
    await formatKafka(file);
    return async () => {
      const server = startKafka(file, KAFKA_JVM_OPTIONS);
      // The time until here is Kafka's startup time, so this polls every 5 ms.
      await waitForPort(port, server, 5);
      return target('kafka', port, [server.pid], [logs], async () => {
        await server.stop();
        dir.end();
      });
    };
  },
};

/** `pids` contains the process id of each node. */
export async function target(
  name: string,
  port: number,
  pids: readonly number[],
  logDirs: readonly string[],
  stop: () => Promise<void>,
): Promise<Target> {
  const kafka = new Kafka({
    brokers: [`localhost:${port}`],
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, factor: 0, retries: 1000 },
  });
  const admin = kafka.admin();
  return {
    name,
    port,
    pids,
    logDirs,
    admin,
    stop: async () => {
      await admin.disconnect();
      await stop();
    },
  };
}
