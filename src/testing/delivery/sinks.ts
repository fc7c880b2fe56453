/** The places where the effects of a service go: an output topic, or the user's `sink`. */
import type { Callbacks } from './callbacks';
import {
  type CheckPhase,
  type Commit,
  countWritten,
  isUnfinished,
  sum,
  type Write,
} from './check-phase';
import type { Client, Defect } from './suggested-fixes';

/** Each failed write takes a phase. The last write to a topic always gets one more. */
const MAX_FAILED_WRITES = 5;

/** What the check has learned about the service before it injects faults. */
export interface Baseline {
  client: Client;
  /** The writes for one input. */
  writes: readonly Write[];
  /** The number of messages that one call of `produce` writes. */
  inputSize: number;
  /** Other topics that get writes although nothing fails. */
  readonly usualTopics: Set<string>;
}

/** What the check needs to know about a sink. An effect is a record, a row or the like. */
export interface CheckedSink {
  /** For messages, as in "a write to <name>". */
  readonly name: string;
  /** Whether it knows which input an effect belongs to. */
  readonly countsByInput: boolean;
  /** The usual cause of a repeated effect. */
  readonly repeatDefect: Defect;
  /** The number of effects of one input. The first phase measures it. */
  perInput: number;
  /** The effects that the inputs of this phase have had so far. */
  count(phase: CheckPhase): Promise<number>;
  /** How many of those effects are too many. */
  countRepeats(phase: CheckPhase): Promise<number>;
  /** An upper bound of the effects that existed when the commit arrived. */
  countAt(commit: Commit, phase: CheckPhase): Promise<number>;
  /** Makes writes wait until `restore`, or each for the phase's `holdMs`. */
  block(phase: CheckPhase): Promise<void>;
  /** The ways to make writes fail, in the order in which to try them, and what they leave out. */
  failures(baseline: Baseline): { failures: Failure[]; untested: string[] };
  /** Ends a block or a failure, if one is active. */
  restore(phase: CheckPhase): Promise<void>;
  /** Why the commit had fewer effects than `required`. Undefined until there is evidence. */
  explain(commit: Commit, phase: CheckPhase, required: number): Promise<Explanation | undefined>;
}

export interface Failure {
  /** The subject of "had failed". */
  readonly name: string;
  /**
   * - `outage`: all writes fail until `restore`.
   * - `first write`, `later write`: only one of the writes for an input fails.
   */
  readonly type: 'outage' | 'first write' | 'later write';
  start(phase: CheckPhase): Promise<void>;
  /** False while the broker knows that no write has failed yet. */
  mayHaveOccurred(phase: CheckPhase): boolean;
}

export interface Explanation {
  /** Continues "it committed offset 3 of orders-0". */
  readonly text: string;
  /** Without a defect, the check is inconclusive. */
  readonly defect?: Defect;
  /** The assumption behind the verdict, as a sentence. */
  readonly note?: string;
}

const OUTBOX_NOTE =
  'If the service saves its output in an outbox table, count the rows with the option sink, and ' +
  'leave the topic out of outputs.';

/** The broker sees each write to a topic, but not the input that it belongs to. */
export class TopicSink implements CheckedSink {
  readonly countsByInput = false;
  readonly repeatDefect = 'notAtomic';
  perInput = 0;

  constructor(readonly name: string) {}

  async count({ writes }: CheckPhase): Promise<number> {
    return countWritten(writes, this.name);
  }

  async countRepeats({ writes, inputs }: CheckPhase): Promise<number> {
    return Math.max(0, countWritten(writes, this.name) - inputs.length * this.perInput);
  }

  async countAt({ writes }: Commit): Promise<number> {
    return countWritten(writes, this.name);
  }

  async block(phase: CheckPhase): Promise<void> {
    phase.fault = { topic: this.name, hold: [1, this.perInput] };
  }

  /** Each send for a message can be a different call site, with its own error handling. */
  failures(baseline: Baseline) {
    const topic = this.name;
    const failure = (type: Failure['type'], name: string, fail: number): Failure => ({
      type,
      name: `${name} to ${topic}`,
      mayHaveOccurred: (phase) => phase.failing.has(topic),
      async start(phase) {
        phase.fault = { topic, fail, isOutage: type === 'outage' };
      },
    });
    const writes = baseline.writes.filter((one) => one.topic === topic && one.state === 'done');
    const batchStarts = writes
      .map((_, index) => sum(writes.slice(0, index)) + 1)
      .filter((nth) => nth <= Math.ceil(this.perInput / baseline.inputSize));
    const later = new Set([...batchStarts.slice(0, MAX_FAILED_WRITES), this.perInput]);
    later.delete(1);
    const failures = [
      failure('first write', 'a write', 1),
      ...[...later].map((nth) => failure('later write', `the write of message ${nth}`, nth)),
      failure('outage', 'all writes', 1),
    ];
    const isComplete = batchStarts.slice(1).every((nth) => later.has(nth));
    return { failures, untested: isComplete ? [] : [`a failure of the other writes to ${topic}`] };
  }

  async restore(phase: CheckPhase): Promise<void> {
    if (phase.fault?.fail !== undefined) phase.fault = undefined;
  }

