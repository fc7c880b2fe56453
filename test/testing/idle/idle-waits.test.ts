/** How `waitForIdle()`, assertions and resets wait, and what they say about a busy service. */
import { formatText, LANGUAGES } from '../../../src/base/language';
import { getErrorText } from '../../../src/base/localized-error';
import { NotReadyError } from '../../../src/testing/helpers/wait';
import { IdleWaits } from '../../../src/testing/idle/idle-waits';
import { Progress } from '../../../src/testing/idle/progress';
import { resolveScope } from '../../../src/testing/idle/scope';
import { StallTimer } from '../../../src/testing/idle/stall-timer';
import { TestWorld } from '../../support/world';
import type { ScriptedConsumer } from './scripted-consumer';
import { NOW, ONCE, type SimulatedBroker, start, toOutcome, UNCOMMITTED } from './simulated-broker';

const DEFAULTS = { groups: undefined, ignoreGroups: [], ignoreTopics: [], quietPeriodMs: 50 };
const BILLING = { groups: ['billing'] };
const NEW_RECORDS = 'New records arrived during the wait.';

/** Creates waits whose diagnosis only names the groups. */
function createWaits(
  { cluster, clock }: SimulatedBroker,
  dependencies: Partial<ConstructorParameters<typeof IdleWaits>[2]> = {},
) {
  const waits = new IdleWaits(cluster, DEFAULTS, {
    waitTimeout: 1000,
    isServiceBlocked: () => false,
    afterRedeliveries: (read) => read(),
    diagnostics: {
      diagnoseGroups: async (groupIds) => [`diagnosis of [${groupIds}]`],
      diagnoseAll: async () => ['diagnosis of all'],
      saveFailures: async () => undefined,
    },
    ...dependencies,
  });
  return { waits, wait: { call: 'wait()', clock, ...ONCE } };
}

describe('rounds', () => {
  /** Before each poll, the group gets a new record, and commits all earlier ones. */
  function createSteadyTraffic(broker: SimulatedBroker, member: ScriptedConsumer) {
    let pollCount = 0;
    const afterRedeliveries = async <Result>(poll: () => Promise<Result>) => {
      await broker.writeAsClient('invoices');
      await member.commit('invoices', pollCount);
      pollCount += 1;
      return poll();
    };
    return { ...createWaits(broker, { afterRedeliveries }), countPolls: () => pollCount };
  }

  test('a record is followed to the next stage, whatever the order of their names', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.join('audit', 'invoices');
    await broker.write('orders');
    const outcome = broker.assertNoEmail({ timeout: 50 });
    await broker.clock.sleep(10);
    await broker.writeAsClient('invoices');
    await billing.commit('orders', 1);
    expect(await outcome).toContain('ms: group audit has not committed invoices-0 at offset 0');
    expect(await outcome).not.toContain(NEW_RECORDS);
  });

  test.each(['waitForIdle', 'beforeAssertion'] as const)(
    '%s ends with a warning when the groups have caught up 20 times',
    async (method) => {
      const broker = await start();
      const mailer = await broker.join('mailer', 'invoices');
      const { waits, wait, countPolls } = createSteadyTraffic(broker, mailer);
      await waits[method]({ ...wait, timeout: 500 });
      expect(countPolls()).toBe(21);
      expect(broker.warnings).toEqual([
        expect.stringMatching(/kept arriving.*20 times.*ignoreTopics/),
      ]);
    },
  );

  test('steady traffic does not hide a group that never commits', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.write('orders');
    const { waits, wait } = createSteadyTraffic(broker, await broker.join('mailer', 'invoices'));
    await expect(waits.waitForIdle({ ...wait, timeout: 300 })).rejects.toThrow(`${UNCOMMITTED}\n`);
  });

  test('a record that arrives during a round belongs to the next, and a timeout says so', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    const outcome = toOutcome(broker.waitForIdle({ timeout: 60 }));
    await broker.clock.sleep(10);
    await broker.write('orders');
    await broker.clock.sleep(10);
    await billing.commit('orders', 1);
    expect(await outcome).toContain(`orders-0 at offset 1\n${NEW_RECORDS}`);
    expect(await broker.assertNoEmail({ timeout: 20 })).not.toContain(NEW_RECORDS);
  });

  test('a timeout reports no new records if a round has only waited for a member', async () => {
    const broker = await start();
    const billing = await broker.connectConsumer('billing');
    const { memberId } = await billing.requestMemberId();
    await broker.write('orders');
    const outcome = toOutcome(broker.waitForIdle({ timeout: 60 }));
    await broker.clock.sleep(10);
    await billing.join(['orders'], 'range', memberId);
    expect(await outcome).toContain(UNCOMMITTED);
    expect(await outcome).not.toContain(NEW_RECORDS);
  });

  test("a producer's next transaction belongs to the next round", async () => {
    const broker = await start();
    const progress = new Progress(broker.cluster, resolveScope(DEFAULTS), jest.fn());
    const transaction = await broker.openTransaction('invoices');
    await progress.update();
    await progress.update();
    expect(progress.state.completedRounds).toBe(0);
    await transaction.commit();
    await broker.openTransaction('invoices');
    await progress.update();
    expect(progress.state).toMatchObject({ completedRounds: 1, work: [{ kind: 'transaction' }] });
  });

  test('rounds do not count while the input of the test reaches no group', async () => {
    const broker = await start();
    await broker.write('orders');
    const { traffic } = broker.cluster;
    const { waits, wait } = createWaits(broker, {
      afterRedeliveries(poll) {
        const write = { topics: ['emails'] };
        traffic.onWriteStarted(write);
        return poll().finally(() => traffic.onWriteEnded(write));
      },
    });
    const failure = await toOutcome(waits.waitForIdle({ ...wait, timeout: 500 }));
    expect(failure).toContain('a write to emails is still in progress');
    expect(failure).not.toContain(NEW_RECORDS);
  });
});

