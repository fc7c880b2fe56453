/**
 * The usual fix for each defect that a check can find, in the terms of the service's client
 * library. The broker cannot see the code, so these are only suggestions.
 */
import type { Client } from './clients';

/** A mistake in a service that makes it lose or repeat messages. */
export type Defect = keyof typeof FIXES;

/** `other` also applies to each client without an entry. */
type FixByClient = Partial<Record<Client, string>> & { readonly other: string };

/** Returns the text after "Suggested fix:". It has at most two sentences, and no final period. */
export function suggestFix(defect: Defect, client: Client): string {
  const fixes: FixByClient = FIXES[defect];
  const fix = fixes[client] ?? fixes.other;
  // A service that takes its own retry for a duplicate looks like one that ignores the error.
  const isIgnoredError = defect === 'ignoredError' || defect === 'ignoredSinkError';
  return isIgnoredError ? `${fix}. ${DEDUPLICATION_ADVICE}` : fix;
}

const SPRING_BACKOFF = 'new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS)';
const SPRING_HANDLER = `new DefaultErrorHandler(${SPRING_BACKOFF})`;
const FASTSTREAM_FIX =
  'give the subscriber ack_policy=AckPolicy.NACK_ON_ERROR, await each write, ' +
  'and let its error leave the handler';
const ERROR_ADVICE = 'After an error, seek back, or stop without a commit';
const CHECK_WRITES_FIX = 'check each write, and after an error, retry or stop without a commit';
const DEDUPLICATION_ADVICE =
  'If the service skips messages that it has seen, mark each only after its write';

const FIXES = {
  /** The producer does not wait for acknowledgements. */
  noAcks: {
    kafkajs: 'pass acks: -1 to send(). With 0, a send succeeds before the broker has the message',
    other:
      'make the producer wait for all replicas, with its acks setting. Otherwise a send ' +
      'succeeds before the broker has the message',
  },
  /** The service commits a transaction although its offsets were rejected. */
  ignoredRejection: {
    other: 'abort the transaction after an error, and go back to the committed offsets',
  },
  /** The service commits before its write to a topic has finished. */
  earlyCommit: {
    faststream: FASTSTREAM_FIX,
    kafkajs:
      'await each producer.send() inside the handler, and call commitOffsets() or ' +
      'resolveOffset() only after that. In NestJS, write await lastValueFrom(client.emit(…))',
    confluentJs:
      'await each producer.send() inside the handler, before any commit. With the callback API, ' +
      'set enable.auto.commit=false, and commit only after a delivery report without an error',
    librdkafka:
      'set enable.auto.commit=false, and commit only after flush() has returned ' +
      `and the delivery reports had no error. ${ERROR_ADVICE}`,
    java:
      'set enable.auto.commit=false, and commit only after each send() has succeeded. ' +
      `In Spring, call send().join(), also in place of @SendTo, and use ${SPRING_HANDLER}`,
    streams: 'write with to() or forward(). Streams does not flush a producer of your own',
    other: `commit an offset only after its writes are acknowledged. ${ERROR_ADVICE}`,
  },
  /** The service commits although its write to a topic has failed. */
  ignoredError: {
    faststream: FASTSTREAM_FIX,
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
    other: CHECK_WRITES_FIX,
  },
  /** The service commits before its write to the user's sink has finished. */
  commitBeforeEffect: {
    faststream: FASTSTREAM_FIX,
    kafkajs:
      'await the write inside the handler, and call commitOffsets() or resolveOffset() only ' +
      'after that',
    confluentJs:
      'await the write inside the handler, before any commit. With the callback API, set ' +
      'enable.auto.commit=false, and commit only after the write',
    librdkafka: `set enable.auto.commit=false, and commit only after the write. ${ERROR_ADVICE}`,
    java:
      "finish the write before the listener returns or commits. Spring's default error handler " +
      `skips a record after ten attempts, so use ${SPRING_HANDLER}`,
    streams: 'finish the write before the processor returns',
    other: `turn off automatic commits, and commit only after the write. ${ERROR_ADVICE}`,
  },
  /** The service commits although its write to the user's sink has failed. */
  ignoredSinkError: {
    faststream: FASTSTREAM_FIX,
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
    other: CHECK_WRITES_FIX,
  },
  /** A redelivered input has a second effect in the user's sink. */
  notIdempotent: {
    other:
      "store each message's id in a unique column, in one transaction with its effect, and skip " +
      'known ids, for example with INSERT … ON CONFLICT DO NOTHING',
  },
  /** The writes to a topic and the offsets are not in one transaction. */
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
      `new DefaultAfterRollbackProcessor<>(${SPRING_BACKOFF})`,
    streams: 'set processing.guarantee=exactly_once_v2, and write only with to() or forward()',
    other: 'put the writes and the offsets into one transaction',
  },
} satisfies Record<string, FixByClient>;

/** All defects, so that a test can check the fix of each for each client. */
export const DEFECTS = Object.keys(FIXES) as Defect[];
