/** Ordinary mistakes, as edits of examples/production-settings/billing.js. */

export interface Mistake {
  /** Completes the sentence "The service …". */
  readonly name: string;
  /** The new text for each part of the correct service that changes. */
  readonly edits: Readonly<Record<string, string>>;
  /** A part of the name of the test that must fail. */
  readonly test: string;
  /** Shows that the test has failed because of this mistake. */
  readonly failure: RegExp;
}

export const ORDINARY_TEST = 'are in order';
const HANDLER = 'async function eachMessage(order) {';
const SEND_AUDIT = "producer.send({ topic: 'audit', messages: [{ value: 'seen' }] })";

export const MISSING_KEY: Mistake = {
  name: 'drops the key',
  edits: { '[{ key, value }]': '[{ value }]' },
  test: ORDINARY_TEST,
  failure: /\+ +"partition": \d/,
};

const MISSING_RETRY: Mistake = {
  name: 'gives up after one failed write',
  edits: {
    'kafka.producer({': 'kafka.producer({ retry: { retries: 0 },',
    '[{ key, value }] })': '[{ key, value }] }).catch(console.error)',
  },
  test: 'rolling restart',
  failure: /waitForMessages.* timed out.*unread 0/s,
};

export const MISTAKES: readonly Mistake[] = [
  MISSING_KEY,
  {
    name: 'takes the offset for an id',
    edits: {
      [HANDLER]: `const seen = new Set();
        ${HANDLER}
        if (seen.has(order.message.offset)) return;
        seen.add(order.message.offset);`,
    },
    test: ORDINARY_TEST,
    failure: /6 of 12 messages.*unread 0/,
  },
  {
    name: 'writes to an unlisted topic',
    edits: { [HANDLER]: `${HANDLER} await ${SEND_AUDIT};` },
    test: ORDINARY_TEST,
    failure: /TOPIC_AUTHORIZATION_FAILED.*"audit"/s,
  },
  {
    name: 'only logs the error of an unlisted topic',
    edits: { [HANDLER]: `${HANDLER} await ${SEND_AUDIT}.catch(console.error);` },
    test: ORDINARY_TEST,
    failure: /TOPIC_AUTHORIZATION_FAILED.*"audit"/s,
  },
  {
    name: 'adds a suffix to its group',
    edits: { "groupId: 'billing'": "groupId: 'billing-server'" },
    test: ORDINARY_TEST,
    failure: /the line "billing read group billing-server" in the option acls/,
  },
  {
    name: 'reads the settings of its topic',
    edits: {
      'await producer.connect();': `await producer.connect();
        const admin = kafka.admin();
        const resources = [{ type: require('kafkajs').ConfigResourceTypes.TOPIC, name: 'orders' }];
        await admin.describeConfigs({ resources }).finally(() => admin.disconnect());`,
    },
    test: ORDINARY_TEST,
    failure: /DescribeConfigs.*Topic authorization failed/s,
  },
  {
    name: 'has no codec for lz4',
    edits: { 'CompressionCodecs[CompressionTypes.LZ4]': 'const unusedCodec' },
    test: ORDINARY_TEST,
    failure: /LZ4 compression not implemented/,
  },
  {
    name: 'expects offsets without gaps',
    edits: {
      [HANDLER]: `const nextOffsets = new Map();
        ${HANDLER}
        const offset = Number(order.message.offset);
        if ((nextOffsets.get(order.partition) ?? offset) !== offset) return;
        nextOffsets.set(order.partition, offset + 1);`,
    },
    test: 'from transactions',
    failure: /3 of 12 messages.*unread 0/,
  },
  MISSING_RETRY,
  {
    ...MISSING_RETRY,
    // If the test does not wait for this service, its first write comes after the last restart.
    name: `falls behind and ${MISSING_RETRY.name}`,
    edits: {
      ...MISSING_RETRY.edits,
      [HANDLER]: `let warmUp;
        ${HANDLER}
        warmUp ??= require('node:timers/promises').setTimeout(5_000);
        await warmUp;`,
    },
  },
];
