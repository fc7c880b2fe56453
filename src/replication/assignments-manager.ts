/**
 * Reports to the controller which log directory each replica of this broker is in (KIP-858). This
 * is needed on brokers with several log directories, until the metadata image contains the right
 * directory.
 */
import { groupBy } from '../base/group-by';
import type { Uuid } from '../base/ids';
import { errorMessage } from '../base/system-error';
import { supports } from '../metadata/features';
import { crashOnBug } from '../platform/process/crash';
import type { RequestDraft, ResponseOf } from '../protocol/api';
import { AssignReplicasToDirs } from '../protocol/apis/assign-replicas-to-dirs';
import { Errors, errorName } from '../protocol/errors';
import { ControllerRequests, type ControllerSenderOptions } from './controller-requests';

interface Assignment {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly directoryId: Uuid;
}

/** Same limit and backoff as in Kafka. */
const MAX_PER_REQUEST = 2250;
const MIN_RETRY_MS = 100;
const MAX_RETRY_MS = 10_000;

export class AssignmentsManager {
  readonly #options: ControllerSenderOptions;
  readonly #pending = new Map<string, Assignment>();
  readonly #requests: ControllerRequests;
  #failures = 0;
  #isSupported = true;

  constructor(options: ControllerSenderOptions) {
    this.#options = options;
    this.#requests = new ControllerRequests({
      clock: options.clock,
      send: () => this.#send(),
      failed: (error) => this.#failed(error),
    });
  }

  /** Below 3.7-IV2, the controller rejects assignments. They then wait for an upgrade. */
  setMetadataVersion(level: number): void {
    const wasSupported = this.#isSupported;
    this.#isSupported = supports.directories(level);
    if (this.#isSupported && !wasSupported) this.#requests.schedule();
  }

  /** The replica is in that directory, but the metadata image names another one. */
  assign(topicId: Uuid, partition: number, directoryId: Uuid): void {
    this.#pending.set(keyOf(topicId, partition), { topicId, partition, directoryId });
    this.#requests.schedule();
  }

  /** The metadata image is right, or the replica is gone. */
  cancel(topicId: Uuid, partition: number): void {
    if (this.#pending.size > 0) this.#pending.delete(keyOf(topicId, partition));
  }

  stop(): void {
    this.#requests.stop();
    this.#pending.clear();
  }

  async #send(): Promise<boolean> {
    if (!this.#isSupported) return false;
    const assignments = [...this.#pending.values()].slice(0, MAX_PER_REQUEST);
    if (assignments.length === 0) return false;
    const { controller, nodeId, brokerEpoch } = this.#options;
    if (brokerEpoch() < 0) {
      this.#retry();
      return false;
    }
    const response = await controller.sendAsNode(AssignReplicasToDirs, {
      brokerId: nodeId,
      brokerEpoch: brokerEpoch(),
      directories: byDirectory(assignments),
    });
    if (response.errorCode === Errors.NONE) this.#complete(assignments, response);
    else this.#failed(errorName(response.errorCode));
    return this.#pending.size > 0;
  }

  #complete(
    assignments: readonly Assignment[],
    { directories }: ResponseOf<typeof AssignReplicasToDirs>,
  ): void {
    const results = new Map<string, number>();
    for (const { topics } of directories) {
      for (const { topicId, partitions } of topics) {
        for (const { partitionIndex, errorCode } of partitions) {
          results.set(keyOf(topicId, partitionIndex), errorCode);
        }
      }
    }
    let failure: number | undefined;
    for (const assignment of assignments) {
      const key = keyOf(assignment.topicId, assignment.partition);
      const errorCode = results.get(key) ?? Errors.UNKNOWN_SERVER_ERROR;
      if (errorCode !== Errors.NONE) failure = errorCode;
      else if (this.#pending.get(key) === assignment) this.#pending.delete(key);
    }
    if (failure === undefined) this.#failures = 0;
    else this.#failed(errorName(failure));
  }

  #failed(reason: unknown): void {
    if (this.#requests.isStopped) return;
    crashOnBug(this.#options.clock, reason);
    const error = errorMessage(reason);
    const event = 'reporting the log directories of replicas failed, retrying';
    const fields = { error, replicas: this.#pending.size };
    this.#options.logger.recurring('warn', event, fields, error);
    this.#retry();
  }

  #retry(): void {
    const delayMs = Math.min(MIN_RETRY_MS * 2 ** this.#failures, MAX_RETRY_MS);
    this.#failures += 1;
    this.#requests.retryAfter(delayMs);
  }
}

const keyOf = (topicId: Uuid, partition: number): string => `${topicId}:${partition}`;

function byDirectory(
  assignments: readonly Assignment[],
): RequestDraft<typeof AssignReplicasToDirs>['directories'] {
  return [...groupBy(assignments, ({ directoryId }) => directoryId)].map(([id, inDirectory]) => ({
    id,
    topics: [...groupBy(inDirectory, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition })),
    })),
  }));
}
