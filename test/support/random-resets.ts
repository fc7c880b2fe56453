/**
 * A random sequence of writes, commits, resets, snapshots, restores and waits, while a real
 * consumer of the group `g` reads the topic `t`. It checks what the helpers guarantee about that
 * consumer.
 */
import { deepStrictEqual } from 'node:assert/strict';
import type { RunningBroker, RunningCluster, Snapshot } from '../../src';
import { eventually } from './eventually';
import { seededRandom } from './seeded-random';

export interface Service {
  /** The values that its handler has seen so far, with repeats. */
  seen(): readonly string[];
  /** Commits what the handler has seen. Missing if the client commits by itself. */
  commit?(): Promise<void>;
}

const LONG_TIMEOUT = { timeout: 120_000 };
const STEPS = [
  ...['produce', 'produce', 'produce', 'commit', 'wait', 'wait'],
  ...['reset', 'snapshot', 'restore', 'restore'],
] as const;

/** Rejects with the steps so far if a guarantee is violated. */
export async function runRandomResets(
  target: RunningBroker | RunningCluster,
  service: Service,
  seed: string,
  stepCount: number,
): Promise<void> {
  const random = seededRandom(seed);
  const snapshots: { snapshot: Snapshot; isProcessed: boolean }[] = [];
  const done: string[] = [];
  /** The values since the last reset or restore. */
  let fresh: string[] = [];
  /** False if a snapshot had unprocessed records, which a consumer may skip. */
  let mustCatchUp = true;
  let isProcessed = true;
  let count = 0;
  const timesSeen = (value: string) => service.seen().filter((one) => one === value).length;

  async function wait(): Promise<void> {
    if (service.commit || !mustCatchUp) {
      // Even then, a wait that comes too early must not resolve.
      if (await resolves(target.waitForIdle('g', { timeout: 0 }))) await expectAllSeen();
      await eventually(() => fresh.every((value) => timesSeen(value) > 0));
      await service.commit?.();
    }
    const waiting = target.waitForIdle('g', mustCatchUp ? LONG_TIMEOUT : { timeout: 100 });
    if (mustCatchUp) await waiting;
    isProcessed = await resolves(waiting);
    if (isProcessed) await expectAllSeen();
    const repeated = fresh.filter((value) => timesSeen(value) !== 1);
    deepStrictEqual(repeated, [], `the handler has not seen ${repeated} exactly once`);
  }

  async function expectAllSeen(): Promise<void> {
    const seen = new Set(service.seen());
    const messages = await target.messages('t', { as: 'string', ...LONG_TIMEOUT });
    const missing = messages.map(({ value }) => `${value}`).filter((value) => !seen.has(value));
    deepStrictEqual(missing, [], `waitForIdle resolved before the handler saw ${missing}`);
  }

  async function take(step: string): Promise<void> {
    if (step === 'produce') {
      const values = Array.from({ length: 1 + random(4) }, () => `v${count++}`);
      fresh.push(...values);
      isProcessed = false;
      const messages = values.map((value) => ({ value }));
      await target.produce('t', messages, LONG_TIMEOUT);
    } else if (step === 'commit') await service.commit?.();
    else if (step === 'wait') await wait();
    else if (step === 'snapshot')
      snapshots.push({ snapshot: await target.snapshot(), isProcessed });
    else {
      const saved = step === 'restore' ? snapshots[random(snapshots.length || 1)] : undefined;
      await (saved ? target.restore(saved.snapshot) : target.reset({ quietPeriod: 0 }));
      fresh = [];
      mustCatchUp = isProcessed = saved?.isProcessed ?? true;
    }
  }

  const steps = Array.from({ length: stepCount }, () => STEPS[random(STEPS.length)] as string);
  await target.waitForGroup('g', LONG_TIMEOUT);
  try {
    for (const step of [...steps, 'produce', 'wait', 'reset', 'produce', 'wait']) {
      done.push(step);
      await take(step);
    }
  } catch (error) {
    throw new Error(`Seed ${seed}, after ${done.join(' ')}: ${error}`, { cause: error });
  }
}

const resolves = (waiting: Promise<unknown>): Promise<boolean> =>
  waiting.then(
    () => true,
    (error: Error) => (error.name === 'TimeoutError' ? false : Promise.reject(error)),
  );
