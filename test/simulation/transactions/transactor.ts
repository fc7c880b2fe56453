/**
 * A simulated transactional application. It runs one process after another. Processes crash, or are
 * stopped, replaced and continued later as zombies.
 */
import type { Platform } from '../../../src/platform/platform';
import { type ClientProcess, FinishingClient } from '../clients/client';
import type { History } from '../world/history';
import { Incarnation } from './incarnation';
import type { TransactorPlan } from './plan';
import type { TransactionHistory } from './transaction-history';

export interface TransactorOptions {
  readonly platform: Platform;
  readonly history: History;
  readonly transactions: TransactionHistory;
  readonly plan: TransactorPlan;
  readonly start: (name: string) => ClientProcess;
  /** Called when a zombie sees a violation. */
  readonly failed: (error: unknown) => void;
}

interface Running {
  readonly process: ClientProcess;
  readonly incarnation: Incarnation;
  readonly ended: Promise<'done' | 'fenced'>;
}

const LONGEST_STOP_MS = 12_000;
/** More zombies would only remove each other from the group. */
const MAX_ZOMBIES = 2;

export class SimulatedTransactor extends FinishingClient {
  readonly #options: TransactorOptions;
  readonly #zombies = new Set<Running>();
  #newest: Running | undefined;
  #count = 0;

  constructor(options: TransactorOptions) {
    super();
    this.#options = options;
  }

  /** Makes it exit when all input is processed. Zombies may still have to help with that. */
  override finish(): void {
    super.finish();
    this.#newest?.incarnation.finish();
    for (const { incarnation } of this.#zombies) incarnation.finish();
  }

  async run(): Promise<void> {
    for (;;) {
      const running = this.#begin();
      const end = await Promise.race([running.ended, this.#lifetime()]);
      if (end === 'fenced') continue;
      if (end === 'over') {
        await this.#replace(running);
        continue;
      }
      if ((await running.ended) === 'done') break;
    }
    await Promise.all([...this.#zombies].map(({ ended }) => ended));
    this.rest();
  }

  #begin(): Running {
    const { history, transactions, plan, start } = this.#options;
    this.#count += 1;
    const number = this.#count;
    const process = start(`${plan.name}.${number}`);
    const { platform, cluster } = process;
    const incarnation = new Incarnation({
      platform,
      cluster,
      history,
      transactions,
      plan,
      number,
    });
    if (this.isFinishing) incarnation.finish();
    this.#newest = { process, incarnation, ended: incarnation.run() };
    return this.#newest;
  }

  async #lifetime(): Promise<'over' | 'finishing'> {
    const { platform, plan } = this.#options;
    await platform.clock.sleep(1 + platform.random.below(2 * plan.meanLifeMs));
    return this.isFinishing ? 'finishing' : 'over';
  }

  /** Starts the next process immediately, or after a delay. */
  async #replace(running: Running): Promise<void> {
    const { clock, random } = this.#options.platform;
    const { machine } = running.process;
    const isMissedAfterMs = random.below(2) === 0 ? 0 : random.below(3000);
    if (random.below(2) === 0 || this.#zombies.size >= MAX_ZOMBIES) {
      machine.crash('process-crash');
    } else {
      this.#zombies.add(running);
      const isOver = (): void => void this.#zombies.delete(running);
      running.ended.then(isOver, (error: unknown) => this.#options.failed(error));
      // Some processes continue in parallel with their successors.
      const { proc } = machine;
      if (random.below(3) > 0) {
        proc?.pause();
        clock.setTimer(random.below(LONGEST_STOP_MS), () => proc?.resume());
      }
    }
    await clock.sleep(isMissedAfterMs);
  }
}
