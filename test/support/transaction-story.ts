/** The inputs of stories about transactions, and how their results are written. */
import type { TopicPartition } from '../../src/base/ids';
import { Errors, errorName } from '../../src/protocol/errors';
import type {
  LoadStep,
  Marker,
  RequestResult,
  SendResult,
  Ticket,
} from '../../src/state-machine/machine';
import { MachineRunner } from '../../src/state-machine/runner';
import type { DescribedTransaction, ListedTransaction } from '../../src/transaction/describe';
import type { MarkerOutcome } from '../../src/transaction/markers';
import type { TransactionChange } from '../../src/transaction/state';
import { LAST_CLIENT_EPOCH, STATUSES } from '../../src/transaction/transaction';
import type { TransactionRecord } from '../../src/transaction/transaction-record';
import {
  type TransactionMachine,
  type Transactions,
  transactionMachine,
} from '../../src/transaction/transactions';
import type { TransactionDecision, TransactionEnv } from '../../src/transaction/update';
import {
  ManualClock,
  type ManualContext,
  ManualLog,
  ManualSender,
  manualContext,
  settled,
} from './manual-context';
import { testSettings } from './settings';
import { formatTimers, type StoryRunner } from './stories';

type TransactionDecide = (
  ids: Transactions,
  ticket: Ticket,
  env: TransactionEnv,
) => TransactionDecision;

/** The state that a real producer would keep. */
interface Producer {
  producerId: number;
  producerEpoch: number;
}

/** One coordinator and its clients. The test controls the clock, the log and the partitions. */
export class TransactionStory {
  clock = new ManualClock();
  log = new ManualLog<TransactionRecord>();
  sender = new ManualSender();
  settings = testSettings();
  transactionVersion = 2;
  /** The next producer id; undefined if none is available. */
  nextProducerId: number | undefined = 1_000;
  machine!: TransactionMachine;
  context!: ManualContext<TransactionRecord, TransactionChange>;
  runner!: MachineRunner<TransactionRecord, TransactionChange, TransactionEnv>;
  readonly producers = new Map<string, Producer>();
  #lines: string[] = [];
  #seen = 0;
  #term = -1;

  constructor() {
    this.begin();
  }

  /** Starts a coordinator that replays the log, as after a crash or an election. */
  begin(): void {
    this.#term += 1;
    const leadership = { name: '__transaction_state-0', leaderEpoch: this.#term };
    this.sender = new ManualSender();
    this.machine = transactionMachine(this.settings, leadership);
    this.context = { ...manualContext({ clock: this.clock, log: this.log }), leadership };
    this.runner = new MachineRunner<TransactionRecord, TransactionChange, TransactionEnv>(
      this.machine,
      { ...this.context, sender: this.sender, now: () => this.now() },
    );
    this.runner.start({
      steps: stepsOf(this.log)[Symbol.iterator](),
      scheduler: {
        run: (work, done) => {
          while (work.next().done !== true);
          done();
          return { cancel: () => {} };
        },
      },
    });
  }

  now(): TransactionEnv {
    return {
      ...this.clock.now(),
      transactionVersion: this.transactionVersion,
      takeProducerId: () => this.#takeProducerId(),
    };
  }

  get runInput(): StoryRunner {
    return async (input) => {
      this.#lines = [];
      const linesBefore = this.context.lines.length;
      const { lines } = this.context;
      await this.#execute(wordsOf(input));
      await settled();
      this.#showRecords();
      this.#showSends();
      for (const line of this.context.lines.slice(lines === this.context.lines ? linesBefore : 0)) {
        this.#showLog(line);
      }
      for (const failure of this.context.failures) this.#lines.push(`BUG ${failure}`);
      return this.#lines;
    };
  }

  /** Responds to the oldest marker that was sent to the partition. */
  reply(partition: string, result: SendResult): void {
    const at = this.sender.sends.findIndex(({ effect }) => targetOf(effect.to) === partition);
    const [send] = at < 0 ? [] : this.sender.sends.splice(at, 1);
    if (send === undefined) throw new Error(`no marker waits for an answer of ${partition}`);
    this.#shown.delete(send);
    send.done(result);
  }

  async #execute(words: Words): Promise<void> {
    const [who = '', verb = '', ...rest] = words.plain;
    switch (who) {
      case 'time':
        await this.clock.advance(durationMs(verb));
        return;
      case 'wall':
        this.clock.shiftWall(Number(verb[0] === '-' ? -1 : 1) * durationMs(verb.slice(1)));
        return;
      case 'timers':
        this.#lines.push(formatTimers(this.runner.timers, this.clock.nowMs));
        return;
      case 'set':
        if (verb === 'producer') this.#useUpEpochs();
        this.settings = testSettings(words.named);
        return;
      case 'feature':
        this.transactionVersion = Number(verb);
        return;
      case 'ids':
        this.nextProducerId = verb === 'none' ? undefined : Number(verb);
        return;
      case 'log':
        this.#changeLog(verb, rest[0]);
        return;
      case 'coordinator':
        this.runner.close();
        if (verb === 'restarts') this.begin();
        return;
      case 'partition':
        this.reply(verb, resultOf(rest));
        return;
      case 'partitions':
        for (const { effect } of [...this.sender.sends]) {
          this.reply(targetOf(effect.to), resultOf([verb, rest[0] ?? 'NONE']));
        }
        return;
      default:
        this.#request(who, verb, rest, words.named);
    }
  }

