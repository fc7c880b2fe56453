/** Decides which Produce requests of a phase are held or fail. `CheckPhase` carries that out. */
import { invariant } from '../../../base/invariant';
import { Errors } from '../../../protocol/errors';
import type { ClientTraits } from './clients';
import { FailingWrite, type FailureScope, readAttempt } from './failing-write';
import { countRecords, type ProducedBatch } from './writes';

/** Holds the requests with certain records. A phase numbers a topic's records from 1. */
interface HoldFault {
  readonly type: 'hold';
  readonly topic: string;
  readonly recordNumbers: readonly number[];
}

/** Fails the request with a certain record, and then its retries or all later requests. */
interface ErrorFault {
  readonly type: 'fail';
  readonly topic: string;
  readonly recordNumber: number;
  readonly scope: FailureScope;
}

/** What happens to the first dead letter. A service must also await it, and handle its error. */
export type DeadLetterFault = 'hold' | 'fail';

interface TopicError {
  readonly topic: string;
  readonly errorCode: number;
}

/** What to do with one Produce request. */
export interface FaultDecision {
  readonly error: TopicError | undefined;
  readonly isHeld: boolean;
}

/** The faults of one phase: at most one for an output topic, and one for the dead letters. */
export class WriteFaults {
  #deadLetterFault: DeadLetterFault | undefined;
  #outputFault: HoldFault | ErrorFault | undefined;
  /** The number of records that the service has sent to the topic of the output fault. */
  #sentRecordCount = 0;
  /** By topic. An entry stays after its fault has ended. */
  readonly #failingWrites = new Map<string, FailingWrite>();

  constructor(
    private readonly deadLetterTopics: readonly string[],
    private readonly clientTraits: ClientTraits,
  ) {}

  get isHoldingOutput(): boolean {
    return this.#outputFault?.type === 'hold';
  }

  /** The longest time between the last two attempts of a failing write, or 0 if there is none. */
  get backoffMs(): number {
    return Math.max(0, ...Array.from(this.#failingWrites.values(), ({ backoffMs }) => backoffMs));
  }

  hasFailedWrite(topic: string): boolean {
    return this.#failingWrites.has(topic);
  }

  /** Counts the distinct records that have failed, except in an outage. */
  countFailedRecords(topic: string): number {
    return this.#failingWrites.get(topic)?.failedRecordCount ?? 0;
  }

  startOutputFault(fault: HoldFault | ErrorFault): void {
    invariant(this.#outputFault === undefined, 'a phase injects a fault into at most one output');
    this.#outputFault = fault;
  }

  startDeadLetterFault(fault: DeadLetterFault): void {
    this.#deadLetterFault = fault;
  }

  /** Lets writes to the output succeed again. A hold stays, because it ends by itself. */
  stopFailingOutput(): void {
    if (this.#outputFault?.type === 'fail') this.#outputFault = undefined;
  }

  /** Lets the retries of single failed writes succeed. An outage continues. */
  acceptRetries(): void {
    for (const failingWrite of this.#failingWrites.values()) failingWrite.acceptRetries();
  }

  stop(): void {
    this.#outputFault = undefined;
    this.#deadLetterFault = undefined;
  }

  /** Counts the records of an arriving request, and decides whether it is held or fails. */
  onProduce(batches: readonly ProducedBatch[], nowMs: number): FaultDecision {
    const fault = this.#outputFault;
    const writes = batches.map(({ write }) => write);
    const earlierRecordCount = this.#sentRecordCount;
    this.#sentRecordCount += countRecords(writes.filter(({ topic }) => topic === fault?.topic));
    // This needs the new count, because a failure starts with the request that has its record.
    const error = this.#recordAttempts(batches, nowMs);

    const holdsDeadLetter =
      error === undefined &&
      this.#deadLetterFault === 'hold' &&
      writes.some(({ topic }) => this.deadLetterTopics.includes(topic));
    if (holdsDeadLetter) this.#deadLetterFault = undefined;

    const isInRequest = (recordNumber: number) =>
      earlierRecordCount < recordNumber && recordNumber <= this.#sentRecordCount;
    const holdsRecord = fault?.type === 'hold' && fault.recordNumbers.some(isInRequest);
    return { error, isHeld: holdsDeadLetter || holdsRecord };
  }

  /** Passes each batch to the failure of its topic, until one gets an error, and returns that. */
  #recordAttempts(batches: readonly ProducedBatch[], nowMs: number): TopicError | undefined {
    for (const { write, records } of batches) {
      const { topic, partition } = write;
      const scope = this.#findFailureScope(topic);
      if (scope === undefined) continue;

      const failingWrite =
        this.#failingWrites.get(topic) ?? new FailingWrite(this.clientTraits, scope);
      this.#failingWrites.set(topic, failingWrite);
      const errorCode = failingWrite.onAttempt(readAttempt(partition, records), nowMs);
      if (errorCode !== Errors.NONE) return { topic, errorCode };
    }
    return undefined;
  }

  /** Returns undefined unless a failure of the topic is due. */
  #findFailureScope(topic: string): FailureScope | undefined {
    const fault = this.#outputFault;
    const failsOutput = fault?.type === 'fail' && fault.topic === topic;
    if (failsOutput && this.#sentRecordCount >= fault.recordNumber) return fault.scope;

    const failsDeadLetter =
      this.#deadLetterFault === 'fail' && this.deadLetterTopics.includes(topic);
    return failsDeadLetter ? 'one write' : undefined;
  }
}
