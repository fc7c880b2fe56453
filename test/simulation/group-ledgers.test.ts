import { type Exchange, RecordLedger } from './share/record-ledger';
import { type TaskHold, TaskLedger } from './streams/task-ledger';

describe('the checks of a share group', () => {
  const create = () => new RecordLedger({ lockMs: 1000, deliveryLimit: 2, isReadCommitted: true });
  const at = (member: string, sentMs: number, leader = 'first'): Exchange => ({
    member,
    partition: 'queue-0',
    sentMs,
    receivedMs: sentMs + 10,
    leader,
    isDeposed: false,
  });
  const record = (outcome: 'commit' | 'abort') => [{ offset: 0, value: 'v', outcome }];

  function twoLocks(second: Exchange, renewal?: Exchange): void {
    const ledger = create();
    const first = ledger.delivered(at('a', 0), 0, 1, 'v');
    if (renewal !== undefined) ledger.confirmed(first, 'renew', renewal);
    ledger.kept(ledger.delivered(second, 0, 2, 'v'), 5000);
    ledger.kept(first, 5000);
  }

  test('a second lock is a violation only from the same leader, before the first expires', () => {
    expect(() => twoLocks(at('b', 500))).toThrow('two valid locks');
    expect(() => twoLocks(at('b', 500, 'second'))).not.toThrow();
    expect(() => twoLocks(at('b', 1000))).not.toThrow();
  });

  test('a renewal extends a lock, unless the lock may have expired before it', () => {
    expect(() => twoLocks(at('b', 1200), at('a', 900))).toThrow('two valid locks');
    expect(() => twoLocks(at('b', 1200), at('a', 995))).not.toThrow();
  });

  test('a leader must reject an acknowledgement while another member has the lock', () => {
    const ledger = create();
    const expired = ledger.delivered(at('a', 0), 0, 1, 'v');
    const valid = ledger.delivered(at('b', 1100), 0, 2, 'v');
    ledger.confirmed(expired, 'accept', at('a', 1200));
    expect(() => ledger.kept(valid, 1300)).toThrow('two valid locks');
  });

  test('no fetch that is sent after a confirmed acceptance may return the record', () => {
    const ledger = create();
    ledger.confirmed(ledger.delivered(at('a', 0), 0, 1, 'v'), 'accept', at('a', 100));
    expect(() => ledger.delivered(at('b', 105, 'second'), 0, 1, 'v')).not.toThrow();
    expect(() => ledger.delivered(at('b', 111, 'second'), 0, 1, 'v')).toThrow('was confirmed');
  });

  test('a record whose acceptance failed must use all its attempts', () => {
    const ledger = create();
    ledger.attempted('queue-0', 0);
    const lock = ledger.delivered(at('a', 0), 0, 1, 'v');
    ledger.sent(lock, 'accept');
    ledger.rejected(lock, 'accept');
    expect(() => ledger.verify('queue-0', record('commit'))).toThrow('after 1 attempts');
    expect(() => ledger.deadLetter('queue-0', 0)).toThrow('without a cause');
    ledger.attempted('queue-0', 0);
    expect(() => ledger.verify('queue-0', record('commit'))).not.toThrow();
    expect(() => ledger.verify('queue-0', record('abort'))).toThrow('not committed');
  });
});

describe('the checks of a streams group', () => {
  /** The first member has the active task from time 1 to time 5. */
  function withSecond(second: Partial<TaskHold>): void {
    const ledger = new TaskLedger();
    const task = { subtopologyId: 'count', partition: 0, role: 'active' } as const;
    ledger.confirmed({ ...task, member: 'b', processId: 'q', since: 3, ...second }, 9);
    ledger.confirmed({ ...task, member: 'a', processId: 'p', since: 1 }, 5);
  }

  test('a task may be active on a second member only after the last commit of the first', () => {
    expect(() => withSecond({})).toThrow('active on two current members');
    expect(() => withSecond({ since: 6 })).not.toThrow();
  });

  test('a standby must be in another process', () => {
    expect(() => withSecond({ role: 'standby' })).not.toThrow();
    expect(() => withSecond({ role: 'standby', processId: 'p' })).toThrow('twice');
  });
});