  async explain(commit: Commit, phase: CheckPhase): Promise<Explanation | undefined> {
    const before = commit.writes.filter(({ topic }) => topic === this.name);
    const all = phase.writes.filter(({ topic }) => topic === this.name);
    const loss = (text: string, defect: Defect): Explanation => ({
      text,
      defect: all.some(({ acks }) => acks === 0) ? 'noAcks' : defect,
      note: OUTBOX_NOTE,
    });
    const write = `its write to ${this.name}`;
    if (before.some(({ state }) => state === 'failed')) {
      return loss(`although ${write} had failed`, 'ignoredError');
    }
    const waiting = before.find(isUnfinished);
    if (waiting !== undefined) {
      const state = waiting.state === 'open' ? 'in an open transaction' : 'not acknowledged';
      return loss(`while ${write} was ${state}`, 'earlyCommit');
    }
    // Kafka Streams can keep a message as state in a changelog, and write the output later.
    const [store] = phase.otherTopics(commit);
    if (store !== undefined) {
      return { text: `without ${write}, but may have kept the message in ${store}` };
    }
    if (all.length === before.length) return undefined;
    return loss(`before ${write} had reached the broker`, 'earlyCommit');
  }
}

/** The broker sees no write to the user's sink, and cannot count while it is blocked or failing. */
export class UserSink implements CheckedSink {
  readonly name = 'the sink';
  readonly countsByInput = true;
  readonly repeatDefect = 'notIdempotent';
  perInput = 0;
  /** The latest fault. It starts before the first input of its phase. */
  #fault: { phase: CheckPhase; action: 'block' | 'fail'; endMs: number } | undefined;

  constructor(
    private readonly callbacks: Callbacks,
    private readonly canFail: boolean,
  ) {}

  count(phase: CheckPhase): Promise<number> {
    return this.#sum(phase, (count) => count);
  }

  countRepeats(phase: CheckPhase): Promise<number> {
    return this.#sum(phase, (count) => Math.max(0, count - this.perInput));
  }

  async countAt(commit: Commit, phase: CheckPhase): Promise<number> {
    return this.#isDuringFault(commit) ? 0 : await this.#countWithoutRepeats(phase);
  }

  block(phase: CheckPhase): Promise<void> {
    return this.#start(phase, 'block');
  }

  failures() {
    const untested = ['the order of commits, because the check cannot delay one write to the sink'];
    if (this.perInput > 1)
      untested.push('the later writes of an input, because the first one stops it');
    if (!this.canFail) {
      return {
        failures: [],
        untested: ['failed writes, because sink.fail is missing', ...untested],
      };
    }
    const start = (phase: CheckPhase) => this.#start(phase, 'fail');
    const outage: Failure = {
      type: 'outage',
      name: 'all writes to the sink',
      start,
      mayHaveOccurred: () => true,
    };
    return { failures: [outage], untested };
  }

  async restore(phase: CheckPhase): Promise<void> {
    if (this.#fault?.endMs !== Infinity) return;
    this.#fault.endMs = phase.nowMs;
    phase.log(`the test undid sink.${this.#fault.action}()`);
    await this.callbacks.call('undo');
  }

  async explain(
    commit: Commit,
    phase: CheckPhase,
    required: number,
  ): Promise<Explanation | undefined> {
    const action = this.#fault?.phase === phase ? this.#fault.action : undefined;
    const isDuringFault = this.#isDuringFault(commit);
    if (isDuringFault && action === 'block') {
      const note =
        'This verdict assumes that sink.block() makes all writes of the service wait. A lock ' +
        'needs a connection that the service does not use.';
      return { text: 'while the sink was blocked', defect: 'commitBeforeEffect', note };
    }
    await this.restore(phase);
    const hasEffects = (await this.#countWithoutRepeats(phase)) >= required;
    if (isDuringFault && hasEffects) {
      return {
        text:
          'while sink.fail() was active, but sink.count() finds the effect. Either fail() does ' +
          'not make all writes fail, or the service retries after its commit',
      };
    }
    if (hasEffects) {
      const note = 'This verdict assumes that sink.count() sees each write when it has completed.';
      return { text: 'before its write had reached the sink', defect: 'commitBeforeEffect', note };
    }
    if (action === undefined) return undefined;
    if (action === 'block') {
      return {
        text: 'without an effect, after the sink had been blocked',
        defect: 'commitBeforeEffect',
      };
    }
    return {
      text: 'without an effect, after writes to the sink had failed',
      defect: 'ignoredSinkError',
      note:
        'This verdict assumes that sink.fail() looks like an outage, not like bad data. ' +
        'If the service saves failed messages in another table, make that one fail too.',
    };
  }

  /** The duplicate of one input must not hide the loss of another. */
  #countWithoutRepeats(phase: CheckPhase): Promise<number> {
    return this.#sum(phase, (count) => Math.min(count, this.perInput));
  }

  async #sum({ inputs }: CheckPhase, map: (count: number) => number): Promise<number> {
    let total = 0;
    for (const input of inputs) total += map(await this.callbacks.call('count', input));
    return total;
  }

  async #start(phase: CheckPhase, action: 'block' | 'fail'): Promise<void> {
    await this.callbacks.call(action);
    this.#fault = { phase, action, endMs: Infinity };
    phase.log(`the test called sink.${action}()`);
  }

  #isDuringFault({ atMs }: Commit): boolean {
    return this.#fault !== undefined && atMs < this.#fault.endMs;
  }
}
