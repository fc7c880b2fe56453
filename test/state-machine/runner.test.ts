import { monotonicMs } from '../../src/base/times';
import { EncodingError } from '../../src/protocol/errors';
import type { RequestResult } from '../../src/state-machine/machine';
import { MachineRunner } from '../../src/state-machine/runner';
import { manualContext, settled } from '../support/manual-context';
import { type Add, SumMachine, type Wait } from '../support/sum-machine';

function start(commitTimeoutMs?: number) {
  const context = manualContext<Add, Wait>(
    commitTimeoutMs === undefined ? {} : { commitTimeoutMs },
  );
  const machine = new SumMachine();
  const runner = new MachineRunner(machine, context);
  runner.start();
  const add = (amount: number) =>
    watch(runner.request<number>((ticket) => machine.add(amount, ticket)));
  const read = () => watch(runner.request<number>((ticket) => machine.read(ticket)));
  const waitFor = (sum: number) => watch(runner.request<number>((t) => machine.waitFor(sum, t)));
  return { machine, runner, add, read, waitFor, ...context };
}

/** The response as a string, or 'waiting'. */
function watch(result: Promise<RequestResult<number>>): { readonly text: string } {
  const seen = { text: 'waiting' };
  result.then(
    (value) => {
      seen.text =
        value.kind === 'response' ? `${value.response} @${value.offset}` : value.rejection;
    },
    (error) => {
      seen.text = `rejected: ${error.message}`;
    },
  );
  return seen;
}

describe('a machine runner', () => {
  test('responds once the records are committed', async () => {
    const { add, log, machine, runner } = start();
    log.hold();
    const first = add(3);
    await settled();
    expect(machine.state.sum).toBe(3);
    expect(first.text).toBe('waiting');
    log.commit();
    runner.onHighWatermarkUpdated();
    await settled();
    expect(first.text).toBe('3 @0');
  });

  test('rejects records that cannot be encoded, and changes nothing', async () => {
    const { add, log, machine } = start();
    jest.spyOn(log, 'append').mockImplementationOnce(() => {
      throw new EncodingError('a string is too long');
    });
    const seen = [add(3), add(4)];
    await settled();
    expect(seen.map((one) => one.text)).toEqual(['invalid', '4 @0']);
    expect(machine.state.sum).toBe(4);
  });

  test('responds at once if the append commits the records', async () => {
    const { add } = start();
    const first = add(3);
    await settled();
    expect(first.text).toBe('3 @0');
  });

  test('responds in the order of the log, each time at its own offset', async () => {
    const { add, log, runner } = start();
    log.hold();
    const seen = [add(1), add(2), add(3)];
    log.commit(2);
    runner.onHighWatermarkUpdated();
    await settled();
    expect(seen.map((one) => one.text)).toEqual(['1 @0', '3 @1', 'waiting']);
  });

  test('a read waits for the offset that it shows, and for no later one', async () => {
    const { add, read, log, machine, runner } = start();
    add(1);
    log.hold();
    const quick = read();
    add(2);
    const slow = read();
    const late = watch(
      runner.request<number>((ticket) => ({ ...machine.read(ticket), readsAt: 0 })),
    );
    await settled();
    expect([quick.text, slow.text, late.text]).toEqual(['1 @0', 'waiting', '3 @0']);
    log.commit();
    runner.onHighWatermarkUpdated();
    await settled();
    expect(slow.text).toBe('3 @1');
  });

  test('a read of an older offset can overtake records that were appended before it', async () => {
    const { add, read, log, runner, machine } = start();
    log.hold();
    add(1);
    const held = add(2);
    const early = watch(
      runner.request<number>((ticket) => ({ ...machine.read(ticket), readsAt: 0 })),
    );
    const late = read();
    log.commit(1);
    runner.onHighWatermarkUpdated();
    await settled();
    expect([held.text, early.text, late.text]).toEqual(['waiting', '3 @0', 'waiting']);
  });

  test('if the log rejects the records, nothing changes, and all requests of the decision are rejected', async () => {
    const { add, waitFor, log, machine, runner } = start();
    const waiting = waitFor(5);
    log.rejection = 'not-enough-replicas';
    const rejected = add(7);
    await settled();
    expect(rejected.text).toBe('not-enough-replicas');
    expect(waiting.text).toBe('not-enough-replicas');
    expect(machine.state.sum).toBe(0);
    expect(runner.waitingCount).toBe(0);
  });

  test('a later decision can respond to a waiting request', async () => {
    const { add, waitFor, runner } = start();
    const waiting = waitFor(5);
    add(2);
    await settled();
    expect(waiting.text).toBe('waiting');
    expect(runner.waitingCount).toBe(1);
    add(4);
    await settled();
    expect(waiting.text).toBe('6 @1');
  });

  test('a request times out if its records are not committed in time, and the records remain', async () => {
    const { add, read, log, clock, runner, machine } = start(5000);
    log.hold();
    const late = add(3);
    await clock.advance(4990);
    expect(late.text).toBe('waiting');
    await clock.advance(10);
    expect(late.text).toBe('timed-out');
    expect(machine.state.sum).toBe(3);
    log.commit();
    runner.onHighWatermarkUpdated();
    const again = read();
    await settled();
    expect(again.text).toBe('3 @0');
  });

  test('each request has its own deadline', async () => {
    const { add, log, clock } = start(5000);
    log.hold();
    const first = add(1);
    await clock.advance(3000);
    const second = add(1);
    await clock.advance(2000);
    expect([first.text, second.text]).toEqual(['timed-out', 'waiting']);
    await clock.advance(3000);
    expect(second.text).toBe('timed-out');
    expect(clock.pendingTimers).toBe(0);
  });

  test('a bug in a decision fails only its own request', async () => {
    const { runner, machine, log, failures } = start();
    const broken = watch(
      runner.request<number>(() => {
        throw new Error('a bug');
      }),
    );
    await settled();
    expect(broken.text).toBe('rejected: a bug');
    expect(log.entries).toEqual([]);
    expect(failures).toEqual([]);
    const after = watch(runner.request<number>((ticket) => machine.add(1, ticket)));
    await settled();
    expect(after.text).toBe('1 @0');
  });

  test('the node stops if it cannot replay a record that it wrote', async () => {
    const { add, failures } = start();
    const broken = add(Number.NaN);
    await settled();
    expect(broken.text).toBe('rejected: no number');
    expect(failures).toEqual([new Error('no number')]);
  });

  test('when another node becomes the leader, waiting requests are rejected and timers stop', async () => {
    const { add, waitFor, log, runner, machine, clock } = start();
    log.hold();
    const parked = add(1);
    const kept = waitFor(9);
    void runner.request(() => ({
      records: [],
      soft: [],
      effects: [{ kind: 'set-timer', name: 'tick', atMs: monotonicMs(100) }],
    }));
    runner.close();
    const afterwards = add(1);
    await clock.advance(10_000);
    expect([parked.text, kept.text, afterwards.text]).toEqual([
      'not-leader',
      'not-leader',
      'not-leader',
    ]);
    expect(machine.inputs).toEqual(['loaded']);
    expect(clock.pendingTimers).toBe(0);
  });
});

