/**
 * Checks docs/reference/differences.md: each probe runs against ottla and a strict ottla, and with
 * `--reference` against Apache Kafka. A claim without a probe counts as skipped, and its line says
 * why.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import { PERMANENT_DIFFERENCES } from '../../../src/settings/differences';
import { missingKafka } from '../../support/apache-kafka';
import type { ClientTestsSuite } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { CLAIMS } from './claims';
import { closeConnections } from './client';
import type { Claim, Probe } from './probe';
import { Target } from './target';

const titleOf = ({ row, claim }: Claim): string => `${row}: ${claim}`;

export const suites: readonly ClientTestsSuite[] = [
  suiteOf('differences', ['ottla', 'strict']),
  suiteOf('differences-kafka', ['kafka']),
];

function suiteOf(name: string, kinds: Target['kind'][]): ClientTestsSuite {
  const say = (line: string) => process.stdout.write(`${name}: ${line}\n`);
  const runTests: ClientTestsSuite['runTests'] = async ({ only = '' }) => {
    const claims = CLAIMS.filter((claim) => new RegExp(only).test(titleOf(claim)));
    const probes = claims.filter((claim) => 'observe' in claim);
    const results = await problemsWith(kinds, probes);
    const counts = { passed: 0, failed: 0, skipped: 0 };
    for (const [index, probe] of probes.entries()) {
      const problems = results[index] ?? [];
      counts[problems.length === 0 ? 'passed' : 'failed']++;
      say([(problems.length === 0 ? '' : 'FAILED ') + titleOf(probe), ...problems].join('\n  '));
    }
    for (const claim of claims.filter((claim) => 'reason' in claim)) {
      counts.skipped++;
      say(`NOT OBSERVED ${titleOf(claim)}. ${claim.reason}`);
    }
    return counts;
  };
  return { name, missing: missingKafka, runTests };
}

/** Runs all probes at the same time. Returns the problems of each. */
async function problemsWith(kinds: Target['kind'][], probes: Probe[]): Promise<string[][]> {
  const targets = kinds.map((kind) => new Target(kind));
  const results = probes.map(async (probe, index) => {
    const all = targets.map((target) => problemsOf(probe, target, `p${index}-`));
    return (await Promise.all(all)).flat();
  });
  const problems = await Promise.all(results);
  closeConnections();
  await Promise.all(targets.map((target) => target.stop()));
  return problems;
}

async function problemsOf(probe: Probe, target: Target, name: string): Promise<string[]> {
  const { kind } = target;
  const isAsKafka =
    kind === 'kafka' || (kind === 'strict' && !(probe.row in PERMANENT_DIFFERENCES));
  const expected = isAsKafka ? probe.kafka : probe.ottla;
  try {
    const seen = await withTimeout(probe.observe(target, name));
    if (isDeepStrictEqual(seen, expected)) return [];
    return [`${kind}: expected ${inspect(expected)}, but saw ${inspect(seen)}`];
  } catch (error) {
    return [`${kind}: ${error instanceof Error ? error.stack : error}`];
  }
}
