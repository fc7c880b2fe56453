/**
 * The services of the matrix. Each reads `orders` in the group `billing`, and writes one message to
 * `invoices` for each order. Their code is in kafkajs.mjs, librdkafka.py and the Java files.
 */

export type Client = 'kafkajs' | 'librdkafka' | 'Java' | 'Spring' | 'Streams';

/** What the check must say: that the guarantee holds, or that billing loses or repeats messages. */
export type Verdict = 'holds' | 'loses' | 'repeats';

export interface Service {
  readonly variant: string;
  readonly claims: 'at-least-once' | 'exactly-once';
  readonly verdict: Verdict;
  readonly clients: readonly Client[];
  /** By default, the verdict is the same with each group protocol. */
  readonly protocols?: readonly 'classic'[];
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

export const SERVICES: readonly Service[] = [
  // It commits once its writes are acknowledged, and tries again after an error. Streams stops.
  atLeastOnce('awaits', 'holds', CLIENTS),
  atLeastOnce('commits-after', 'holds', ['kafkajs']),
  // The classic consumer commits only at the start of poll(), so it is enough to flush and to check
  // before the next one. With KIP-848, a thread of Java's client 4.4 makes that commit, and it
  // sometimes includes the records of the same poll().
  { ...atLeastOnce('automatic-commits', 'holds', ['Java']), protocols: ['classic'] },
  atLeastOnce('stores-in-callback', 'holds', ['librdkafka']),
  atLeastOnce('acknowledges-in-callback', 'holds', ['Spring']),
  // After an error, it leaves its group without a commit.
  atLeastOnce('crashes', 'holds', CONSUMERS),
  atLeastOnce('dead-letters', 'holds', CONSUMERS),
  exactlyOnce('transaction', 'holds', CLIENTS),

  atLeastOnce('does-not-await', 'loses', CONSUMERS),
  atLeastOnce('commits-first', 'loses', CONSUMERS),
  // In Streams, its ProductionExceptionHandler continues.
  atLeastOnce('swallows-errors', 'loses', CLIENTS),
  // These leave the commits to the client.
  atLeastOnce('does-not-flush', 'loses', ['librdkafka', 'Java']),
  atLeastOnce('flushes-with-automatic-commits', 'loses', ['librdkafka']),
  atLeastOnce('sends-later', 'loses', ['kafkajs']),
  atLeastOnce('own-producer', 'loses', ['Streams']),
  // These skip an order after one attempt. Spring's default handlers do so after ten. The check
  // does not find that, because its errors end sooner.
  atLeastOnce('handler-skips', 'loses', ['Spring']),
  exactlyOnce('transaction-handler-skips', 'loses', ['Spring']),
  // It does not go back after an abort, so its next transaction commits the skipped orders too.
  exactlyOnce('aborts-and-goes-on', 'loses', ['kafkajs', 'librdkafka', 'Java']),
  exactlyOnce('offsets-before-transaction', 'loses', CONSUMERS),
  exactlyOnce('offsets-after-transaction', 'repeats', CONSUMERS),
  exactlyOnce('awaits', 'repeats', CLIENTS),
];
