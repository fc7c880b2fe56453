/**
 * All logs of a broker, by partition. A partition can have several logs: a topic was deleted and
 * created again while one of the log directories was missing, and then the directory came back with
 * the old log. Or the power failed at the end of a move between directories. Only the metadata
 * image tells which of them is the replica.
 */
import type { TopicPartition, Uuid } from '../base/ids';
import type { Log } from './log/log';
import type { LogDir } from './log-dir/log-dir';
import { checkpointKey } from './log-dir/offset-checkpoints';

export class LogTable {
  /** One log for each partition. If there are several, one whose directory is online. */
  readonly #logs = new Map<string, Log>();
  /** The other logs of the same partitions. */
  readonly #others = new Set<Log>();
  readonly #byTopic = new Map<string, Set<Log>>();
  readonly #countsByDir = new Map<LogDir, number>();
  /** How many logs have each path, in lower case. */
  readonly #countsByPath = new Map<string, number>();

  get count(): number {
    return this.#logs.size + this.#others.size;
  }

  get(partition: TopicPartition): Log | undefined {
    return this.#logs.get(checkpointKey(partition));
  }

  ofTopic(topic: string): Iterable<Log> {
    return this.#byTopic.get(topic) ?? [];
  }

  countIn(dir: LogDir): number {
    return this.#countsByDir.get(dir) ?? 0;
  }

  /** Whether a log has this path, or one that differs only in case. */
  hasPathLike(path: string): boolean {
    return this.#countsByPath.has(path.toLowerCase());
  }

  /** All logs, including those in directories that are offline. */
  *values(): Generator<Log> {
    yield* this.#logs.values();
    yield* this.#others;
  }

  logsOf(partition: TopicPartition, topicId: Uuid | undefined): Log[] {
    const key = checkpointKey(partition);
    const all = [this.#logs.get(key) ?? [], this.#othersOf(key)].flat();
    return all.filter((log) => log.topicId === topicId);
  }

  add(log: Log): void {
    this.#addToPartition(log);
    this.#byTopic.set(log.topic, (this.#byTopic.get(log.topic) ?? new Set<Log>()).add(log));
    this.#countsByDir.set(log.dir, this.countIn(log.dir) + 1);
    this.#countPath(log, 1);
  }

  #countPath({ path }: Log, change: number): void {
    const key = path.toLowerCase();
    const count = (this.#countsByPath.get(key) ?? 0) + change;
    if (count === 0) this.#countsByPath.delete(key);
    else this.#countsByPath.set(key, count);
  }

  #addToPartition(log: Log): void {
    const key = checkpointKey(log);
    const current = this.#logs.get(key);
    if (current === undefined) {
      this.#logs.set(key, log);
      return;
    }
    this.#others.add(log);
    this.#preferOnline(current);
  }

  /** If the partition has another log, `get` returns that one afterwards. */
  remove(log: Log): void {
    const ofTopic = this.#byTopic.get(log.topic);
    if (ofTopic?.delete(log) !== true) return;
    if (ofTopic.size === 0) this.#byTopic.delete(log.topic);
    this.#countsByDir.set(log.dir, this.countIn(log.dir) - 1);
    this.#countPath(log, -1);
    if (this.#others.delete(log)) return;
    const key = checkpointKey(log);
    this.#logs.delete(key);
    const others = this.#othersOf(key);
    const next = others.find(({ failure }) => failure === undefined) ?? others[0];
    if (next === undefined) return;
    this.#others.delete(next);
    this.#logs.set(key, next);
  }

  /** Call it when a directory has gone offline, so that `get` prefers logs in other directories. */
  dirFailed(): void {
    for (const other of [...this.#others]) {
      const current = this.#logs.get(checkpointKey(other));
      if (current !== undefined) this.#preferOnline(current);
    }
  }

  #preferOnline(current: Log): void {
    if (current.failure === undefined) return;
    const key = checkpointKey(current);
    const online = this.#othersOf(key).find(({ failure }) => failure === undefined);
    if (online === undefined) return;
    this.#others.delete(online);
    this.#others.add(current);
    this.#logs.set(key, online);
  }

  #othersOf(key: string): Log[] {
    return [...this.#others].filter((other) => checkpointKey(other) === key);
  }
}
