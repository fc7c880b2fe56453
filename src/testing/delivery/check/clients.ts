/**
 * The client libraries that a check tells apart, and how its faults differ for each of them. The
 * phases read these traits and never ask which client it is.
 */
import { Errors } from '../../../protocol/errors';
import type { TestCluster } from '../../cluster';
import { findGroup } from '../../state/coordinated-groups';
import {
  AUTO_COMMIT_HOLD_MS,
  HOLD_MARGIN_MS,
  MAX_FAST_BACKOFF_MS,
  MAX_KAFKAJS_HOLD_MS,
} from './durations';

export const CLIENTS = [
  'kafkajs',
  'confluentJs',
  'librdkafka',
  'java',
  'streams',
  'faststream',
  'other',
] as const;
export type Client = (typeof CLIENTS)[number];

export interface ClientTraits {
  /** The shortest time for which a write is held, however fast the service commits. */
  readonly minHoldMs: number;
  /** The longest time for which a write is held, so that the client keeps its session. */
  readonly maxHoldMs: number;
  /** The error code of all writes in an outage. The client must pass it on to the service. */
  readonly outageErrorCode: number;
  /** How many retriable errors a single failing write gets before a fatal one. */
  readonly retriableErrors: number;
  /** Replaces `retriableErrors` while the client's backoff is below `maxBackoffMs`. */
  readonly fastRetries?: { readonly retriableErrors: number; readonly maxBackoffMs: number };
  /** Whether the client's next idempotent write takes the sequence number of a failed one. */
  readonly reusesFailedSequence: boolean;
}

const DEFAULT_TRAITS: ClientTraits = {
  // Many clients commit on a timer in the background, even if the service also commits manually.
  minHoldMs: AUTO_COMMIT_HOLD_MS,
  maxHoldMs: Infinity,
  // Most clients would retry a retriable error for minutes, and the service would never see it.
  outageErrorCode: Errors.INVALID_RECORD,
  // This exhausts the first attempt and five retries, which is the default of KafkaJS.
  retriableErrors: 6,
  reusesFailedSequence: false,
};

export const CLIENT_TRAITS: Readonly<Record<Client, ClientTraits>> = {
  kafkajs: {
    ...DEFAULT_TRAITS,
    // It does not commit in the background, and sends no heartbeats while a handler runs.
    minHoldMs: HOLD_MARGIN_MS,
    maxHoldMs: MAX_KAFKAJS_HOLD_MS,
    // It soon gives up on a retriable error, whereas a fatal one would stop its consumer.
    outageErrorCode: Errors.NOT_ENOUGH_REPLICAS,
    // With NODE_ENV=test, it retries more often before it gives up.
    fastRetries: { retriableErrors: 16, maxBackoffMs: MAX_FAST_BACKOFF_MS },
    reusesFailedSequence: true,
  },
  // Java's consumer does not commit in the background either.
  java: { ...DEFAULT_TRAITS, minHoldMs: HOLD_MARGIN_MS },
  // These differ only in the fixes that a verdict suggests.
  confluentJs: DEFAULT_TRAITS,
  librdkafka: DEFAULT_TRAITS,
  streams: DEFAULT_TRAITS,
  faststream: DEFAULT_TRAITS,
  other: DEFAULT_TRAITS,
};

/** Recognizes the library of a group by its assignor, client ids or software names (KIP-511). */
export function detectClient(cluster: TestCluster, groupId: string): Client {
  const group = findGroup(cluster, groupId);
  if (group?.isKafkaStreams) return 'streams';
  if (group?.isKafkaJs) return 'kafkajs';

  const memberConnections = [...cluster.traffic.connections.values()].filter(
    ({ consumer }) =>
      consumer?.membership.groupId === groupId && consumer.membership.memberId !== null,
  );
  if (memberConnections.some(({ clientId }) => clientId.startsWith('faststream-'))) {
    return 'faststream';
  }

  const software = memberConnections.map(({ session }) => session.clientSoftwareName).join();
  // Confluent's JavaScript client is built on librdkafka, but needs other advice: it has other
  // methods, and refuses enable.auto.offset.store.
  if (software.includes('confluent-kafka-javascript')) return 'confluentJs';
  if (software.includes('rdkafka') || software.includes('confluent-kafka')) return 'librdkafka';
  return software.includes('apache-kafka-java') ? 'java' : 'other';
}
