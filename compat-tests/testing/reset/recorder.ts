/** Runs the service `recorder`, which appends each value of the topic `t` to a file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningBroker, RunningCluster } from '../../../src';
import { temporaryDir } from '../../support/ottla';
import { type ConsumerOptions, Host, type Library } from '../services/host';

export const RDKAFKA = {
  'auto.commit.interval.ms': 50,
  // By default, a commit may come before the handler has run.
  'enable.auto.offset.store': false,
};
export const RDKAFKA_CLASSIC = { ...RDKAFKA, 'heartbeat.interval.ms': 100 };

type Target = RunningBroker | RunningCluster;

interface Recorder {
  /** Starts the consumer in the group `g`. Without `start`, it starts at the latest offset. */
  start(options: Partial<ConsumerOptions>): void;
  /** Returns the values so far, each followed by a line break. */
  read(): string;
  clear(): void;
}

/** Calls `use`, and then stops the service and the broker. An error gets the service's output. */
export async function withRecorder(
  startingTarget: Promise<Target>,
  library: Library,
  use: (target: Target, recorder: Recorder) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  const path = join(dir.path, 'seen');
  const [target, host] = await Promise.all([startingTarget, Host.start(library)]);
  const servers = target.bootstrapServers;
  const recorder: Recorder = {
    start: (options) =>
      void host.run('recorder', { ...options, servers, group: 'g', topics: ['t'], path }),
    read: () => readFileSync(path, 'utf8'),
    clear: () => writeFileSync(path, ''),
  };
  try {
    recorder.clear();
    await use(target, recorder);
  } catch (error) {
    throw host.wrapError(error);
  } finally {
    await host.kill();
    await target.stop();
    dir.end();
  }
}
