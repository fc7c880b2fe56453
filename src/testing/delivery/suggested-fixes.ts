/** The usual fixes for each defect. The broker cannot see the code, so these are suggestions. */

export type Client = 'kafkajs' | 'librdkafka' | 'java' | 'streams' | 'other';
export type Defect = keyof typeof FIXES;

export function suggestFix(defect: Defect, client: Client): string {
  const fix = FIXES[defect];
  const text = typeof fix === 'string' ? fix : fix[client];
  return defect === 'ignoredError' ? `${text}. ${SKIPS_REPEATS}` : text;
}

const SKIPS_REPEATS =
  'If the service skips messages that it has seen, mark each only after its write';

const FIXES = {
  noAcks: 'set acks=all. With acks=0, a send succeeds before the broker has the message',
  ignoredRejection: 'abort the transaction after an error, and go back to the committed offsets',
  earlyCommit: {
    kafkajs:
      'await each producer.send() inside the handler, and call commitOffsets() or ' +
      'resolveOffset() only after that',
    librdkafka:
      'set enable.auto.offset.store=false, and store the offset only after flush() has returned ' +
      'and the delivery reports had no error',
    java:
      'wait for the future of each send() before the next poll() or commit. In Spring, call ' +
      'join() on the result of send() before the listener returns or acknowledges. With ' +
      'group.protocol=consumer, also set enable.auto.commit=false',
    streams: 'write with to() or forward(). Streams does not flush a producer of your own',
    other: 'wait for the acknowledgement of each write before the offset is stored or committed',
  },
  ignoredError: {
    kafkajs: 'await producer.send(), and let its error leave the handler',
    librdkafka:
      'check the error in each delivery report, because flush() does not. After an error, seek ' +
      'back or stop without storing the offset',
    java:
      'call get() or join() on the result of each send(), because flush() reports no errors. ' +
      'After an error, seek back, or stop without a commit. With enable.auto.commit, ' +
      'close() commits',
    streams: 'let the ProductionExceptionHandler fail, or give it a dead letter topic',
    other: 'check the result of each write. After an error, retry, or stop without a commit',
  },
  notAtomic: {
    kafkajs: 'write in a transaction, call transaction.sendOffsets(), and set autoCommit: false',
    librdkafka:
      'write in a transaction, call send_offsets_to_transaction(), and set ' +
      'enable.auto.commit=false',
    java:
      'write in a transaction, call sendOffsetsToTransaction(), and set ' +
      'enable.auto.commit=false. In Spring, give the listener container a KafkaTransactionManager',
    streams: 'set processing.guarantee=exactly_once_v2, and write only with to() or forward()',
    other: 'put the writes and the offsets into one transaction',
  },
} satisfies Record<string, string | Record<Client, string>>;