describe('input that reaches no group', () => {
  test('fails only waitForIdle(), unless it is allowed or ignored', async () => {
    const broker = await start();
    await broker.waitForIdle(ONCE);
    await broker.write('orders');
    await expect(broker.waitForIdle(ONCE)).rejects.toThrow(
      /produced to orders, but no running group reads it.*option allowNoInput$/m,
    );
    await broker.waitForIdle({ allowNoInput: true, ...ONCE });
    await broker.waitForIdle({ ignoreTopics: ['orders'], ...ONCE });
    expect(await broker.assertNoEmail()).toBe('passed');
  });

  test('is accepted once a client has written to any topic of a group', async () => {
    const broker = await start();
    const mailer = await broker.join('mailer', 'invoices', 'emails');
    await broker.join('audit', 'emails');
    await broker.write('orders');
    await expect(broker.waitForIdle(ONCE)).rejects.toThrow(
      'to orders, but nothing was written to emails, invoices.',
    );
    await broker.writeAsClient('invoices');
    await mailer.commit('invoices', 1);
    await broker.waitForIdle(ONCE);
    expect(broker.warnings).toEqual([]);
  });

  test("counts a client's write only if its topic looks mistyped", async () => {
    const broker = await start();
    await broker.join('billing', 'order', 'emails');
    await broker.writeAsClient('invoices');
    await broker.waitForIdle(ONCE);
    await broker.writeAsClient('orders');
    await expect(broker.waitForIdle(ONCE)).rejects.toThrow('produced to orders, but nothing');
  });

  test('gets a warning for a similar topic if the groups had other input', async () => {
    const broker = await start({ topics: ['orders', 'order'] });
    const billing = await broker.join('billing', 'orders');
    await Promise.all([broker.write('orders'), broker.write('order')]);
    await billing.commit('orders', 1);
    await broker.waitForIdle({ allowNoInput: true, ...ONCE });
    await broker.waitForIdle({ ignoreTopics: ['order'], ...ONCE });
    expect(broker.warnings).toEqual([]);
    await broker.waitForIdle(ONCE);
    await (await broker.join('audit', 'order')).commit('order', 1);
    await broker.waitForIdle(ONCE);
    expect(broker.warnings).toEqual([
      'ottla: the test has produced to order, but billing reads orders.\n',
    ]);
  });
});

