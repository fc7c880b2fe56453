/**
 * A group whose members leave, crash, freeze, fall behind and return. When it is told to finish,
 * that ends. It is idle once each partition has exactly one owner whose commits are accepted.
 */
import { type ClientProcess, FinishingClient } from '../clients/client';
import { GroupMember } from './member';
import type { Ownership } from './ownership';
import { type GroupPlan, SESSION_TIMEOUT_MS } from './plan';

export class SimulatedGroup extends FinishingClient {
  readonly #supervisor: ClientProcess;

  constructor(
    private readonly plan: GroupPlan,
    private readonly ownership: Ownership,
    private readonly start: (name: string) => ClientProcess,
    private readonly failed: (error: unknown) => void,
  ) {
    super();
    this.#supervisor = start('group-supervisor');
  }

  async run(): Promise<void> {
    const members = await Promise.all(this.plan.slots.map((slot) => this.#runSlot(slot)));
    const calmSince = this.ownership.now();
    const isSettled = (): boolean => {
      const holds = members.flatMap((member) => [...member.holds.values()]);
      const working = holds.filter((hold) => this.ownership.isConfirmedAfter(hold, calmSince));
      const owned = new Set(working.map(({ partition }) => partition));
      return holds.length === this.plan.partitions && owned.size === this.plan.partitions;
    };
    while (!isSettled()) await this.#sleep(1000);
    for (const member of members) member.isLeaving = true;
    this.rest();
  }

  /** Resolves with the member that runs when the faults have ended. */
  async #runSlot({ name, isStatic }: GroupPlan['slots'][number]): Promise<GroupMember> {
    const { kinds, partitions, meanCalmMs } = this.plan;
    const { random } = this.#supervisor.platform;
    for (let count = 1; ; count += 1) {
      const process = this.start(`${name}.${count}`);
      const kind = kinds[random.below(kinds.length)] ?? 'consumer';
      const member = new GroupMember(
        process,
        kind,
        isStatic ? name : null,
        partitions,
        this.ownership,
      );
      const left = member.run().catch(this.failed);
      for (;;) {
        await this.#sleep(2 * meanCalmMs);
        if (this.isFinishing) return member;
        if (random.below(3) > 0) break;
        if (random.below(2) === 0) member.isBehind = true;
        else process.machine.life?.pause();
        await this.#sleep(2 * SESSION_TIMEOUT_MS);
        member.isBehind = false;
        process.machine.life?.resume();
      }
      member.isLeaving = random.below(3) > 0;
      if (member.isLeaving) await left;
      process.machine.crash('process-crash');
      await this.#sleep(1000);
    }
  }

  #sleep(maxMs: number): Promise<void> {
    const { clock, random } = this.#supervisor.platform;
    return clock.sleep(1 + random.below(maxMs));
  }
}
