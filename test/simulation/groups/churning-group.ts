/** A group of any kind whose processes leave, crash, freeze, fall behind and return. */
import { type ClientProcess, FinishingClient } from '../clients/client';
import { SESSION_TIMEOUT_MS } from './plan';

/** The member that runs in one process. */
export interface Participant {
  /** It still sends heartbeats, but is slow to revoke its assignment. */
  isBehind: boolean;
  isLeaving: boolean;
  /** Resolves when it has left. */
  run(): Promise<void>;
}

/** The services that the simulation provides to a group. */
export interface GroupContext {
  start(name: string): ClientProcess;
  failed(error: unknown): void;
}

export abstract class ChurningGroup extends FinishingClient {
  protected readonly supervisor: ClientProcess;

  constructor(
    name: string,
    private readonly meanFaultGapMs: number,
    protected readonly context: GroupContext,
  ) {
    super();
    this.supervisor = context.start(`${name}-supervisor`);
  }

  /** Runs one process after another. Resolves with the one that runs when the faults have ended. */
  protected async runSlot<One extends Participant>(
    name: string,
    create: (process: ClientProcess) => One,
  ): Promise<One> {
    const { random } = this.supervisor.platform;
    for (let count = 1; ; count += 1) {
      const process = this.context.start(`${name}.${count}`);
      const participant = create(process);
      const left = participant.run().catch(this.context.failed);
      for (;;) {
        await this.sleep(2 * this.meanFaultGapMs);
        if (this.isFinishing) return participant;
        if (random.below(3) > 0) break;
        if (random.below(2) === 0) participant.isBehind = true;
        else process.machine.proc?.pause();
        await this.sleep(2 * SESSION_TIMEOUT_MS);
        participant.isBehind = false;
        process.machine.proc?.resume();
      }
      participant.isLeaving = random.below(3) > 0;
      if (participant.isLeaving) await left;
      process.machine.crash('process-crash');
      await this.sleep(1000);
    }
  }

  protected sleep(maxMs: number): Promise<void> {
    const { clock, random } = this.supervisor.platform;
    return clock.sleep(1 + random.below(maxMs));
  }
}