describe('timers', () => {
  const timer = (name: string, atMs: number) =>
    ({ kind: 'set-timer', name, atMs: monotonicMs(atMs) }) as const;

  test('a timer expires once', async () => {
    const { runner, machine, clock } = start();
    void runner.request((ticket) => machine.add(1, ticket, [timer('tick', 100)]));
    await clock.advance(500);
    expect(machine.inputs).toEqual(['loaded', 'timer tick at 100']);
  });

  test('setting a timer again moves it, later or earlier', async () => {
    const { runner, machine, clock } = start();
    void runner.request((ticket) => machine.add(1, ticket, [timer('a', 100), timer('b', 300)]));
    void runner.request((ticket) => machine.add(1, ticket, [timer('a', 400), timer('b', 200)]));
    await clock.advance(1000);
    expect(machine.inputs).toEqual(['loaded', 'timer b at 200', 'timer a at 400']);
  });

  test('a cancelled timer does not expire', async () => {
    const { runner, machine, clock } = start();
    void runner.request((ticket) => machine.add(1, ticket, [timer('a', 100)]));
    void runner.request((ticket) => machine.add(1, ticket, [{ kind: 'cancel-timer', name: 'a' }]));
    await clock.advance(1000);
    expect(machine.inputs).toEqual(['loaded']);
    expect(clock.pendingTimers).toBe(0);
  });

  test('timers do not wait until the records of their decision are committed', async () => {
    const { runner, machine, log, clock } = start();
    log.hold();
    void runner.request((ticket) => machine.add(1, ticket, [timer('a', 100)]));
    await clock.advance(100);
    expect(machine.inputs).toEqual(['loaded', 'timer a at 100']);
  });

  test('a timer expires again if the log rejects its records', async () => {
    const { runner, machine, log, clock } = start();
    void runner.request((ticket) => machine.add(1, ticket, [timer('add 5', 100)]));
    log.rejection = 'not-enough-replicas';
    await clock.advance(1000);
    expect(machine.state.sum).toBe(1);
    log.rejection = undefined;
    await clock.advance(500);
    expect(machine.state.sum).toBe(6);
    await clock.advance(5000);
    expect(machine.state.sum).toBe(6);
  });

  test('a bug in a timer is reported', async () => {
    const { runner, machine, clock, failures } = start();
    void runner.request((ticket) => machine.add(1, ticket, [timer('bug', 100)]));
    await clock.advance(100);
    expect(failures).toEqual([new Error('a bug')]);
  });
});