  /** Client A has the last epoch of its producer id. */
  #useUpEpochs(): void {
    const last = this.log.entries.at(-1)?.record;
    const [client] = this.producers.values();
    if (last?.value == null || client === undefined) throw new Error('nobody has begun');
    const value = { ...last.value, producerEpoch: LAST_CLIENT_EPOCH };
    const offset = this.log.append([{ ...last, value }]);
    this.machine.state.replay({ ...last, value }, { offset });
    client.producerEpoch = LAST_CLIENT_EPOCH;
  }

  #changeLog(verb: string, reason: string | undefined): void {
    switch (verb) {
      case 'holds':
        this.log.hold();
        break;
      case 'commits':
        this.log.commit();
        this.runner.onHighWatermarkUpdated();
        break;
      case 'rejects':
        this.log.rejection = (reason ?? 'not-leader') as NonNullable<typeof this.log.rejection>;
        break;
      case 'accepts':
        this.log.rejection = undefined;
        break;
      case 'takes':
        this.log.limit = Number(reason);
        break;
      default:
        throw new Error(`a log does not "${verb}"`);
    }
  }

  #request(who: string, verb: string, rest: readonly string[], named: Words['named']): void {
    const transactionalId = named.id ?? 'T';
    const label = `${who} ${verb}`;
    const own = this.#producer(who);
    const [id, epoch] = (named.as ?? `${own.producerId}/${own.producerEpoch}`).split('/');
    const producer = { producerId: BigInt(id ?? -1), producerEpoch: Number(epoch) };
    const clientVersion = Number(named.version ?? 2);
    const request = { transactionalId, ...producer };
    switch (verb) {
      case 'inits':
        this.#init(who, label, named, producer);
        break;
      case 'adds':
      case 'verifies': {
        const partitions = rest.map(partitionOf);
        this.#send(label, (ids, ticket, now) =>
          verb === 'adds'
            ? ids.add({ ...request, partitions }, clientVersion, ticket, now)
            : ids.verify({ ...request, partitions }, ticket),
        );
        break;
      }
      case 'commits':
      case 'aborts': {
        const outcome = verb === 'commits' ? 'commit' : 'abort';
        const end = { ...request, outcome, clientVersion } as const;
        this.#send(label, (ids, ticket, now) => ids.end(end, ticket, now), who);
        break;
      }
      case 'describes':
        this.#send(label, (ids, ticket) => ids.describe(transactionalId, ticket));
        break;
      case 'lists':
        this.#list(label, named);
        break;
      default:
        throw new Error(`nobody "${verb}"`);
    }
  }

  #init(
    who: string,
    label: string,
    named: Words['named'],
    { producerId, producerEpoch }: { producerId: bigint; producerEpoch: number },
  ): void {
    const isKnown = named.as !== undefined || named.again !== undefined;
    const request = {
      transactionalId: named.id ?? 'T',
      timeoutMs: durationMs(named.timeout ?? '60s'),
      expected: isKnown ? { producerId, producerEpoch } : undefined,
      isTwoPhaseCommit: named.prepared === 'two-phase',
      keepsPrepared: named.prepared === 'kept',
    };
    this.#send(label, (ids, ticket, now) => ids.init(request, ticket, now), who);
  }

  #list(label: string, { state, producer, longer }: Words['named']): void {
    const filter = {
      statuses: new Set(state === undefined ? [] : state.split(',')),
      producerIds: new Set(producer === undefined ? [] : [BigInt(producer)]),
      durationMs: longer === undefined ? -1n : BigInt(durationMs(longer)),
    };
    this.#send(label, (ids, ticket, now) => ids.list(filter, ticket, now));
  }

  /** `who`: the client that uses the producer id and epoch of the response from now on. */
  #send(label: string, decide: TransactionDecide, who?: string): void {
    const { decider } = this.machine;
    this.runner
      .request<unknown>((ticket, now) => decide(decider, ticket, now))
      .then(
        (result) => {
          this.#lines.push(`${label}: ${formatResult(result)}`);
          if (who !== undefined) this.#remember(who, result);
        },
        (error) => this.#lines.push(`${label}: BUG ${error}`),
      );
  }

  #remember(who: string, result: RequestResult<unknown>): void {
    if (result.kind === 'rejected') return;
    const { errorCode, producerId, producerEpoch } = result.response as Producer & {
      errorCode: number;
    };
    if (errorCode !== Errors.NONE || producerId === -1) return;
    this.producers.set(who, { producerId, producerEpoch });
  }

  #producer(name: string): Producer {
    return this.producers.get(name) ?? { producerId: -1, producerEpoch: -1 };
  }

  #takeProducerId(): number | undefined {
    if (this.nextProducerId === undefined) return undefined;
    return this.nextProducerId++;
  }

  #showRecords(): void {
    for (const { record } of this.log.entries.slice(this.#seen)) {
      if (record !== undefined) this.#lines.push(formatRecord(record));
    }
    this.#seen = this.log.entries.length;
  }

  readonly #shown = new Set<unknown>();

  #showSends(): void {
    for (const send of this.sender.sends) {
      if (this.#shown.has(send)) continue;
      this.#shown.add(send);
      const { outcome, producerId, producerEpoch, coordinatorEpoch, transactionVersion } = send
        .effect.request as Marker;
      const to = targetOf(send.effect.to);
      const from = `of term ${coordinatorEpoch}, version ${transactionVersion}`;
      this.#lines.push(`marker to ${to}: ${outcome} ${producerId}/${producerEpoch} ${from}`);
    }
  }

  /** The log lines that an operator sees. */
  #showLog(line: string): void {
    if (line.startsWith('debug ')) return;
    const [, level, event, json] = /^(\w+) ([^{]*?) (\{.*\})$/.exec(line) ?? [];
    const { reason, partition, from, to } = JSON.parse(json ?? '{}');
    const change = from === undefined || from === to ? '' : `, ${from} to ${to}`;
    const place = partition === undefined ? '' : ` ${partition}`;
    this.#lines.push(`${level}: ${event}${place}${change}: ${reason}`);
  }
}

