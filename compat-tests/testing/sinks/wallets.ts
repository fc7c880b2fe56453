/** A wallet service reads `{ id }` from `deposits`, and inserts one row into PostgreSQL for it. */
import type { Library } from '../services/host';
import type { Check, Verdict } from './check';
import { INSERTS, type Table } from './database';
import type { ServiceSpec } from './fixture';

export const CRASH_POINTS = ['during a write', 'after a failed write', 'before a commit'] as const;
export type CrashPoint = (typeof CRASH_POINTS)[number];

export interface Design {
  readonly name: string;
  /** The number of rows for a deposit after a crash and a restart, wherever that is not 1. */
  readonly rowsAfterCrash: Partial<Record<CrashPoint, 0 | 2>>;
  /** By default, the insert is idempotent. */
  readonly insert?: string;
  readonly table?: Table;
}

/** It waits for its insert, retries after an error, and then commits. */
const CORRECT: Design = { name: 'correct', rowsAfterCrash: {} };

/** Each differs from the correct design in one respect. */
export const DESIGNS: readonly Design[] = [
  CORRECT,
  { name: 'commit first', rowsAfterCrash: { 'during a write': 0, 'after a failed write': 0 } },
  { name: 'not awaited', rowsAfterCrash: { 'during a write': 0, 'after a failed write': 0 } },
  { name: 'swallowed error', rowsAfterCrash: { 'after a failed write': 0 } },
  { name: 'not idempotent', rowsAfterCrash: { 'before a commit': 2 }, insert: INSERTS.plain },
  // A relay sends the rows of the outbox to `receipts`, independently of the commits.
  { name: 'outbox', rowsAfterCrash: {}, insert: INSERTS.withOutbox, table: 'outbox' },
];

export interface Platform {
  readonly name: string;
  readonly library: Library;
  /** The settings for immediate commits and a heartbeat every 200 ms. */
  readonly shortIntervals: object;
  /** With these settings, the group removes a killed member as soon as Kafka allows. */
  readonly shortSession: object;
  readonly options?: object;
}

export const PLATFORMS: readonly Platform[] = [
  {
    name: 'Node.js',
    library: 'kafkajs',
    // kafkajs sends no heartbeat while it waits for a fetch.
    shortIntervals: { heartbeatInterval: 200, maxWaitTimeInMs: 200 },
    shortSession: { sessionTimeout: 6000 },
  },
  {
    name: 'Python',
    library: 'Python frameworks',
    shortIntervals: { 'heartbeat.interval.ms': 200, 'enable.auto.commit': false },
    shortSession: { 'session.timeout.ms': 6000 },
  },
  {
    name: 'Spring',
    library: 'Java',
    shortIntervals: { 'heartbeat.interval.ms': 200 },
    shortSession: { 'session.timeout.ms': 6000 },
    options: { retriesForever: true },
  },
];

/** The verdict follows from what real crashes do, which crashes.ts tests. */
export function verdictOf({ rowsAfterCrash }: Design): Verdict {
  const rows = Object.values(rowsAfterCrash);
  if (rows.includes(0)) return 'loses messages';
  return rows.includes(2) ? 'repeats messages' : 'keeps its guarantee';
}

export function wallet(platform: Platform, design: Design, settings: object): ServiceSpec {
  const { name, insert = INSERTS.idempotent, table = 'ledger' } = design;
  const options = { design: name, insert, settings, start: 'earliest', ...platform.options };
  return { library: platform.library, name: 'wallet', options, table };
}

function verdictCheck(platform: Platform, design: Design): Check {
  const verdict = verdictOf(design);
  return {
    name: `check: ${platform.name}, ${design.name}: ${verdict}`,
    // Only a service that loses messages ends the check before its writes have failed for 30 s.
    isLong: platform.name !== 'Node.js' || verdict !== 'loses messages',
    matrix: `a wallet that ${verdict}`,
    service: wallet(platform, design, platform.shortIntervals),
    guarantee: 'exactly-once',
    target: 'sink',
    verdict,
  };
}

/** These show how long a check of the correct service takes in other setups. */
function durationChecks(platform: Platform): Check[] {
  const check = { ...verdictCheck(platform, CORRECT), matrix: 'durations' };
  const name = `duration: ${platform.name}, correct: ${check.verdict}`;
  const service = wallet(platform, CORRECT, {});
  const target = 'sink without fail';
  return [
    { ...check, name: `${name} without fail`, target, isLong: platform.name !== 'Node.js' },
    { ...check, name: `${name} with default intervals`, service },
    { ...check, name: `${name} with default intervals, without fail`, service, target },
  ];
}

export const WALLET_CHECKS: readonly Check[] = PLATFORMS.flatMap((platform) => [
  ...DESIGNS.map((design) => verdictCheck(platform, design)),
  ...durationChecks(platform),
]);
