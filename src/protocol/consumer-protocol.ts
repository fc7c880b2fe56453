/**
 * The subscriptions and assignments of consumers that use the classic protocol (protocol type
 * `consumer`): a version of two bytes, then the message. The broker only passes them on between
 * members. It decodes them to describe groups and to migrate groups to the new protocol.
 */
import type { AnyMessage, MessageDraft, MessageOf } from './api';
import { DEFAULT_MAX_ITEMS } from './codec/budget';
import { encodeBytes, readMessage, writeMessage } from './codec/codec';
import { Reader } from './codec/reader';
import { MalformedFrameError } from './errors';
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from './messages';

/** The protocol type of classic consumer groups. */
export const CONSUMER_PROTOCOL_TYPE = 'consumer';

export type ConsumerSubscription = MessageOf<typeof ConsumerProtocolSubscription>;
export type ConsumerAssignment = MessageOf<typeof ConsumerProtocolAssignment>;

/**
 * Decodes a member's subscription. Newer versions only append fields, so an unknown version is read
 * as the newest known one. Throws MalformedFrameError if the bytes are invalid, or exceed the
 * default budget of a request.
 */
export const decodeSubscription = (bytes: Uint8Array): ConsumerSubscription =>
  decode(ConsumerProtocolSubscription, bytes);

/** Only the topics of a subscription. Some clients leave out the later fields of their version. */
export const decodeSubscribedTopics = (bytes: Uint8Array): readonly string[] =>
  decode(ConsumerProtocolSubscription, bytes, 0).topics;

/** Decodes a member's assignment in the same way. Zero bytes are an empty assignment. */
export const decodeAssignment = (bytes: Uint8Array): ConsumerAssignment =>
  bytes.length === 0
    ? { assignedPartitions: [], userData: null }
    : decode(ConsumerProtocolAssignment, bytes);

export const encodeSubscription = (
  subscription: MessageDraft<typeof ConsumerProtocolSubscription>,
  version = ConsumerProtocolSubscription.versions[1],
): Buffer => encode(ConsumerProtocolSubscription, version, subscription);

export const encodeAssignment = (
  assignment: MessageDraft<typeof ConsumerProtocolAssignment>,
  version = ConsumerProtocolAssignment.versions[1],
): Buffer => encode(ConsumerProtocolAssignment, version, assignment);

function decode<M extends AnyMessage>(
  message: M,
  bytes: Uint8Array,
  newest = message.versions[1],
): MessageOf<M> {
  const reader = new Reader(bytes).limit(DEFAULT_MAX_ITEMS);
  const version = reader.int16();
  if (version < message.versions[0]) {
    throw new MalformedFrameError(`unknown version ${version} of ${message.name}`);
  }
  return readMessage(message, Math.min(version, newest), reader);
}

function encode<M extends AnyMessage>(message: M, version: number, value: MessageDraft<M>): Buffer {
  return encodeBytes((writer) => {
    writer.ensure(2);
    writer.putInt16(version);
    writeMessage(message, version, writer, value);
  });
}
