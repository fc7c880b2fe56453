/** `reset`, `snapshot`, `restore` and `advanceTime`: checks their arguments and keeps snapshots. */
import type { KafkaNode } from '../../broker/node';
import { keepProcessAlive } from '../../platform/keep-alive';
import type { Platform } from '../../platform/platform';
import { checkFields, rule } from '../helpers/arguments';
import { advanceTime, parseDuration } from './advance-time';
import { type BrokerTime, REAL_TIME } from './broker-time';
import type { LiveClients } from './live-clients';
import { RunningNodes } from './running-nodes';
import type { SavedMetadata } from './saved-metadata';
import { restore, type SavedState, type StateParts, save } from './snapshots';
import type { AdvanceTimeOptions, Snapshot, StateHelpers } from './types';

const MAX_SNAPSHOTS = 100;
const MAX_SNAPSHOT_BYTES = 2 ** 30;

export interface ClusterStateOptions {
  readonly platform: Platform;
  readonly time: BrokerTime;
  readonly clients: LiveClients;
  /** The metadata after the start. */
  readonly initial: SavedMetadata;
  /** The nodes that are neither stopped nor paused. */
  readonly running: () => readonly KafkaNode[];
  /** Makes all nodes run and reach each other. */
  readonly repair: () => Promise<void>;
  /** Removes injected faults and forgets the requests so far. */
  readonly resetTraffic: () => void;
}

export class ClusterState implements StateHelpers {
  readonly #parts: StateParts;
  /** Least recently used first. */
  readonly #snapshots = new Map<string, SavedState>();
  #previous: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: ClusterStateOptions) {
    const { running, platform, time, clients } = options;
    this.#parts = { nodes: new RunningNodes(running, platform.clock), time, clients };
  }

  reset(): Promise<void> {
    const { initial } = this.options;
    return this.#restore({ ...initial, logs: new Map(), sizeInBytes: 0, time: REAL_TIME });
  }

  async snapshot(): Promise<Snapshot> {
    const id = this.options.platform.random.bytes(8).toString('hex');
    this.#keep(id, await this.#inOrder(() => save(this.#parts, MAX_SNAPSHOT_BYTES)));
    return { id };
  }

  async restore(snapshot: Snapshot): Promise<void> {
    const saved = this.#snapshots.get(snapshot?.id);
    if (saved === undefined) {
      throw new TypeError(
        'This broker has no such snapshot: pass the result of `await snapshot()`. Only the last ' +
          `${MAX_SNAPSHOTS} snapshots are kept, with at most 1 GiB together.`,
      );
    }
    this.#keep(snapshot.id, saved);
    await this.#restore(saved);
  }

  async advanceTime(duration: number | string, options: AdvanceTimeOptions = {}): Promise<void> {
    const durationMs = parseDuration(duration);
    checkFields('advanceTime', 'options', options, {
      sessions: rule('true or false', (value) => typeof value === 'boolean'),
    });
    await this.#inOrder(() => advanceTime(this.#parts, durationMs, options.sessions === true));
  }

  #restore(saved: SavedState): Promise<void> {
    return this.#inOrder(async () => {
      await this.options.repair();
      await restore(this.#parts, saved, this.options.resetTraffic);
    });
  }

  #keep(id: string, saved: SavedState): void {
    const snapshots = this.#snapshots;
    snapshots.delete(id);
    snapshots.set(id, saved);
    let bytes = [...snapshots.values()].reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0);
    for (const [oldest, { sizeInBytes }] of snapshots) {
      if (snapshots.size <= MAX_SNAPSHOTS && bytes <= MAX_SNAPSHOT_BYTES) return;
      snapshots.delete(oldest);
      bytes -= sizeInBytes;
    }
  }

  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = keepProcessAlive(() => this.#previous.then(work, work));
    this.#previous = result;
    return result;
  }
}
