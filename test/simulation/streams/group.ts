/**
 * A streams group of several processes with several threads. It is idle once each task is active on
 * exactly one member, all standbys exist, and the commits of all these members are accepted.
 */
import type { ClientProcess } from '../clients/client';
import { ChurningGroup, type GroupContext, type Participant } from '../groups/churning-group';
import type { StreamsPlan, StreamsSlot } from './plan';
import { type TaskLedger, taskOf } from './task-ledger';
import { StreamThread } from './thread';

export class SimulatedStreamsGroup extends ChurningGroup {
  constructor(
    private readonly plan: StreamsPlan,
    private readonly ledger: TaskLedger,
    context: GroupContext,
  ) {
    super('streams', plan.meanFaultGapMs, context);
  }

  async run(): Promise<void> {
    const instances = await Promise.all(
      this.plan.slots.map((slot) =>
        this.runSlot(slot.name, (process) => new Instance(process, slot, this.ledger)),
      ),
    );
    const calmSince = this.ledger.now();
    const threads = instances.flatMap((instance) => instance.threads);
    while (!this.#isSettled(threads, calmSince)) await this.sleep(1000);
    for (const instance of instances) instance.isLeaving = true;
    this.rest();
  }

  #isSettled(threads: readonly StreamThread[], calmSince: number): boolean {
    const { partitions, standbys, slots } = this.plan;
    const holds = threads.flatMap((thread) => [...thread.holds.values()]);
    const active = new Set(holds.filter(({ role }) => role === 'active').map(taskOf));
    return (
      holds.every(({ until = 0 }) => until > calmSince) &&
      active.size === 2 * partitions &&
      holds.length - active.size === partitions * Math.min(standbys, slots.length - 1)
    );
  }
}

/** One process of the application. Its threads crash and freeze together. */
class Instance implements Participant {
  isBehind = false;
  isLeaving = false;
  readonly threads: readonly StreamThread[];

  constructor(process: ClientProcess, slot: StreamsSlot, ledger: TaskLedger) {
    const { clientId } = process.cluster;
    this.threads = Array.from({ length: slot.threads }, (_, index) => {
      const identity = {
        memberId: `${clientId}-${index}`,
        instanceId: slot.isStatic ? `${slot.name}-${index}` : null,
        processId: slot.keepsProcessId ? slot.name : clientId,
      };
      return new StreamThread(process, identity, this, ledger);
    });
  }

  async run(): Promise<void> {
    await Promise.all(this.threads.map((thread) => thread.run()));
  }
}
