/** The usual fixes for each defect. The broker cannot see the code, so these are suggestions. */
import type { TestCluster } from '../cluster';
import { findGroup } from '../state/coordinated-groups';

export type Client = 'kafkajs' | 'librdkafka' | 'java' | 'streams' | 'faststream' | 'other';
type Fix = string | (Partial<Record<Client, string>> & { other: string });
export type Defect = keyof typeof FIXES;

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
  if (/rdkafka|confluent-kafka/.test(software)) return 'librdkafka';
  return software.includes('apache-kafka-java') ? 'java' : 'other';
}

export const BATCH_NOTE =
  'A commit covers all earlier messages, also those that are handled in parallel. In most ' +
  'clients, a commit without offsets covers the whole last poll.';
const UNLIMITED = 'new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)';
const SPRING_RETRIES =
  `Spring's default error handler skips a record after ten attempts, so use ` +
  `new DefaultErrorHandler(${UNLIMITED})`;
const SPRING_ROLLBACKS =
  `new DefaultAfterRollbackProcessor<>(${UNLIMITED}). ` +
  'Also call send().join() in a transaction, and set stopContainerWhenFenced';
const FASTSTREAM =
  'give the subscriber ack_policy=AckPolicy.NACK_ON_ERROR, await each write, ' +
  'and let its error leave the handler';
const AFTER_ERROR = 'After an error, seek back, or stop without a commit';
const SKIPS_REPEATS =
  'If the service skips messages that it has seen, mark each only after its write';

const FIXES = {
  noAcks: 'set acks=all. With acks=0, a send succeeds before the broker has the message',
  ignoredRejection: 'abort the transaction after an error, and go back to the committed offsets',
  earlyCommit: {
    faststream: FASTSTREAM,
    kafkajs:
      'await each producer.send() inside the handler, and call commitOffsets() or ' +
      'resolveOffset() only after that. In NestJS, write await lastValueFrom(client.emit(…))',
    librdkafka:
      'set enable.auto.commit=false, and commit only after flush() has returned ' +
      `and the delivery reports had no error. ${AFTER_ERROR}`,
    java:
      'set enable.auto.commit=false, and wait for the future of each send() before the commit. ' +
      `${AFTER_ERROR}. In Spring, call send().join() in the listener, also in place of @SendTo. ` +
      SPRING_RETRIES,
    streams: 'write with to() or forward(). Streams does not flush a producer of your own',
    other: `commit an offset only after its writes are acknowledged. ${AFTER_ERROR}`,
  },
  ignoredError: {
    faststream: FASTSTREAM,
    kafkajs: 'await producer.send(), and let its error leave the handler',
    librdkafka:
      'check the error in each delivery report, because flush() does not. After an error, seek ' +
      'back or stop without storing the offset',
    java:
      'call get() or join() on the result of each send(), because flush() reports no errors. ' +
      `${AFTER_ERROR}. With enable.auto.commit, close() commits. ${SPRING_RETRIES}, or with ` +
      `transactions ${SPRING_ROLLBACKS}`,
    streams: 'let the ProductionExceptionHandler fail',
    other: 'check the result of each write. After an error, retry, or stop without a commit',
  },
  commitBeforeEffect: {
    faststream: FASTSTREAM,
    kafkajs:
      'await the write inside the handler, and call commitOffsets() or resolveOffset() only ' +
      'after that',
    librdkafka: `set enable.auto.commit=false, and commit only after the write. ${AFTER_ERROR}`,
    java: `finish the write before the listener returns or commits. ${SPRING_RETRIES}`,
    streams: 'finish the write before the processor returns',
    other: `turn off automatic commits, and commit only after the write. ${AFTER_ERROR}`,
  },
  ignoredSinkError: {
    faststream: FASTSTREAM,
    kafkajs: 'await the write, and let its error leave the handler',
    librdkafka: `do not ignore the error. ${AFTER_ERROR}. That needs enable.auto.commit=false`,
    java: `let the exception leave the listener, or seek back. ${SPRING_RETRIES}`,
    streams: 'let the exception leave the processor',
    other: `check the result of each write. ${AFTER_ERROR}`,
  },
  notIdempotent:
    "store each message's id in a unique column, in one transaction with its effect, and skip " +
    'known ids, for example with INSERT … ON CONFLICT DO NOTHING',
  notAtomic: {
    kafkajs: 'write in a transaction, call transaction.sendOffsets(), and set autoCommit: false',
    librdkafka:
      'write in a transaction, call send_offsets_to_transaction(), and set ' +
      'enable.auto.commit=false',
    java:
      'write in a transaction, call sendOffsetsToTransaction(), and set ' +
      'enable.auto.commit=false. In Spring, give the listener container a ' +
      `KafkaTransactionManager and ${SPRING_ROLLBACKS}`,
    streams: 'set processing.guarantee=exactly_once_v2, and write only with to() or forward()',
    other: 'put the writes and the offsets into one transaction',
  },
} satisfies Record<string, Fix>;
