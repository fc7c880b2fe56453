/** A minimal state machine: it adds numbers, and requests can wait for a sum. */
import {
  type Decider,
  type Decision,
  type Effect,
  emptyDecision,
  type Now,
  type Outcome,
  type ReplayedAt,
  respond,
  type SendResult,
  type SoftState,
  type State,
  type StateMachine,
  type Ticket,
} from '../../src/state-machine/machine';

export interface Add {
  readonly add: number;
}

export interface Wait {
  readonly ticket: Ticket;
  readonly for: number;
}

class SumState implements State<Add> {
  sum = 0;
  lastOffset = -1;
  readonly pending = new Map<number, number>();

  replay(record: Add, at: ReplayedAt): void {
    if (Number.isNaN(record.add)) throw new Error('no number');
    this.lastOffset = at.offset;
    if (at.producerId === undefined) this.sum += record.add;
    else this.pending.set(at.producerId, (this.pending.get(at.producerId) ?? 0) + record.add);
  }

  replayMarker(producerId: number, _epoch: number, outcome: Outcome): void {
    if (outcome === 'commit') this.sum += this.pending.get(producerId) ?? 0;
    this.pending.delete(producerId);
  }
}

export class SumMachine implements StateMachine<Add, Wait>, SoftState<Wait>, Decider<Add, Wait> {
  readonly state = new SumState();
  readonly soft = this;
  readonly decider = this;
  readonly inputs: string[] = [];
  waits: Wait[] = [];

  apply(change: Wait): void {
    this.waits.push(change);
  }

  add(amount: number, ticket: Ticket | undefined, effects: readonly Effect[] = []): Decision<Add> {
    const sum = this.state.sum + amount;
    const reached = this.waits.filter((wait) => wait.for <= sum);
    const answers = [
      ...reached.map((wait) => wait.ticket),
      ...(ticket === undefined ? [] : [ticket]),
    ];
    return {
      records: [{ add: amount }],
      soft: [],
      effects: [
        ...answers.map((one): Effect => ({ kind: 'respond', ticket: one, response: sum })),
        ...effects,
      ],
    };
  }

  read(ticket: Ticket): Decision<never> {
    return respond(ticket, this.state.sum, this.state.lastOffset);
  }

  waitFor(sum: number, ticket: Ticket): Decision<Add, Wait> {
    return { records: [], soft: [{ ticket, for: sum }], effects: [] };
  }

  onLoaded(_now: Now): Decision<Add, Wait> {
    this.inputs.push('loaded');
    return emptyDecision;
  }

  onTimer(name: string, now: Now): Decision<Add, Wait> {
    this.inputs.push(`timer ${name} at ${now.nowMs}`);
    if (name === 'bug') throw new Error('a bug');
    return name.startsWith('add ') ? this.add(Number(name.slice(4)), undefined) : emptyDecision;
  }

  onResponse(id: string, result: SendResult): Decision<Add, Wait> {
    this.inputs.push(`${id} ${result.kind}`);
    return result.kind === 'response'
      ? this.add(Number(result.response), undefined)
      : emptyDecision;
  }
}
