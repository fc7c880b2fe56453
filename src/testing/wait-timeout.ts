/**
 * The default timeouts of the helpers. They have their own file, because the plugin for Vitest
 * needs them before there is a broker.
 */

/** The usual default. Many clients commit every 5 s, and this covers two such intervals. */
export const WAIT_TIMEOUT_MS = 12_000;

/** The default on a strict broker, where a rebalance or a failover takes up to 10 s. */
export const STRICT_WAIT_TIMEOUT_MS = 20_000;

/**
 * The default of `checkGuarantee`, `redeliver` and `rebalance`, which wait for the heartbeats and
 * commits of clients. Kafka Streams commits every 30 s.
 */
export const DELIVERY_TIMEOUT_MS = 45_000;