interface Words {
  readonly plain: readonly string[];
  readonly named: Readonly<Record<string, string>>;
}

function wordsOf(input: string): Words {
  const plain: string[] = [];
  const named: Record<string, string> = {};
  for (const word of input.split(/\s+/)) {
    const [, name, value] = /^([a-zA-Z.]+)=(.*)$/.exec(word) ?? [];
    if (name === undefined || value === undefined) plain.push(word);
    else named[name] = value;
  }
  return { plain, named };
}

function durationMs(text: string): number {
  const [, count, unit] = /^(-?\d+)(ms|s|min|h|d)?$/.exec(text) ?? [];
  const factors: Record<string, number> = { ms: 1, s: 1e3, min: 6e4, h: 3.6e6, d: 8.64e7 };
  const factor = factors[unit ?? 'ms'];
  if (factor === undefined || count === undefined) throw new Error(`"${text}" is not a duration`);
  return Number(count) * factor;
}

function partitionOf(text: string): TopicPartition {
  const [, topic = '', index] = /^(.+)-(\d+)$/.exec(text) ?? [];
  return { topic, partition: Number(index) };
}

const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`;

type To = ManualSender['sends'][number]['effect']['to'];
const targetOf = (to: To): string => (to.kind === 'partition-leader' ? nameOf(to) : to.kind);

/** `answers NOT_LEADER_OR_FOLLOWER`, `is deleted`, `fails`. */
function resultOf([verb, what = 'NONE']: readonly string[]): SendResult {
  if (verb === 'fails') return { kind: 'failed', reason: 'closed' };
  const errorCode = Errors[what as keyof typeof Errors] ?? 0;
  const response: MarkerOutcome =
    what === 'deleted' ? { kind: 'deleted' } : { kind: 'response', errorCode };
  return { kind: 'response', response };
}

function formatResult(result: RequestResult<unknown>): string {
  if (result.kind === 'rejected') return `rejected, ${result.rejection}`;
  const { response } = result;
  if (typeof response === 'number') return codeName(response);
  if (Array.isArray(response)) return response.map(formatOne).join(' ') || 'nothing';
  if ('transactionState' in (response as object)) {
    return formatDescribed(response as DescribedTransaction);
  }
  const { errorCode, producerId, producerEpoch } = response as Producer & { errorCode: number };
  const producer = producerId === -1 ? '' : ` ${producerId}/${producerEpoch}`;
  return `${codeName(errorCode)}${producer}`;
}

const codeName = (code: number): string => (code === 0 ? 'ok' : errorName(code));

function formatOne(one: number | ListedTransaction): string {
  if (typeof one === 'number') return codeName(one);
  return `${one.transactionalId}=${one.transactionState}(${one.producerId})`;
}

function formatDescribed(described: DescribedTransaction): string {
  const { errorCode, transactionState, producerId, producerEpoch, topics } = described;
  if (errorCode !== 0) return codeName(errorCode);
  const partitions = topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => nameOf({ topic, partition })),
  );
  const started = described.transactionStartTimeMs === -1 ? 'never' : 'once';
  const timeout = `timeout ${described.transactionTimeoutMs}`;
  const producer = `${producerId}/${producerEpoch}`;
  return `${transactionState} ${producer} [${partitions.join(' ')}] ${timeout}, began ${started}`;
}

function formatRecord({ key, value, version }: TransactionRecord): string {
  if (value === null) return `- ${key.transactionalId}`;
  const { producerId, previousProducerId, nextProducerId, producerEpoch } = value;
  const partitions = (value.transactionPartitions ?? []).flatMap(({ topic, partitionIds }) =>
    partitionIds.map((partition) => nameOf({ topic, partition })),
  );
  const rest = [
    previousProducerId !== -1 && previousProducerId !== producerId
      ? `before ${previousProducerId}`
      : '',
    nextProducerId !== -1 ? `next ${nextProducerId}` : '',
    value.clientTransactionVersion === 0 ? '' : `client ${value.clientTransactionVersion}`,
    version === 1 ? '' : `(version ${version})`,
  ].filter((text) => text !== '');
  const producer = `${producerId}/${producerEpoch}`;
  const status = STATUSES[value.transactionStatus];
  return ['+', key.transactionalId, status, producer, `[${partitions.join(' ')}]`, ...rest].join(
    ' ',
  );
}

/** What a new coordinator replays. */
function* stepsOf(log: ManualLog<TransactionRecord>): Generator<LoadStep<TransactionRecord>> {
  for (const { offset, record } of log.entries) {
    if (record === undefined) continue;
    yield { kind: 'records', baseOffset: offset, records: [{ offsetDelta: 0, record }] };
  }
}
