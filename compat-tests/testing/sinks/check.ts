/** Calls `checkGuarantee` as a user's test does. */

import type { Postgres } from '../../support/postgres';
import type { HostPool } from '../services/host';
import { Fixture, type ServiceSpec } from './fixture';

export type Verdict = 'keeps its guarantee' | 'loses messages' | 'repeats messages';

export interface Check {
  /** What must be true. */
  readonly name: string;
  readonly isLong: boolean;
  readonly matrix: string;
  readonly service: ServiceSpec;
  readonly guarantee: 'at-least-once' | 'exactly-once';
  readonly target: 'sink' | 'sink without fail' | 'topic';
  readonly verdict: Verdict;
  /** Code that the suggested fix must contain. */
  readonly suggests?: string;
}

/** Returns the summary or the error message. Both start with the verdict. */
async function reportOf({ guarantee, target }: Check, fixture: Fixture): Promise<string> {
  const { broker, group, deposit: produce } = fixture;
  const { count, block, fail } = fixture.database;
  const effects = {
    sink: { sink: { count, block, fail } },
    'sink without fail': { sink: { count, block } },
    topic: { outputs: ['receipts'] },
  }[target];
  try {
    const { summary } = await broker.checkGuarantee({ group, guarantee, produce, ...effects });
    return `${group} keeps its guarantee: ${summary}`;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Returns how many milliseconds `checkGuarantee` took. Rejects if its verdict is wrong. */
export async function runCheck(check: Check, postgres: Postgres, hosts: HostPool): Promise<number> {
  const host = await hosts.get(check.service.library);
  const fixture = await Fixture.create(postgres, check.service);
  try {
    const service = await fixture.startService(host);
    const startedAt = Date.now();
    const report = await reportOf(check, fixture);
    const durationMs = Date.now() - startedAt;
    await service.stop();
    const hasVerdict = report.startsWith(`${fixture.group} ${check.verdict}`);
    if (hasVerdict && report.includes(check.suggests ?? '')) return durationMs;
    const events = [...new Set(service.events)].slice(-8).join('\n');
    throw new Error(`${report}\nLast events of the service:\n${events}`);
  } finally {
    await fixture.close();
  }
}
