/** A machine with a faulty disk, on which tests start and stop log managers. */
import type { Log } from '../../src/storage/log/log';
import { LogManager, type LogManagerOptions } from '../../src/storage/log-manager';
import type { LogSettings } from '../../src/storage/settings';
import { TestWorld } from '../support/world';
import { FaultyDisk } from './faulty-disk';
import { batchOf, DIRECTORY_ID, format, withDefaults } from './support';

export const OTHER_ID = 'aaaaaaaaaaaaaaaaaaaaaa';
export const ORDERS = { topic: 'orders', partition: 0 };

export class Host {
  readonly world = new TestWorld();
  readonly disk = new FaultyDisk();
  readonly machine = this.world.machine('host', this.disk);
  settings: LogSettings = withDefaults({ segmentBytes: 1000, retentionMs: -1 });
  readonly offline: string[] = [];

  async format(...dirs: string[]): Promise<this> {
    const ids = [DIRECTORY_ID, OTHER_ID];
    for (const [at, dir] of dirs.entries()) {
      await format(this.disk, dir, ids[at] as string);
    }
    return this;
  }

  logs(dirs: readonly string[], options: Partial<LogManagerOptions> = {}): LogManager {
    const logs = new LogManager(this.machine, {
      dirs,
      settingsOf: () => this.settings,
      retentionCheckIntervalMs: 300_000,
      recoveryPointCheckpointIntervalMs: 60_000,
      startOffsetCheckpointIntervalMs: 60_000,
      highWatermarkCheckpointIntervalMs: 5_000,
      producerIdExpirationMs: 86_400_000,
      producerIdExpirationCheckIntervalMs: 600_000,
      ...options,
    });
    logs.onDirOffline(({ path }) => this.offline.push(path));
    return logs;
  }

  open(...dirs: string[]): Promise<LogManager> {
    return this.openWith(dirs, {});
  }

  async openWith(
    dirs: readonly string[],
    options: Partial<LogManagerOptions>,
  ): Promise<LogManager> {
    const logs = this.logs(dirs, options);
    logs.lock();
    await this.world.outcome(logs.open());
    return logs;
  }

  async close(logs: LogManager, brokerEpoch = 1): Promise<void> {
    await this.world.outcome(logs.close(brokerEpoch));
  }

  text(path: string): string {
    return this.disk.readFile(path).toString();
  }
}

export function fill(log: Log, count: number): void {
  for (let at = 0; at < count; at++) log.appendAsLeader(batchOf(1, 4e12), 0, 'client');
}
