/**
 * An output topic as the sink of a check. The broker sees each write and can hold or fail it, but
 * does not know which input it belongs to. So this sink compares totals.
 */
import { invariant } from '../../../base/invariant';
import { formatPositions } from '../group-requests';
import type { Baseline } from './baseline';
import type { CheckPhase, Commit } from './check-phase';
import type { CheckedSink, Explanation, Failure, FailurePlan } from './sink';
import type { Defect } from './suggested-fixes';
import { countSuccessfulRecords, isUnfinished } from './writes';

/** Each failure takes a phase, so only this many writes of an input fail, and then its last one. */
const MAX_FAILED_WRITES = 5;
/** A phase numbers the records that the service sends to the topic. */
const FIRST_RECORD_NUMBER = 1;

const OUTBOX_NOTE =
  'If the service saves its output in an outbox table, count the rows with the option sink, and ' +
  'leave the topic out of outputs.';

/** Counts effects in the writes that the phase has recorded, without reading the topic. */
export class TopicSink implements CheckedSink {
  readonly kind = 'topic';
  readonly repeatDefect = 'notAtomic';

  constructor(
    readonly name: string,
    private readonly baseline: Baseline,
  ) {}

  get effectsPerInput(): number {
    return this.baseline.getEffectsPerInput(this.name);
  }

  async countEffects({ writes }: CheckPhase): Promise<number> {
    return countSuccessfulRecords(writes, this.name);
  }

  async countRepeats({ writes, inputs }: CheckPhase): Promise<number> {
    const expectedCount = inputs.length * this.effectsPerInput;
    return Math.max(0, countSuccessfulRecords(writes, this.name) - expectedCount);
  }

  async countEffectsBefore({ writes }: Commit): Promise<number> {
    return countSuccessfulRecords(writes, this.name);
  }

  /** Holds the first and the last write of the next input. */
  async block(phase: CheckPhase): Promise<void> {
    invariant(phase.inputs.length === 0, 'a block starts before the first input of its phase');
    const recordNumbers = [FIRST_RECORD_NUMBER, this.#lastRecordNumber];
    phase.faults.startOutputFault({ type: 'hold', topic: this.name, recordNumbers });
  }

  /** Fails each write separately, because each can be a call site with its own error handling. */
  planFailures(): FailurePlan {
    const topic = this.name;
    const writeStarts = this.#findWriteStarts();
    const recordNumbers = new Set([
      ...writeStarts.slice(0, MAX_FAILED_WRITES),
      this.#lastRecordNumber,
    ]);

    const failures = [
      this.#createFailure('first write', `a write to ${topic}`, FIRST_RECORD_NUMBER),
    ];
    for (const recordNumber of recordNumbers) {
      if (recordNumber === FIRST_RECORD_NUMBER) continue;
      const name = `the write of message ${recordNumber} to ${topic}`;
      failures.push(this.#createFailure('later write', name, recordNumber));
    }
    failures.push(this.#createFailure('outage', `all writes to ${topic}`, FIRST_RECORD_NUMBER));

    const isComplete = writeStarts.every((recordNumber) => recordNumbers.has(recordNumber));
    return { failures, untested: isComplete ? [] : [`a failure of the other writes to ${topic}`] };
  }

  async restore(phase: CheckPhase): Promise<void> {
    phase.faults.stopFailingOutput();
  }

  /** Never needs to restore the topic, because the recorded writes are the evidence. */
  async restoreIfNeededAndExplain(
    commit: Commit,
    phase: CheckPhase,
  ): Promise<Explanation | undefined> {
    const topic = this.name;
    const offsets = formatPositions(commit.positions);
    const writesAtCommit = commit.writes.filter((write) => write.topic === topic);
    const currentWrites = phase.writes.filter((write) => write.topic === topic);
    const explainLoss = (defect: Defect, observation: string): Explanation => ({
      observation,
      // With acks=0, even a service that awaits each write cannot know its result.
      defect: currentWrites.some(({ acks }) => acks === 0) ? 'noAcks' : defect,
      note: OUTBOX_NOTE,
    });

    if (writesAtCommit.some(({ state }) => state === 'failed')) {
      return explainLoss(
        'ignoredError',
        `it committed ${offsets} although its write to ${topic} had failed`,
      );
    }

    const unfinishedWrite = writesAtCommit.find(isUnfinished);
    if (unfinishedWrite !== undefined) {
      const observation =
        unfinishedWrite.state === 'open'
          ? `it committed ${offsets} while its write to ${topic} was in an open transaction`
          : `it committed ${offsets} while its write to ${topic} was not acknowledged`;
      return explainLoss('earlyCommit', observation);
    }

    // Kafka Streams can keep a message as state in a changelog, and write the output later.
    const [otherTopic] = phase.findUndeclaredTopics(commit.writes);
    if (otherTopic !== undefined) {
      return {
        observation:
          `it committed ${offsets} without its write to ${topic}, but may have kept the ` +
          `message in ${otherTopic}`,
      };
    }

    const hasLateWrite = currentWrites.length > writesAtCommit.length;
    if (!hasLateWrite) return undefined;
    return explainLoss(
      'earlyCommit',
      `it committed ${offsets} before its write to ${topic} had reached the broker`,
    );
  }

  /** The number of the last record that the first input of a phase causes. */
  get #lastRecordNumber(): number {
    return this.effectsPerInput;
  }

  /** Returns the record number at the start of each write that one input message causes. */
  #findWriteStarts(): number[] {
    const { outputWrites, messagesPerInput } = this.baseline;
    const effectsPerMessage = Math.ceil(this.effectsPerInput / messagesPerInput);
    const starts: number[] = [];
    let recordNumber = FIRST_RECORD_NUMBER;
    for (const { topic, recordCount } of outputWrites) {
      if (topic !== this.name) continue;
      if (recordNumber <= effectsPerMessage) starts.push(recordNumber);
      recordNumber += recordCount;
    }
    return starts;
  }

  #createFailure(type: Failure['type'], name: string, recordNumber: number): Failure {
    const topic = this.name;
    const scope = type === 'outage' ? 'all writes' : 'one write';
    return {
      sink: this,
      type,
      name,
      async start(phase) {
        invariant(
          phase.inputs.length === 0,
          'a failure starts before the first input of its phase',
        );
        phase.faults.startOutputFault({ type: 'fail', topic, recordNumber, scope });
      },
      mayHaveOccurred: (phase) => phase.faults.hasFailedWrite(topic),
    };
  }
}