describe('options', () => {
  test('options choose the groups and the topics', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.join('mailer', 'invoices');
    await broker.write('orders');
    const expectNone = (options: object) =>
      broker.expectMessages('emails', 0, { ...NOW, ...options });
    await expectNone({ groups: ['mailer'] });
    await expectNone({ ignoreGroups: ['bill*'] });
    await expectNone({ ignoreTopics: ['orders'] });
    await expect(expectNone({ ignoreGroups: ['bill', 'billin.'] })).rejects.toThrow(UNCOMMITTED);
    await expect(broker.waitForIdle(['mailer', 'billing'], ONCE)).rejects.toThrow(
      `waitForIdle(['mailer', 'billing']) timed out after 0 ms: ${UNCOMMITTED}`,
    );
    await expect(broker.waitForIdle('biling', ONCE)).rejects.toThrow(
      '(existing groups: billing, mailer)',
    );
  });

  test.each([{ ignoreGroups: ['billing'] }, { ignoreTopics: ['x', 'ord*'] }])(
    'the broker option %j applies to all waits',
    async (options) => {
      const broker = await start({ ...options, resetQuietPeriod: 1 });
      await broker.join('billing', 'orders');
      await broker.write('orders');
      await broker.expectMessages('invoices', 0, { ...NOW, ignoreGroups: ['other'] });
      await broker.reset();
      expect(broker.warnings).toEqual([]);
    },
  );

  test("the groups of a call replace the broker's, in assertions and in waitForIdle()", async () => {
    const broker = await start({ groups: ['mailer'], ignoreGroups: ['bill*'] });
    await broker.join('billing', 'orders');
    await broker.join('mailer', 'invoices');
    await broker.write('orders');
    expect(await broker.assertNoEmail()).toBe('passed');
    await broker.expectIdle();
    expect(await broker.assertNoEmail(BILLING)).toContain(UNCOMMITTED);
    await broker.expectBusy(UNCOMMITTED, BILLING);
  });

  test('an empty list waits for no group and no transaction', async () => {
    const broker = await start({ groups: [], resetQuietPeriod: 1 });
    await broker.join('billing', 'orders');
    await broker.write('orders');
    await broker.openTransaction('orders');
    expect(await broker.assertNoEmail()).toBe('passed');
    await broker.waitForIdle(ONCE);
    await broker.reset();
    expect(broker.warnings).toEqual([expect.stringContaining('waitForIdle() did not wait')]);
  });

  test('a call that turns the wait off gets no warning, and one with groups turns it on', async () => {
    const broker = await start({ groups: [] });
    await broker.write('orders');
    await broker.waitForIdle({ groups: [], ...ONCE });
    await broker.expectBusy('group billing does not exist', BILLING);
    expect(broker.warnings).toEqual([]);
  });

  test('explain() covers the named groups that are not ignored', async () => {
    const broker = await start({ groups: ['billing', 'mailer'], ignoreGroups: ['bill*'] });
    expect(await broker.explain()).toMatchObject([{ group: 'mailer', isProblem: true }]);
    expect(createWaits(broker).waits.namedGroups).toEqual([]);
  });
});

test.each([
  [{ hold: true }, 'passed'],
  [{ error: 'NOT_COORDINATOR' }, 'passed'],
  [{ error: 'NOT_COORDINATOR', times: 2 }, UNCOMMITTED],
] as const)(
  'after a commit has hit the fault %j, an assertion ends with: %s',
  async (effect, outcome) => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    const fault = await broker.inject({ api: 'OffsetCommit', ...effect });
    expect(await broker.assertNoEmail()).toContain(UNCOMMITTED);
    const commit = billing.commit('orders', 1);
    await broker.clock.sleep(10);
    expect(await broker.assertNoEmail()).toContain(outcome);
    await broker.expectBusy(UNCOMMITTED);
    await fault.remove();
    await commit;
  },
);

test('a pending redelivery delays all waits except that of a reset', async () => {
  const broker = await start();
  const afterRedeliveries = () => Promise.reject(new NotReadyError('redelivering'));
  const { waits, wait } = createWaits(broker, { afterRedeliveries });
  await expect(waits.waitForIdle(wait)).rejects.toThrow('redelivering');
  await expect(waits.beforeAssertion(wait)).rejects.toThrow('redelivering');
  await waits.beforeReset();
  expect(broker.warnings).toEqual([]);
});

