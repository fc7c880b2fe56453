/** A machine whose process can crash, or which can lose power, at any disk operation. */
import { silentLogger } from '../../../src/platform/logging/logger';
import type { Platform } from '../../../src/platform/platform';
import type { Settings } from '../../../src/settings/settings';
import { LogManager } from '../../../src/storage/log-manager';
import type { LogSettings } from '../../../src/storage/settings';
import { Machine } from '../../simulation/engine/machine';
import type { RandomStream } from '../../simulation/engine/random-stream';
import { SimulatedNetworks } from '../../simulation/engine/simulated-network';
import { Simulation } from '../../simulation/engine/simulation';
import { DIR, DIRECTORY_ID, format } from '../support';

export class CrashingHost {
  readonly simulation: Simulation;
  readonly machine: Machine;
  readonly rng: RandomStream;
  runs = 0;

  constructor(seed: number) {
    this.simulation = new Simulation(seed);
    const ownerFailed = (): void => undefined;
    const networks = new SimulatedNetworks(this.simulation, {
      minDelayUs: 1,
      maxDelayUs: 1,
      ownerFailed,
    });
    this.machine = new Machine(this.simulation, networks, 'host', 1);
    this.rng = this.simulation.stream('workload');
  }

  /** Starts a process and runs `live` until it ends or the process crashes. */
  async run(live: (platform: Platform, hasCrashed: () => boolean) => Promise<void>): Promise<void> {
    const { proc, platform } = this.machine.boot(silentLogger);
    this.runs++;
    let outcome: { readonly error?: unknown } | undefined;
    live(platform, () => proc.isOver).then(
      () => {
        outcome = {};
      },
      (error: unknown) => {
        outcome = { error };
      },
    );
    const limitMs = this.simulation.nowMs + 3_600_000;
    await this.simulation.run(limitMs, () => outcome !== undefined || proc.isOver);
    await this.simulation.settle();
    if (!proc.isOver && outcome?.error !== undefined) throw outcome.error;
    if (!proc.isOver) this.machine.crash('process-crash');
  }
}

/** Formats the log directory, in a process of its own. */
export async function prepare(host: CrashingHost): Promise<void> {
  await host.run(async ({ disk }) => {
    await format(disk, DIR, DIRECTORY_ID);
    await disk.syncDir('/');
    await disk.syncDir(DIR);
  });
}

export async function openLogs(
  platform: Platform,
  settingsOf: (topic: string) => LogSettings,
  cleanerSettings?: Settings,
): Promise<LogManager> {
  const logs = new LogManager(platform, {
    dirs: [DIR],
    settingsOf,
    cleaner: cleanerSettings && { offload: platform.offload, settings: cleanerSettings },
    retentionCheckIntervalMs: 300_000,
    recoveryPointCheckpointIntervalMs: 60,
    startOffsetCheckpointIntervalMs: 60,
    highWatermarkCheckpointIntervalMs: 50,
    producerIdExpirationMs: 86_400_000,
    producerIdExpirationCheckIntervalMs: 600_000,
  });
  logs.lock();
  await logs.open();
  // As a broker does before it writes records: a new directory gets its checkpoints only now.
  logs.clearMissingLogs();
  for (const dir of logs.dirs) await dir.checkpointsCleaned();
  return logs;
}
