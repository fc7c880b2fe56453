/**
 * The checks mostly wait, so they run at the same time. compat-tests/testing/sinks has a real
 * database.
 */
import { connectBroker, type GuaranteeCheck, type Sink, startBroker } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { installTestChecks } from '../../../src/testing/runners/test-checks';
import { LONG_TIMEOUT } from '../state/support';
import { order, startService, TOPICS, type Tools } from './services';

jest.setTimeout(400_000);

class Table implements Sink {
  readonly rows: string[] = [];
  fault: 'block' | 'fail' | undefined;
  readonly outageEnd = deferred();
  #unblocked = Promise.resolve();

  async insert(id: string, { isUnique = true } = {}): Promise<void> {
    await this.#unblocked;
    if (this.fault === 'fail') throw new Error('The table does not exist.');
    if (!isUnique || !this.rows.includes(id)) this.rows.push(id);
  }

  async count(n: number): Promise<number> {
    if (this.fault !== undefined) throw new Error(`count() was called during ${this.fault}().`);
    return this.rows.filter((id) => id === String(n)).length;
  }

  async block() {
    const { promise, resolve } = deferred();
    this.fault = 'block';
    this.#unblocked = promise;
    return async () => {
      this.fault = undefined;
      resolve();
    };
  }

  fail() {
    this.fault = 'fail';
    return () => {
      this.fault = undefined;
      this.outageEnd.resolve();
    };
  }
}

type Handler = (table: Table, id: string, tools: Tools) => unknown;

interface Case extends Partial<Omit<GuaranteeCheck, 'sink' | 'produce'>> {
  readonly autoCommit?: boolean;
  /** Replaces methods of the table. */
  readonly sink?: Partial<Record<keyof Sink, unknown>>;
  readonly beforeInput?: (table: Table) => unknown;
  /** `produce` returns for this input only when the service has committed it. */
  readonly slowInput?: number;
}

/** The summary of the check, or the message of its error. The sink must be restored by then. */
async function verdictOn(handler: Handler, given: Case): Promise<string> {
  const { autoCommit = true, sink, beforeInput, slowInput, ...options } = given;
  const settings = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  const broker = await startBroker({ ...TOPICS, settings, control: true });
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  const table: Table = Object.assign(new Table(), sink);
  const { stop } = await startService(
    broker,
    (tools, { message }) => handler(table, String(message.value), tools),
    { autoCommit, stopsAtEnd: false },
  );
  const verdict = await remote
    .checkGuarantee({
      group: 'billing',
      guarantee: 'exactly-once',
      async produce(n) {
        await beforeInput?.(table);
        await order(broker, String(n));
        if (n === slowInput) await broker.waitForIdle('billing', LONG_TIMEOUT);
      },
      sink: table,
      failFor: 1000,
      ...options,
    })
    .then(
      ({ summary }) => summary,
      (error: Error) => error.message,
    );
  const { fault } = table;
  await stop();
  await broker.stop();
  return fault === undefined ? verdict : `${fault}() was not undone.`;
}

const ignore = () => undefined;
let failures = 0;
const correct: Handler = (table, id) => table.insert(id);
const notIdempotent: Handler = (table, id) => table.insert(id, { isUnique: false });
const swallows: Handler = (table, id) => table.insert(id).catch(ignore);
const toDeadLetters: Handler = (table, id, { send }) => table.insert(id).catch(() => send('dead'));
const commitsBatch: Handler = async (table, id, { consumer }) => {
  await table.insert(id);
  // The inputs 2 to 4 arrive together, and input n has the offset n - 1.
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: id === '2' ? '4' : id }]);
};
let droppedId: string | undefined;
/** Commits the first failed input when the next one arrives, and writes that after the outage. */
const dropsOneInput: Handler = async (table, id, { commit, consumer }) => {
  if (table.fault === 'fail') {
    droppedId ??= id;
    if (id === droppedId) return;
    await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: droppedId }]);
    await table.outageEnd.promise;
  }
  await table.insert(id);
  await commit();
};
const throwsDuring = (fault: string): Case => ({
  beforeInput: (table) => table.fault === fault && Promise.reject(new Error('no input')),
});
/** For services that commit during the outage, which ends it. */
const FULL_OUTAGE = { failFor: 30_000 };
const DEAD_LETTERS = { ...FULL_OUTAGE, deadLetters: ['dead'] };
const BOTH = { guarantee: 'at-least-once', outputs: ['invoices'] } as const;
const KEPT = /^billing kept its guarantee(?![^$]*Warning)/;
const BLOCKED = /^billing loses messages: .* while the sink was blocked(?![^$]*outbox)/;
const BATCH_LOST =
  /^billing loses messages: it committed offset 4 .* before its write had reached the sink/;
const FAILED = /^billing loses messages: .* after writes to the sink had failed/;

