/** Kafka lists settings in the order of a Java HashMap. Clients and their tests can rely on it. */
import { inHashMapOrder, javaHash, tableSize } from '../../../base/java-hash-map';

/** The sizes of Kafka's hash tables. */
export const BUCKETS = { topic: 64, broker: 512, group: 32, clientMetrics: 16 } as const;

/** The size of a hash table that grows with its number of settings. */
export const bucketsFor = (count: number): number => tableSize(count, 16);

/**
 * Settings in the same bucket are in the order in which Kafka defines them. In our tables this is
 * also the order, except that broker settings are sorted by name. These come before the others in
 * their bucket.
 */
const FIRST_IN_BUCKET: readonly string[] = [
  'remote.log.metadata.manager.impl.prefix',
  'remote.log.storage.manager.class.name',
  'socket.receive.buffer.bytes',
  'remote.log.metadata.manager.class.path',
  'remote.log.metadata.manager.listener.name',
  'remote.log.manager.copier.thread.pool.size',
  'socket.connection.setup.timeout.max.ms',
  'remote.log.manager.expiration.thread.pool.size',
  'log.remote.copy.lag.ms',
  'log.retention.check.interval.ms',
  'log.remote.copy.lag.bytes',
  'remote.log.manager.copy.quota.window.size.seconds',
  'remote.log.manager.fetch.max.bytes.per.second',
  'remote.fetch.max.wait.ms',
  'broker.id',
  'max.request.partition.size.limit',
  'offsets.topic.compression.codec',
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms',
  'num.io.threads',
  'socket.connection.setup.timeout.ms',
  'early.start.listeners',
  'compression.lz4.level',
  'log.roll.hours',
  'process.roles',
  'sasl.mechanism.controller.protocol',
  'metadata.log.max.snapshot.interval.ms',
  'metadata.log.dir',
  'metadata.log.segment.bytes',
  'fetch.purgatory.purge.interval.requests',
  'group.streams.num.standby.replicas',
  'max.connections',
  'replica.fetch.backoff.ms',
  'replica.fetch.min.bytes',
  'replica.fetch.response.max.bytes',
  'group.max.session.timeout.ms',
  'producer.purgatory.purge.interval.requests',
  'group.consumer.max.session.timeout.ms',
  'num.recovery.threads.per.data.dir',
  'ssl.keystore.type',
  'group.consumer.max.size',
  'group.share.max.size',
  'group.share.max.assignment.interval.ms',
  'log.cleaner.min.cleanable.ratio',
  'log.cleaner.enable',
  'log.message.timestamp.before.max.ms',
  'share.fetch.purgatory.purge.interval.requests',
  'share.coordinator.threads',
  'share.coordinator.cold.partition.snapshot.interval.ms',
  'transaction.state.log.min.isr',
  'transaction.partition.verification.enable',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms',
  'ssl.keystore.key',
  'ssl.keymanager.algorithm',
  'sasl.oauthbearer.scope',
];
const RANKS = new Map(FIRST_IN_BUCKET.map((name, rank) => [name, rank]));

/** Sorts settings as a Java HashMap with this number of buckets (a power of two). */
export function inKafkaOrder<S extends { readonly name: string }>(
  settings: readonly S[],
  buckets: number,
): readonly S[] {
  const rankOf = ({ name }: S): number => RANKS.get(name) ?? RANKS.size;
  const ranked = [...settings].sort((one, other) => rankOf(one) - rankOf(other));
  return inHashMapOrder(ranked, ({ name }) => javaHash(name), buckets);
}
