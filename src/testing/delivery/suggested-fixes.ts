/** The usual fixes for each defect. The broker cannot see the code, so these are suggestions. */
import type { TestCluster } from '../cluster';
import { findGroup } from '../state/coordinated-groups';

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
type Fix = string | (Partial<Record<Client, string>> & { other: string });
export type Defect = keyof typeof FIXES;

/** Returns at most two sentences, which continue "Suggested fix:" and lack the last period. */
export function suggestFix(defect: Defect, client: Client): string {
  const fix: Fix = FIXES[defect];
  const text = typeof fix === 'string' ? fix : (fix[client] ?? fix.other);
  const isIgnoredError = defect === 'ignoredError' || defect === 'ignoredSinkError';
  return isIgnoredError ? `${text}. ${SKIPS_REPEATS}` : text;
}

export function clientOf(cluster: TestCluster, groupId: string): Client {
  const group = findGroup(cluster, groupId);
  if (group?.isKafkaStreams) return 'streams';
  if (group?.isKafkaJs) return 'kafkajs';
  const members = [...cluster.traffic.connections.values()].filter(
    ({ consumer }) =>
      consumer?.membership.groupId === groupId && consumer.membership.memberId !== null,
  );
  if (members.some(({ clientId }) => clientId.startsWith('faststream-'))) return 'faststream';
  const software = members.map(({ session }) => session.clientSoftwareName).join();
  // It is built on librdkafka, but has other methods, and refuses enable.auto.offset.store.
  if (software.includes('confluent-kafka-javascript')) return 'confluentJs';
  if (/rdkafka|confluent-kafka/.test(software)) return 'librdkafka';
  return software.includes('apache-kafka-java') ? 'java' : 'other';
}

export const BATCH_NOTE =
  'A commit covers all earlier messages, also those that are handled in parallel. In most ' +
  'clients, a commit without offsets covers the whole last poll.';
const UNLIMITED = 'new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)';
const SPRING_HANDLER = `new DefaultErrorHandler(${UNLIMITED})`;
const FASTSTREAM =
  'give the subscriber ack_policy=AckPolicy.NACK_ON_ERROR, await each write, ' +
  'and let its error leave the handler';
const AFTER_ERROR = 'After an error, seek back, or stop without a commit';
const CHECK_RESULTS = 'check each write, and after an error, retry or stop without a commit';
const SKIPS_REPEATS =
  'If the service skips messages that it has seen, mark each only after its write';

const FIXES = {
  noAcks: {
    kafkajs: 'pass acks: -1 to send(). With 0, a send succeeds before the broker has the message',
    other:
      'make the producer wait for all replicas, with its acks setting. Otherwise a send ' +
      'succeeds before the broker has the message',
  },
  ignoredRejection: 'abort the transaction after an error, and go back to the committed offsets',
  earlyCommit: {
    faststream: FASTSTREAM,
    kafkajs:
      'await each producer.send() inside the handler, and call commitOffsets() or ' +
      'resolveOffset() only after that. In NestJS, write await lastValueFrom(client.emit(…))',
    confluentJs:
      'await each producer.send() inside the handler, before any commit. With the callback API, ' +
      'set enable.auto.commit=false, and commit only after a delivery report without an error',
    librdkafka:
      'set enable.auto.commit=false, and commit only after flush() has returned ' +
      `and the delivery reports had no error. ${AFTER_ERROR}`,
    java:
      'set enable.auto.commit=false, and commit only after each send() has succeeded. ' +
      `In Spring, call send().join(), also in place of @SendTo, and use ${SPRING_HANDLER}`,
    streams: 'write with to() or forward(). Streams does not flush a producer of your own',
    other: `commit an offset only after its writes are acknowledged. ${AFTER_ERROR}`,
  },
  ignoredError: {
    faststream: FASTSTREAM,
    kafkajs: 'await producer.send(), and let its error leave the handler',
    confluentJs:
      'await producer.send() and let its error leave the handler, or with the callback API, ' +
      'set enable.auto.commit=false and seek back after a failed delivery',
    librdkafka:
      'set enable.auto.commit=false, check each delivery report because flush() does not, and ' +
      'seek back after an error',
    java:
      'set enable.auto.commit=false, call get() on each send(), and seek back after an error, ' +
      `in Spring with ${SPRING_HANDLER} or, for transactions, a DefaultAfterRollbackProcessor ` +
      'with that backoff',
    streams: 'let the ProductionExceptionHandler fail',
    other: CHECK_RESULTS,
  },
  commitBeforeEffect: {
    faststream: FASTSTREAM,
    kafkajs:
      'await the write inside the handler, and call commitOffsets() or resolveOffset() only ' +
      'after that',
    confluentJs:
      'await the write inside the handler, before any commit. With the callback API, set ' +
      'enable.auto.commit=false, and commit only after the write',
    librdkafka: `set enable.auto.commit=false, and commit only after the write. ${AFTER_ERROR}`,
    java:
      "finish the write before the listener returns or commits. Spring's default error handler " +
      `skips a record after ten attempts, so use ${SPRING_HANDLER}`,
    streams: 'finish the write before the processor returns',
    other: `turn off automatic commits, and commit only after the write. ${AFTER_ERROR}`,
  },
  ignoredSinkError: {
    faststream: FASTSTREAM,
    kafkajs: 'await the write, and let its error leave the handler',
    confluentJs:
      'await the write and let its error leave the handler, or with the callback API, set ' +
      'enable.auto.commit=false and seek back after an error',
    librdkafka:
      'set enable.auto.commit=false, and after an error, seek back or stop without a commit',
    java:
      'seek back after an error, or in Spring, let the exception leave the listener and use ' +
      SPRING_HANDLER,
    streams: 'let the exception leave the processor',
    other: CHECK_RESULTS,
  },
  notIdempotent:
    "store each message's id in a unique column, in one transaction with its effect, and skip " +
    'known ids, for example with INSERT … ON CONFLICT DO NOTHING',
  notAtomic: {
    kafkajs: 'write in a transaction, call transaction.sendOffsets(), and set autoCommit: false',
    confluentJs:
      'write in a transaction, call sendOffsets(), and set enable.auto.commit=false. ' +
      'With the callback API, call sendOffsetsToTransaction()',
    librdkafka:
      'write in a transaction, call send_offsets_to_transaction(), and set ' +
      'enable.auto.commit=false',
    java:
      'write in a transaction, call sendOffsetsToTransaction(), and set ' +
      'enable.auto.commit=false. In Spring, call send().join(), and give the container a ' +
      'KafkaTransactionManager, stopContainerWhenFenced and ' +
      `new DefaultAfterRollbackProcessor<>(${UNLIMITED})`,
    streams: 'set processing.guarantee=exactly_once_v2, and write only with to() or forward()',
    other: 'put the writes and the offsets into one transaction',
  },
} satisfies Record<string, Fix>;

export const DEFECTS = Object.keys(FIXES) as Defect[];