describe('a pattern in groups', () => {
  test('covers each matching group that is not ignored, and no other', async () => {
    const broker = await start({ groups: ['billing*'] });
    await broker.join('billing', 'orders');
    await broker.join('billing-retry', 'invoices');
    await broker.join('probe', 'invoices');
    await broker.write('invoices');
    expect(await broker.assertNoEmail()).toContain('group billing-retry has not committed');
    expect(await broker.assertNoEmail({ ignoreGroups: ['*-retry'] })).toBe('passed');
  });

  test('fails an assertion, but no reset, if it matches no group', async () => {
    const broker = await start({ groups: ['billing', 'mail*'] });
    await broker.join('billing', 'orders');
    expect(await broker.assertNoEmail()).toContain('group mail* does not exist');
    await broker.reset();
    expect(broker.warnings).toEqual([]);
  });

  test('makes a reset wait for the matching groups', async () => {
    const broker = await start({ groups: ['bill*'], resetQuietPeriod: 50 });
    await broker.join('billing', 'orders');
    await broker.write('orders');
    await broker.reset();
    expect(broker.warnings).toEqual([expect.stringContaining(UNCOMMITTED)]);
  });
});

describe('the error of a timeout', () => {
  test('an assertion fails with the group, the record and the option that ignores it', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.write('orders');
    const { message } = await broker.expectMessages('invoices', 0, NOW).catch((error) => error);
    expect(message).toContain(`expectMessages('invoices', 0) timed out after 0 ms: ${UNCOMMITTED}`);
    expect(message).toContain('add its group to the option ignoreGroups');
    expect(message).toContain('docs/guides/clients.md');
    // No setting is right for all clients.
    expect(message).not.toMatch(/\w\.\w+=/);
  });

  test('names only the blocking group, and the assertion passes with its advice', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.join('probe', 'invoices');
    await broker.write('invoices');
    const outcome = await broker.assertNoEmail();
    expect(outcome).toContain('group probe has not committed');
    expect(outcome).not.toContain('billing');
    expect(await broker.assertNoEmail({ ignoreGroups: ['probe'] })).toBe('passed');
    await broker.write('orders');
    await broker.openTransaction('orders');
    expect(await broker.assertNoEmail()).toContain('keeps a transaction open, pass groups: [] in');
    expect(await broker.assertNoEmail({ groups: [] })).toBe('passed');
  });

  test('has a diagnosis of the first three busy groups, or else of the named ones', async () => {
    const broker = await start();
    for (const groupId of ['e', 'd', 'c', 'b']) await broker.join(groupId, 'orders');
    await broker.join('a', 'invoices');
    await Promise.all([broker.write('orders', 0), broker.write('orders', 1)]);
    const { waits, wait } = createWaits(broker);
    await expect(waits.waitForIdle(wait)).rejects.toThrow('diagnosis of [b,c,d]');
    await expect(waits.waitForIdle({ ...wait, groups: ['a', 'e'] })).rejects.toThrow('of [e]');
    await expect(waits.waitForIdle({ ...wait, groups: ['a', 'x'] })).rejects.toThrow('of [a,x]');
  });

  test("names the options of the failed helper in the caller's language", async () => {
    const broker = await start();
    const { waits, wait } = createWaits(broker);
    const toJava = (error: unknown) => formatText(getErrorText(error), LANGUAGES.get('java'));
    await broker.write('orders');
    expect(await waits.waitForIdle(wait).catch(toJava)).toContain('new Idle().allowNoInput()');
    await broker.join('billing', 'orders');
    expect(await waits.waitForIdle(wait).catch(toJava)).toContain('new Idle().groups()');
    expect(await waits.beforeAssertion(wait).catch(toJava)).toContain('new Where().groups()');
  });
});

