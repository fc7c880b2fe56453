/**
 * Fields that ottla adds to Kafka's protocol: the cause of a group's last rebalance, in
 * DescribeGroups and ConsumerGroupDescribe. They are tagged fields, so Kafka ignores them. A client
 * must request the cause, because some clients cannot skip tagged fields that they do not know.
 */
import { bool, int64, type StructOut, struct, truncatedString } from './schema';

/** Far above the tags that Kafka uses. */
export const OTTLA_TAG = 10_000;

const FIELDS = {
  /** When the rebalance started, in milliseconds since 1970. */
  timestampMs: int64,
  /** The member and its client are empty if no member caused the rebalance. */
  memberId: truncatedString,
  clientId: truncatedString,
  clientHost: truncatedString,
  reason: truncatedString,
};

export type LastRebalance = StructOut<typeof FIELDS>;

/** The field of the request, from the API's first flexible version on. */
export const includeLastRebalance = (version: number) =>
  bool.since(version).tag(OTTLA_TAG).default(false).ignorable();

/** The field of a described group. Null if its current coordinator has seen no rebalance. */
export const lastRebalance = (version: number) =>
  struct(FIELDS).nullable().since(version).tag(OTTLA_TAG).default(null).ignorable();