const CASES: [string, Handler, Case, RegExp | string][] = [
  ['passes an idempotent write that is awaited', correct, {}, KEPT],
  ['passes a repeated write as at least once', notIdempotent, { guarantee: 'at-least-once' }, KEPT],
  ['passes a dead letter', toDeadLetters, DEAD_LETTERS, KEPT],
  [
    'passes a sink beside an output',
    (table, id, { send }) => table.insert(id).then(() => send()),
    BOTH,
    KEPT,
  ],
  [
    'passes an outbox',
    (table, id, { send }) => table.insert(id).then(() => void send().catch(ignore)),
    {},
    KEPT,
  ],
  [
    'says what it has not tested',
    swallows,
    { sink: { fail: undefined } },
    /Not tested: a restart.*\n- Not tested: failed writes.*\n- Not tested: the order of commits/,
  ],
  ['finds a write that is not awaited', (table, id) => void table.insert(id), {}, BLOCKED],
  [
    'finds a commit before the write',
    (table, id, { commit }) => commit().then(() => table.insert(id)),
    { autoCommit: false },
    /^billing loses messages[^$]*await the write inside the handler/,
  ],
  [
    'finds a commit of the whole batch after its first write',
    commitsBatch,
    { autoCommit: false },
    BATCH_LOST,
  ],
  [
    'finds a commit of the whole batch that arrives before a slow produce has returned',
    commitsBatch,
    { autoCommit: false, slowInput: 4 },
    BATCH_LOST,
  ],
  [
    'finds a service that writes a dead letter for the first failure, and drops the rest',
    (table, id, { send }) => table.insert(id).catch(() => ++failures === 1 && send('dead')),
    DEAD_LETTERS,
    FAILED,
  ],
  ['finds a swallowed error', swallows, FULL_OUTAGE, FAILED],
  [
    'finds a service that skips a commit after an error, but commits the next record',
    (table, id, { commit }) => table.insert(id).then(commit, ignore),
    { autoCommit: false, failFor: 15_000 },
    FAILED,
  ],
  [
    'finds a dropped input although the later ones are written right after the outage',
    dropsOneInput,
    { autoCommit: false, failFor: 15_000 },
    FAILED,
  ],
  ['finds a repeated write', notIdempotent, {}, /^billing repeats messages[^$]*ON CONFLICT/],
  [
    'finds a repeated write beside a Kafka transaction',
    async (table, id, { transaction }) => {
      await table.insert(id, { isUnique: false });
      await transaction(({ sendOffsets, commit }) => sendOffsets().then(commit));
    },
    { autoCommit: false, outputs: ['invoices'] },
    /^billing repeats messages: .* 1 effect in the sink/,
  ],
  [
    'finds an output that is not awaited beside a sink',
    (table, id, { send }) => table.insert(id).then(() => void send().catch(ignore)),
    BOTH,
    /^billing loses messages: .* its write to invoices/,
  ],
  [
    'finds a swallowed error of a dead letter',
    (table, id, { send }) => table.insert(id).catch(() => send('dead').catch(ignore)),
    DEAD_LETTERS,
    FAILED,
  ],
  [
    'is inconclusive about an unlisted dead-letter topic',
    toDeadLetters,
    FULL_OUTAGE,
    /^The check .* kept the message in dead/,
  ],
  [
    'is inconclusive if fail has no effect',
    correct,
    { ...FULL_OUTAGE, sink: { fail: () => ignore } },
    /^The check .* Either fail/,
  ],
  [
    'is inconclusive if the sink has old rows',
    correct,
    { sink: { count: () => '1' } },
    /^The check .* Empty the sink/,
  ],
  [
    'is inconclusive if count ignores its argument',
    correct,
    {
      sink: {
        count(this: Table) {
          return this.rows.length;
        },
      },
    },
    /^The check .* the next 3 inputs had 12/,
  ],
  [
    'is inconclusive without an effect',
    ignore,
    { timeout: 15_000 },
    /^The check .* without an effect in the sink/,
  ],
  ['undoes block if produce throws', correct, throwsDuring('block'), /^no input$/],
  [
    'undoes block if produce waits for the sink',
    correct,
    { beforeInput: (table) => table.insert('log'), timeout: 30_000 },
    'produce(5) did not return',
  ],
  [
    'says that it stops only the first write of an input',
    (table, id, tools) => Promise.all([1, 2].map(() => notIdempotent(table, id, tools))),
    { guarantee: 'at-least-once' },
    'Not tested: the later writes',
  ],
  [
    'warns of a service that does not resume after the outage',
    (table, id, { commit, consumer }) =>
      table.insert(id).then(commit, () => consumer.pause([{ topic: 'orders' }])),
    { autoCommit: false, failFor: 15_000 },
    'Warning: It stayed in its group, but did not resume',
  ],
  ['undoes fail if produce throws', correct, throwsDuring('fail'), /^no input$/],
  [
    'rejects rows in place of a count',
    correct,
    { sink: { count: () => [0] } },
    'sink.count(1) must be an integer',
  ],
  [
    'rejects a block that cannot be undone',
    correct,
    { sink: { block: ignore } },
    'must be a function that undoes it',
  ],
  [
    'rejects a sink without block',
    correct,
    { sink: { block: undefined } },
    'options.sink.block must be a function',
  ],
];

describe('checkGuarantee with a sink', () => {
  const verdicts = new Map<string, Promise<string>>();
  beforeAll(() => {
    for (const [name, handler, options] of CASES) verdicts.set(name, verdictOn(handler, options));
  });

  test.each(CASES)('%s', async (name, _handler, _options, expected) => {
    expect(await verdicts.get(name)).toMatch(expected);
  });

  test("a preset's hook undoes block when a test times out", async () => {
    const hooks = installTestChecks();
    const blocked = deferred<Table>();
    const resumed = deferred();
    const runningTest = { key: 'test', hasEnded: () => false };
    hooks.beforeEach(runningTest);
    const verdict = verdictOn(correct, {
      async beforeInput(table) {
        if (table.fault !== 'block') return;
        blocked.resolve(table);
        await resumed.promise;
      },
    });
    const table = await blocked.promise;
    await hooks.afterEach(runningTest);
    expect(table.fault).toBeUndefined();
    resumed.resolve();
    expect(await verdict).toMatch('is not running');
  });
});
