/**
 * The services of the matrix. Each reads `orders` in the group `billing`, and writes one message to
 * `invoices` for each order. Their code is in ../services, in the files named after billing.
 */

export type Client = 'kafkajs' | 'librdkafka' | 'Java' | 'Spring' | 'Streams' | 'kafka-go';

/** The expected result of `checkGuarantee`. */
export type Verdict = 'holds' | 'loses' | 'repeats';

export interface Service {
  readonly variant: string;
  readonly claims: 'at-least-once' | 'exactly-once';
  readonly verdict: Verdict;
  readonly clients: readonly Client[];
  /** By default, the verdict is the same with each group protocol. */
  readonly protocols?: readonly 'classic'[];
  /** The check sees `invoices` only through the option `sink`. */
  readonly usesSink?: true;
  /** Short runs test each client with one correct and one broken service. */
  readonly isInShortRun?: true;
}

const CONSUMERS: readonly Client[] = ['kafkajs', 'librdkafka', 'Java', 'Spring'];
export const CLIENTS: readonly Client[] = [...CONSUMERS, 'Streams'];

const claiming =
  (claims: Service['claims']) =>
  (variant: string, verdict: Verdict, clients: readonly Client[]): Service => ({
    variant,
    claims,
    verdict,
    clients,
  });
const atLeastOnce = claiming('at-least-once');
const exactlyOnce = claiming('exactly-once');

/**
 * Each fix that the check suggests is the code of a correct service: `awaits` for early commits,
 * ignored errors and acks=0, and `transaction` for repeated outputs. The fixes for a sink are
 * `awaits-own-producer` and the services in ../sinks.
 */
export const SERVICES: readonly Service[] = [
  // It commits once its writes are acknowledged, and retries after an error. Streams stops.
  { ...atLeastOnce('awaits', 'holds', CLIENTS), isInShortRun: true },
  atLeastOnce('commits-after', 'holds', ['kafkajs']),
  // The classic consumer commits only at the start of poll(), so it is enough to flush and to check
  // before the next one. With KIP-848, a background thread of Java's client 4.4 sends that commit,
  // and it sometimes includes the records of the same poll().
  { ...atLeastOnce('automatic-commits', 'holds', ['Java']), protocols: ['classic'] },
  atLeastOnce('stores-in-callback', 'holds', ['librdkafka']),
  atLeastOnce('acknowledges-in-callback', 'holds', ['Spring']),
  // After an error, it leaves its group without a commit.
  atLeastOnce('crashes', 'holds', CONSUMERS),
  atLeastOnce('dead-letters', 'holds', CONSUMERS),
  exactlyOnce('transaction', 'holds', CLIENTS),
  // Its processor waits for a write outside Streams, as for a database.
  { ...atLeastOnce('awaits-own-producer', 'holds', ['Streams']), usesSink: true },

  atLeastOnce('does-not-await', 'loses', CONSUMERS),
  atLeastOnce('commits-first', 'loses', CONSUMERS),
  // In Streams, its ProductionExceptionHandler continues.
  { ...atLeastOnce('swallows-errors', 'loses', CLIENTS), isInShortRun: true },
  // These leave the commits to the client.
  atLeastOnce('does-not-flush', 'loses', ['librdkafka', 'Java']),
  atLeastOnce('flushes-with-automatic-commits', 'loses', ['librdkafka']),
  atLeastOnce('sends-later', 'loses', ['kafkajs']),
  atLeastOnce('own-producer', 'loses', ['Streams']),
  // Spring's default handlers skip an order after ten attempts.
  atLeastOnce('handler-skips', 'loses', ['Spring']),
  exactlyOnce('transaction-handler-skips', 'loses', ['Spring']),
  // It does not rewind after an abort, so its next transaction commits the skipped orders too.
  exactlyOnce('aborts-and-continues', 'loses', ['kafkajs', 'librdkafka', 'Java']),
  exactlyOnce('offsets-before-transaction', 'loses', CONSUMERS),
  exactlyOnce('offsets-after-transaction', 'repeats', CONSUMERS),
  exactlyOnce('awaits', 'repeats', CLIENTS),
];