describe('the warning about a slow commit', () => {
  /** Returns a wait that polls twice, more than a second apart. */
  function createSlowPolls(broker: SimulatedBroker) {
    const { waits, wait } = createWaits(broker, {
      afterRedeliveries: (poll) => broker.clock.sleep(1000).then(poll),
    });
    return (options = {}) =>
      expect(waits.waitForIdle({ ...wait, timeout: 1, ...options })).rejects.toThrow('timed out');
  }

  test('is due one second after the start of the round', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.write('orders');
    const onSlowCommit = jest.fn();
    const progress = new Progress(broker.cluster, resolveScope(DEFAULTS), onSlowCommit);
    const pollAfter = (delayMs: number) =>
      broker.clock.sleep(delayMs).then(() => progress.update());
    await pollAfter(100);
    await pollAfter(990);
    expect(onSlowCommit).not.toHaveBeenCalled();
    await pollAfter(10);
    expect(onSlowCommit).toHaveBeenCalledTimes(1);
  });

  test('comes once for each group, with the advice for its client', async () => {
    const broker = await start();
    const assignors = { billing: 'range', kafkajs: 'RoundRobinAssigner', totals: 'stream' };
    for (const [groupId, assignor] of Object.entries(assignors)) {
      await (await broker.connectConsumer(groupId)).join(['orders'], assignor);
    }
    await broker.write('orders');
    await broker.write('invoices');
    await (await broker.join('skipping', 'invoices')).fetch(['invoices'], 1n);
    const pollTwice = createSlowPolls(broker);
    await Promise.all([pollTwice(), pollTwice()]);
    expect(broker.warnings).toEqual([
      expect.stringMatching(/billing.*commit soon after its handler.*guides\/clients\.md/),
      expect.stringMatching(/totals.*commit\.interval\.ms=100/),
    ]);
  });

  test('states the time to rejoin of a disconnected group, unless it is named', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    const pollTwice = createSlowPolls(broker);
    await pollTwice(BILLING);
    await billing.leave();
    await pollTwice(BILLING);
    expect(broker.warnings).toEqual([expect.stringContaining('took more than a second')]);
    await pollTwice();
    expect(broker.warnings[1]).toMatch(
      /orders-0.* 7 s to rejoin.*'billing' to the option ignoreGroups/,
    );
  });
});

describe('reset()', () => {
  const GAVE_UP = expect.stringMatching(/a reset gave up waiting.*waitForIdle.*resetQuietPeriod/);
  /** Timers round this up, so the action comes 20 ms after a measured reset has started. */
  const ACTION_DELAY_MS = 21;

  /** Returns how long a reset takes in simulated time. */
  async function measureResetMs(broker: SimulatedBroker, options = {}): Promise<number> {
    // Timers fire at multiples of 10 ms, so only a start at such a time gives exact results.
    await broker.clock.sleep(1);
    const startMs = broker.clock.monotonicMs();
    await broker.reset(options);
    return broker.clock.monotonicMs() - startMs;
  }

  type Action = (broker: SimulatedBroker, billing: ScriptedConsumer) => Promise<unknown>;
  test.each<[string, number, Action]>([
    ['a commit', 80, (_, billing) => billing.commit('orders', 1)],
    ['a write', 80, (broker) => broker.writeAsClient('orders')],
    ['a commit without progress', 50, (_, billing) => billing.commit('orders', 0)],
    ['a write to an ignored topic', 50, (broker) => broker.writeAsClient('emails')],
  ])(
    'with %s in its quiet period of 50 ms, gives up after %d ms',
    async (_what, durationMs, act) => {
      const broker = await start({ resetQuietPeriod: 50, ignoreTopics: ['emails'] });
      const billing = await broker.join('billing', 'orders');
      await Promise.all([broker.write('orders'), broker.write('orders')]);
      const reset = measureResetMs(broker);
      await broker.clock.sleep(ACTION_DELAY_MS);
      await act(broker, billing);
      expect(await reset).toBe(durationMs);
      expect(broker.warnings).toEqual([GAVE_UP]);
    },
  );

  test('ends without a warning when the service has finished', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    const reset = measureResetMs(broker);
    await broker.clock.sleep(ACTION_DELAY_MS);
    await billing.commit('orders', 1);
    expect(await reset).toBe(30);
    expect(broker.warnings).toEqual([]);
  });

  test('gives up with a single warning, and later failures do not blame it', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    for (let count = 0; count < 2; count++) {
      await broker.write('orders');
      await broker.reset({ quietPeriod: 1 });
    }
    expect(broker.warnings).toEqual([expect.stringContaining(UNCOMMITTED)]);
    const failure = await broker.waitForMessages('emails', 1, ONCE).catch(String);
    expect(failure).toContain('0 of 1 message');
    expect(failure).not.toContain(UNCOMMITTED);
  });

  test('gives up at the timeout of waits, and does not wait with a quiet period of 0', async () => {
    const broker = await start({ waitTimeout: 50, resetQuietPeriod: 3_600_000 });
    await broker.join('billing', 'orders');
    await broker.write('orders');
    expect(await measureResetMs(broker, { quietPeriod: 0 })).toBe(0);
    expect(broker.warnings).toEqual([]);
    await broker.write('orders');
    expect(await measureResetMs(broker)).toBe(50);
    expect(broker.warnings).toEqual([GAVE_UP]);
  });

  test('does not wait for a group that has disconnected, nor does the next test', async () => {
    const broker = await start();
    await (await broker.join('billing', 'orders')).leave();
    await broker.write('orders');
    await broker.reset({ quietPeriod: 100 });
    expect(broker.warnings).toEqual([]);
    await broker.write('orders');
    await broker.expectIdle();
  });

  test('waits for a consumer that has left its group, but only until it disconnects', async () => {
    const broker = await start({ resetQuietPeriod: 2000 });
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    await billing.fetch(['orders']);
    await billing.leave({ staysConnected: true });
    const reset = measureResetMs(broker);
    await broker.clock.sleep(1100);
    await billing.disconnect();
    expect(await reset).toBeGreaterThanOrEqual(1100);
    expect(broker.warnings).toEqual([]);
  });

  test('does not wait for skipped records', async () => {
    const broker = await start({ resetQuietPeriod: 1 });
    await broker.write('orders');
    await (await broker.join('billing', 'orders')).fetch(['orders'], 1n);
    await broker.reset();
    expect(broker.warnings).toEqual([]);
  });

  test('waits for a transaction only if a group is running', async () => {
    const broker = await start();
    const { waits } = createWaits(broker);
    await broker.openTransaction('invoices');
    await waits.beforeReset();
    expect(broker.warnings).toEqual([]);
    await broker.join('billing', 'orders');
    await waits.beforeReset();
    expect(broker.warnings).toEqual([GAVE_UP]);
  });

  test('waits only for named groups that are connected, and clears all', async () => {
    const broker = await start({
      groups: ['absent', 'stopped', 'early', 'billing'],
      resetQuietPeriod: 100,
    });
    await broker.join('early', 'not-created');
    await broker.join('billing', 'orders');
    await broker.join('probe', 'invoices');
    const stopped = await broker.join('stopped', 'invoices');
    await stopped.commit('invoices', 0);
    await stopped.leave();
    await broker.write('invoices');
    await broker.reset();
    expect(broker.warnings).toEqual([]);
    expect(await broker.messages('invoices')).toEqual([]);
    await broker.write('orders');
    await broker.reset();
    expect(broker.warnings).toEqual([expect.stringContaining(UNCOMMITTED)]);
  });

  test('fails at once for an error that waiting cannot end', async () => {
    const broker = await start();
    await broker.stop();
    await expect(createWaits(broker).waits.beforeReset()).rejects.toThrow('has been stopped');
  });
});