describe('requests to other nodes', () => {
  const ask = {
    kind: 'send',
    to: { kind: 'node', nodeId: 2 },
    request: 'how many?',
    id: 'count',
  } as const;

  test('are sent once the records before them are committed, and the machine gets the response', async () => {
    const { runner, machine, log, sender } = start();
    log.hold();
    void runner.request((ticket) => machine.add(1, ticket, [ask]));
    expect(sender.sends).toEqual([]);
    log.commit();
    runner.onHighWatermarkUpdated();
    expect(sender.sends.map((send) => send.effect)).toEqual([ask]);
    sender.sends[0]?.done({ kind: 'response', response: 4 });
    expect(machine.inputs).toEqual(['loaded', 'count response']);
    expect(machine.state.sum).toBe(5);
  });

  test("are sent even if the client's request has timed out", async () => {
    const { runner, machine, log, sender, clock } = start(1000);
    log.hold();
    void runner.request((ticket) => machine.add(1, ticket, [ask]));
    await clock.advance(2000);
    log.commit();
    runner.onHighWatermarkUpdated();
    expect(sender.sends).toHaveLength(1);
  });

  test('a response is handled again if the log rejects its records', async () => {
    const { runner, machine, log, sender, clock } = start();
    void runner.request((ticket) => machine.add(1, ticket, [ask]));
    log.rejection = 'storage';
    sender.sends[0]?.done({ kind: 'response', response: 4 });
    expect(machine.state.sum).toBe(1);
    log.rejection = undefined;
    await clock.advance(500);
    expect(machine.state.sum).toBe(5);
  });

  test('a response is ignored once another node is the leader', () => {
    const { runner, machine, sender } = start();
    void runner.request((ticket) => machine.add(1, ticket, [ask]));
    runner.close();
    sender.sends[0]?.done({ kind: 'response', response: 4 });
    expect(machine.inputs).toEqual(['loaded']);
  });
});

describe('transactions', () => {
  const marker = (outcome: 'commit' | 'abort') =>
    ({ producerId: 7, producerEpoch: 0, outcome, coordinatorEpoch: 1 }) as const;

  test('the records of a producer count once its commit marker is written', async () => {
    const { runner, machine, log } = start();
    const as = { producerId: 7, producerEpoch: 0 };
    void runner.request((ticket) => ({ ...machine.add(5, ticket), as }));
    expect(machine.state.sum).toBe(0);
    expect(log.entries[0]?.as).toEqual(as);
    const ended = watch(runner.completeTransaction(marker('commit')) as never);
    await settled();
    expect(ended.text).toBe('undefined @1');
    expect(machine.state.sum).toBe(5);
  });

  test('the records of an aborted transaction are discarded', async () => {
    const { runner, machine } = start();
    void runner.request((ticket) => ({
      ...machine.add(5, ticket),
      as: { producerId: 7, producerEpoch: 0 },
    }));
    await runner.completeTransaction(marker('abort'));
    expect(machine.state.sum).toBe(0);
    expect(machine.state.pending.size).toBe(0);
  });

  test('the response to a marker waits until it is committed, and a rejected marker changes nothing', async () => {
    const { runner, log } = start();
    log.hold();
    const waiting = watch(runner.completeTransaction(marker('commit')) as never);
    await settled();
    expect(waiting.text).toBe('waiting');
    log.rejection = 'not-leader';
    const rejected = watch(runner.completeTransaction(marker('commit')) as never);
    log.commit();
    runner.onHighWatermarkUpdated();
    await settled();
    expect([waiting.text, rejected.text]).toEqual(['undefined @0', 'not-leader']);
  });
});
