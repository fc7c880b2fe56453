/** The topics that the members of a consumer group subscribe to, read from their metadata. */
import { MAX_TOPIC_LENGTH } from '../../base/ids';
import { DEFAULT_MAX_ITEMS } from '../../protocol/codec/budget';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { type ClassicGroup, metadataOf } from './group';

/** All versions of a subscription start with the version, the number of topics and the topics. */
const COUNT_AT = 2;
const TOPICS_AT = 6;

/**
 * The topics of all members. Undefined if the members are not consumers, if they have not chosen a
 * protocol yet, if the metadata of one of them cannot be read, or if reading all of it would delay
 * other clients. The group then counts as subscribed to every topic.
 */
export function consumerTopics(group: ClassicGroup): ReadonlySet<string> | undefined {
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) return undefined;
  const topics = new Set<string>();
  if (group.members.size === 0) return topics;
  if (group.protocolName === null) return undefined;
  let namesLeft = DEFAULT_MAX_ITEMS;
  let previous: Buffer | undefined;
  for (const member of group.members.values()) {
    const metadata = metadataOf(member, group.protocolName);
    if (metadata.length < TOPICS_AT || metadata.readInt16BE(0) < 0) return undefined;
    // Most members subscribe to the same topics.
    if (previous?.equals(metadata.subarray(COUNT_AT, COUNT_AT + previous.length))) continue;
    const count = metadata.readInt32BE(COUNT_AT);
    namesLeft -= count;
    if (count < 0 || namesLeft < 0) return undefined;
    const end = addTopics(metadata, count, topics);
    if (end === undefined) return undefined;
    previous = metadata.subarray(COUNT_AT, end);
  }
  return topics;
}

/** Returns the position after the last topic, or undefined if the subscription is malformed. */
function addTopics(metadata: Buffer, count: number, topics: Set<string>): number | undefined {
  let at = TOPICS_AT;
  for (let index = 0; index < count; index++) {
    if (at + 2 > metadata.length) return undefined;
    const length = metadata.readInt16BE(at);
    at += 2;
    if (length < 0 || at + length > metadata.length) return undefined;
    // Valid names are ASCII, and latin1 is fast for invalid ones too.
    if (length <= MAX_TOPIC_LENGTH) topics.add(metadata.toString('latin1', at, at + length));
    at += length;
  }
  return at;
}