describe('snapshot()', () => {
  const GAVE_UP = expect.stringMatching(/a snapshot gave up waiting.*waitForIdle.*ignoreGroups/);

  async function startBusyService() {
    const broker = await start({ resetQuietPeriod: 50 });
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    return { broker, billing };
  }

  test('saves the output of a service together with its commit', async () => {
    const { broker, billing } = await startBusyService();
    await broker.writeAsClient('invoices');
    const snapshot = broker.snapshot();
    await broker.clock.sleep(20);
    await billing.commit('orders', 1);
    await billing.leave();
    await broker.restore(await snapshot);
    const [group] = await broker.groups();
    expect(group?.partitions[0]).toMatchObject({ topic: 'orders', committedOffset: 1 });
    expect(broker.warnings).toEqual([]);
  });

  test('gives up with a single warning of its own, and keeps the faults', async () => {
    const { broker } = await startBusyService();
    await broker.inject({ api: 'Produce', latency: 1, optional: true });
    await broker.snapshot();
    await broker.snapshot();
    expect(broker.warnings).toEqual([GAVE_UP]);
    expect(broker.warnings[0]).toContain(UNCOMMITTED);
    expect(broker.cluster.traffic.listFaults()).toMatchObject([{ isOver: false }]);
  });

  test.each([{ hold: true }, { error: 'NOT_COORDINATOR' }] as const)(
    'stops waiting without a warning when the fault %j blocks the service',
    async (effect) => {
      const { broker, billing } = await startBusyService();
      const fault = await broker.inject({ api: 'OffsetCommit', ...effect });
      const snapshot = broker.snapshot();
      await broker.clock.sleep(10);
      const commit = billing.commit('orders', 1);
      await snapshot;
      expect(broker.warnings).toEqual([]);
      await fault.remove();
      await commit;
    },
  );
});

test('a stall counts from the creation of its timer until there is an observation', () => {
  const { clock } = new TestWorld().machine('broker');
  expect(new StallTimer(clock).lastChangeMs).toBe(clock.monotonicMs());
});
