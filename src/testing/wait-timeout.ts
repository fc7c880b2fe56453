/** The default timeout of waits. Vitest's plugin needs it before there is a broker. */

/** Many clients commit every 5 s. This covers two such intervals. */
export const WAIT_TIMEOUT_MS = 12_000;
/** On a strict broker, a rebalance takes up to 10 s, and so does the failover after a crash. */
export const STRICT_WAIT_TIMEOUT_MS = 20_000;
/** For the helpers that wait for heartbeats and commits. Kafka Streams commits every 30 s. */
export const DELIVERY_TIMEOUT_MS = 45_000;
