import type { LoadStep, RequestResult } from '../../src/state-machine/machine';
import { MachineRunner, type TaskScheduler } from '../../src/state-machine/runner';
import { manualContext, settled } from '../support/manual-context';
import { type Add, SumMachine, type Wait } from '../support/sum-machine';

const records = (baseOffset: number, ...amounts: number[]): LoadStep<Add> => ({
  kind: 'records',
  baseOffset,
  records: amounts.map((add, offsetDelta) => ({ offsetDelta, record: { add } })),
});

/** Runs the next step of a job only when the test calls `step`. */
class ManualScheduler implements TaskScheduler {
  #work: Iterator<unknown> | undefined;
  #done: ((error?: unknown) => void) | undefined;

  run(work: Iterator<unknown>, done: (error?: unknown) => void): { cancel(): void } {
    this.#work = work;
    this.#done = done;
    return {
      cancel: () => {
        this.#work = undefined;
      },
    };
  }

  step(): void {
    if (this.#work === undefined) return;
    try {
      if (this.#work.next().done !== true) return;
      this.#work = undefined;
      this.#done?.();
    } catch (error) {
      this.#work = undefined;
      this.#done?.(error);
    }
  }

  finish(): void {
    while (this.#work !== undefined) this.step();
  }
}

function live(steps: Iterable<LoadStep<Add>>) {
  const context = manualContext<Add, Wait>();
  context.log.commit(100);
  const machine = new SumMachine();
  const scheduler = new ManualScheduler();
  const runner = new MachineRunner(machine, context);
  runner.start({ steps: steps[Symbol.iterator](), scheduler });
  const read = () => watch(runner.request<number>((ticket) => machine.read(ticket)));
  return { ...context, machine, scheduler, runner, read };
}

function watch(result: Promise<RequestResult<number>>): { text: string } {
  const seen = { text: 'waiting' };
  void result.then((value) => {
    seen.text = value.kind === 'response' ? `${value.response}` : value.rejection;
  });
  return seen;
}

describe('loading a log', () => {
  test('an empty log is loaded at once', async () => {
    const { runner, machine, read } = live([]);
    expect(runner.phase).toBe('leading');
    expect(machine.inputs).toEqual(['loaded']);
    const answer = read();
    await settled();
    expect(answer.text).toBe('0');
  });

  test('replays records at their offsets, also after compaction left gaps', () => {
    const offsets: number[] = [];
    const { scheduler, machine, runner } = live([
      { kind: 'records', baseOffset: 3, records: [{ offsetDelta: 4, record: { add: 2 } }] },
      records(10, 5, 6),
    ]);
    const replay = machine.state.replay.bind(machine.state);
    machine.state.replay = (record, at) => {
      offsets.push(at.offset);
      replay(record, at);
    };
    scheduler.finish();
    expect(offsets).toEqual([7, 10, 11]);
    expect(machine.state.sum).toBe(13);
    expect(runner.phase).toBe('leading');
  });

  test('replays only the records of committed transactions', () => {
    const producer = { producerId: 7, producerEpoch: 0 };
    const marker = { ...producer, coordinatorEpoch: 0 };
    const { scheduler, machine } = live([
      { ...records(0, 5), producer } as LoadStep<Add>,
      { kind: 'marker', offset: 1, marker: { ...marker, outcome: 'commit' } },
      { ...records(2, 8), producer } as LoadStep<Add>,
      { kind: 'marker', offset: 3, marker: { ...marker, outcome: 'abort' } },
    ]);
    scheduler.finish();
    expect(machine.state.sum).toBe(5);
  });

  test('requests wait while the log is replayed', async () => {
    const { scheduler, read, runner, machine } = live([records(0, 1), records(1, 2)]);
    const answer = read();
    scheduler.step();
    await settled();
    expect(runner.phase).toBe('loading');
    expect(answer.text).toBe('waiting');
    scheduler.finish();
    await settled();
    expect(answer.text).toBe('3');
    expect(machine.inputs).toEqual(['loaded']);
  });

  test('each request that has waited is a step, and a new one does not overtake them', async () => {
    const { scheduler, read } = live([records(0, 1)]);
    const answers = [read(), read()];
    scheduler.step();
    answers.push(read());
    for (const texts of ['1 waiting waiting', '1 1 waiting', '1 1 1']) {
      await settled();
      expect(answers.map(({ text }) => text).join(' ')).toBe(texts);
      scheduler.step();
    }
  });

  test('at most 1,000 requests wait', async () => {
    const { read } = live([records(0, 1)]);
    const answers = Array.from({ length: 1001 }, read);
    await settled();
    expect(answers.slice(-2).map(({ text }) => text)).toEqual(['waiting', 'loading']);
  });

  test('requests wait for at most half a second', async () => {
    const { scheduler, read, clock } = live([records(0, 1)]);
    const impatient = read();
    await clock.advance(300);
    const later = read();
    await clock.advance(200);
    expect([impatient.text, later.text]).toEqual(['loading', 'waiting']);
    scheduler.finish();
    await settled();
    expect(later.text).toBe('1');
    expect(clock.pendingTimers).toBe(0);
  });

  test('waiting requests are rejected when another node becomes the leader', async () => {
    const { scheduler, read, runner, machine } = live([records(0, 1)]);
    const answer = read();
    runner.close();
    scheduler.finish();
    const later = read();
    await settled();
    expect([answer.text, later.text]).toEqual(['not-leader', 'not-leader']);
    expect(machine.inputs).toEqual([]);
    expect(runner.phase).toBe('closed');
  });

  test('a log that cannot be read is reported, and waiting requests are rejected', async () => {
    const { scheduler, read, failures, runner } = live(
      (function* () {
        yield records(0, 1);
        throw new Error('EIO');
      })(),
    );
    const answer = read();
    scheduler.finish();
    await settled();
    expect(failures).toEqual([new Error('EIO')]);
    expect(answer.text).toBe('not-leader');
    expect(runner.phase).toBe('closed');
  });

  test('a record that cannot be replayed is reported', () => {
    const { scheduler, failures } = live([records(0, Number.NaN)]);
    scheduler.finish();
    expect(failures).toEqual([new Error('no number')]);
  });
});
