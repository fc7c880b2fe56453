/** What frameworks do with their default settings. Each row is tested, and listed in a guide. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Check, Verdict } from './check';
import { INSERTS } from './database';

const GUIDE = 'docs/guides/lost-messages.md';
const [START, END] = ['<!-- framework-defaults -->', '<!-- /framework-defaults -->'];

const FRAMEWORKS = {
  'Spring Kafka': { library: 'Java', name: 'spring-defaults' },
  NestJS: { library: 'NestJS', name: 'nestjs-defaults' },
  FastStream: { library: 'Python frameworks', name: 'faststream-defaults' },
} as const;

/** The check must suggest the remedy that is tested here. */
const SUGGESTIONS = {
  'Spring Kafka': 'DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS))',
  NestJS: 'await lastValueFrom(client.emit(…))',
  FastStream: 'ack_policy=AckPolicy.NACK_ON_ERROR',
};

interface Remedy {
  readonly text: string;
  /** The options with which the service does what the text says. */
  readonly options: object;
}

interface Row {
  readonly framework: keyof typeof FRAMEWORKS;
  /** `insert` writes to the database, and all others to a topic. */
  readonly handler: string;
  readonly code: string;
  /** It is absent if the defaults are safe. */
  readonly loss?: { readonly cause: string; readonly remedy: Remedy };
}

const SPRING_SKIPS = {
  cause: 'The error handler skips a record after ten attempts.',
  remedy: {
    text:
      'Set the error handler to ' +
      '`new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS))`.',
    options: { retriesForever: true },
  },
};

const FASTSTREAM_COMMITS_FIRST = {
  cause: 'A timer commits records whose handler has not finished.',
  remedy: {
    text: 'Give the subscriber `ack_policy=AckPolicy.NACK_ON_ERROR`.',
    options: { ackPolicy: 'NACK_ON_ERROR' },
  },
};

const ROWS: readonly Row[] = [
  { framework: 'Spring Kafka', handler: 'insert', code: 'jdbc.update()', loss: SPRING_SKIPS },
  { framework: 'Spring Kafka', handler: 'join', code: 'send().join()', loss: SPRING_SKIPS },
  {
    framework: 'Spring Kafka',
    handler: 'sendTo',
    code: '@SendTo',
    loss: {
      cause: 'The container commits without waiting for the send.',
      remedy: {
        text: 'Call `send().join()` instead, and set that error handler.',
        options: { handler: 'join', retriesForever: true },
      },
    },
  },
  { framework: 'NestJS', handler: 'insert', code: 'await pool.query()' },
  {
    framework: 'NestJS',
    handler: 'emit',
    code: 'await client.emit()',
    loss: {
      cause: '`emit()` returns an Observable, so `await` does not wait for the send.',
      remedy: {
        text: 'Write `await lastValueFrom(client.emit(…))`.',
        options: { handler: 'lastValueFrom' },
      },
    },
  },
  {
    framework: 'FastStream',
    handler: 'insert',
    code: 'await connection.execute()',
    loss: FASTSTREAM_COMMITS_FIRST,
  },
  {
    framework: 'FastStream',
    handler: 'publisher',
    code: '@broker.publisher',
    loss: {
      cause: FASTSTREAM_COMMITS_FIRST.cause,
      remedy: {
        text: 'Set that `ack_policy`. In case a leader fails, also set `acks="all"`.',
        options: { ackPolicy: 'NACK_ON_ERROR', settings: { acks: 'all' } },
      },
    },
  },
];

function checkOf({ framework, handler, code }: Row, verdict: Verdict, remedy?: Remedy): Check {
  const options = { handler, insert: INSERTS.plain, ...remedy?.options };
  return {
    name: `${remedy ? 'remedy' : 'defaults'}: ${framework}, ${code}: ${verdict}`,
    isLong: true,
    matrix: remedy ? 'remedies' : 'defaults',
    service: { ...FRAMEWORKS[framework], options },
    guarantee: 'at-least-once',
    target: handler === 'insert' ? 'sink' : 'topic',
    verdict,
    ...(verdict === 'loses messages' && { suggests: SUGGESTIONS[framework] }),
  };
}

export const FRAMEWORK_CHECKS: readonly Check[] = ROWS.flatMap((row) =>
  row.loss === undefined
    ? [checkOf(row, 'keeps its guarantee')]
    : [checkOf(row, 'loses messages'), checkOf(row, 'keeps its guarantee', row.loss.remedy)],
);

function markdownTable(): string {
  const header = ['framework', 'writes to', 'with default settings', 'tested remedy'];
  const rows = ROWS.map(({ framework, handler, code, loss }) => [
    framework,
    `${handler === 'insert' ? 'a database' : 'a topic'}, with \`${code}\``,
    loss ? `**Loses messages.** ${loss.cause}` : 'Loses no messages.',
    loss?.remedy.text ?? 'It needs none.',
  ]);
  const lines = [header, header.map(() => '---'), ...rows];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

export function expectTableInGuide(): void {
  const block = [START, markdownTable(), END].join('\n');
  if (!readFileSync(resolve(__dirname, '../../..', GUIDE), 'utf8').includes(block)) {
    throw new Error(`${GUIDE} must contain this table:\n${block}`);
  }
}
