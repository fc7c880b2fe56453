import { Writable } from 'node:stream';
import { OperatorError } from '../../../src/base/operator-error';
import {
  createLogger,
  type LogDestination,
  type LogFields,
  nodeLogger,
} from '../../../src/platform/logging/logger';
import { ManualClock } from '../../support/manual-context';

class Lines implements LogDestination {
  readonly written: string[] = [];

  write(line: string): void {
    this.written.push(line);
  }
}

test('a line is one JSON object with level, time, event and fields', () => {
  const destination = new Lines();
  const log = nodeLogger({ level: 'info', isPretty: false, destination }).with({ node: 1 });
  log.info('A topic was created', { topic: 'a', offset: 12n });
  log.debug('nobody asked for this');
  expect(destination.written).toHaveLength(1);
  const { time, ...line } = JSON.parse(destination.written[0] as string);
  expect(line).toEqual({
    level: 'info',
    node: 1,
    topic: 'a',
    offset: 12,
    event: 'A topic was created',
  });
  expect(new Date(time).toISOString()).toBe(time);
});

test('an error field keeps its message and stack', () => {
  const destination = new Lines();
  nodeLogger({ level: 'warn', isPretty: false, destination }).error('It broke', {
    error: new Error('why'),
  });
  expect(JSON.parse(destination.written[0] as string).error).toMatchObject({
    message: 'why',
    stack: expect.stringContaining('logger.test.ts'),
  });
});

test('an error that the operator can fix is logged once, without a stack', () => {
  const destination = new Lines();
  const error = new OperatorError('The disk is full: make room.', { cause: new Error('full') });
  nodeLogger({ level: 'warn', isPretty: false, destination }).error('It broke', { error });
  expect(JSON.parse(destination.written[0] as string).error).toBe('The disk is full: make room.');
});

test('on a terminal, a log line is one line of text', () => {
  const written: string[] = [];
  const destination = new Writable({
    write: (chunk, _encoding, done) => {
      written.push(String(chunk));
      done();
    },
  });
  nodeLogger({ level: 'info', isPretty: true, destination }).warn('Careful', { topic: 'a' });
  expect(written.join('')).toMatch(/^\S+ WARN: Careful \{"topic":"a"\}\n$/);
});

test('an error while writing a log line is ignored', () => {
  const broken = {
    write: () => {
      throw new Error('EPIPE');
    },
  };
  const log = nodeLogger({ level: 'info', isPretty: false, destination: broken });
  const circular = { self: {} };
  circular.self = circular;
  expect(() => log.info('hello', circular)).not.toThrow();
  expect(() =>
    createLogger(() => {
      throw new Error('mine');
    }).error('hello'),
  ).not.toThrow();
});

describe('a recurring condition', () => {
  const clock = new ManualClock();
  const lines: [string, LogFields][] = [];
  const log = createLogger((_level, event, fields) => void lines.push([event, fields]), clock);
  const newLines = () => lines.splice(0);

  test('is logged when it starts and when it ends, with the number of occurrences', async () => {
    for (let second = 0; second < 90; second++) {
      log.recurring('warn', 'It fails', { reason: `at ${second} s` });
      await clock.advance(1000);
    }
    expect(newLines()).toEqual([['It fails', { reason: 'at 0 s' }]]);
    await clock.advance(60_000);
    expect(newLines()).toEqual([['resolved: It fails', { reason: 'at 0 s', times: 90 }]]);
    log.recurring('warn', 'It fails', { reason: 'once more' });
    await clock.advance(60_000);
    expect(newLines()).toEqual([['It fails', { reason: 'once more' }]]);
    expect(clock.pendingTimers).toBe(0);
  });

  test('is shared between loggers, and separate for different fields', () => {
    log.with({ node: 1 }).recurring('warn', 'It fails', {}, 'a');
    log.with({ node: 2 }).recurring('warn', 'It fails', {}, 'a');
    log.recurring('warn', 'It fails', {}, 'b');
    expect(newLines()).toEqual([
      ['It fails', { node: 1 }],
      ['It fails', {}],
    ]);
  });
});

test('clients that cause many kinds of an error neither flood the log nor hide other events', () => {
  const events: string[] = [];
  const log = createLogger((_level, event) => void events.push(event), new ManualClock());
  for (let user = 0; user < 1000; user++) log.warnOncePerMinute('login', {}, `${user}`);
  log.warnOncePerMinute('other', {});
  expect(events).toEqual([...Array(100).fill('login'), 'other']);
});

describe.each([false, true])('text of clients, with isPretty=%s,', (isPretty) => {
  function written(event: string, fields: LogFields): string {
    let text = '';
    const destination = new Writable({
      write: (chunk, _encoding, done) => {
        text += chunk;
        done();
      },
    });
    nodeLogger({ level: 'info', isPretty, destination }).warn(event, { ...fields, fix: 'do this' });
    return text;
  }

  const nested = (depth: number, leaf: unknown): unknown =>
    depth === 0 ? leaf : Array(100).fill(nested(depth - 1, leaf));
  const causes = (depth: number, text: string): Error =>
    new Error(text, depth === 0 ? {} : { cause: causes(depth - 1, text) });
  const places = (text: string): LogFields[] => [
    { name: text },
    { names: Array(10_000).fill(text) },
    { configs: { [text]: text } },
    { configs: Object.fromEntries(Array.from({ length: 10_000 }, (_, key) => [key, text])) },
    { deep: nested(8, text) },
    { bytes: Buffer.from(text) },
    { error: causes(100, text) },
    { error: Object.assign(new Error('no such file'), { path: text }) },
    { error: new AggregateError(Array(1000).fill(new Error(text))) },
  ];

  test.each(['x', '\0', '"', '€'])('cannot make a line long with %j', (character) => {
    const text = character.repeat(100_000);
    for (const fields of places(text)) {
      const line = written(text, fields);
      expect(Buffer.byteLength(line)).toBeLessThan(32 * 1024);
      expect(line).toContain('do this');
    }
  });

  test('cannot forge a line or control the terminal', () => {
    const text = 'a\nforged\rforged\x1b[2J\x9b2J\u2028forged\u202e';
    for (const fields of places(text)) {
      const output = written(text, fields);
      expect(output).not.toMatch(/^\s*forged/m);
      expect(output.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\u2028\u202e]/u);
    }
  });

  test('leaves the code and the calls of an error in the line', () => {
    const error = Object.assign(new Error('x'.repeat(100_000)), { code: 'EIO' });
    const line = written('it failed', { error });
    for (const part of ['EIO', 'logger.test.ts', '100000 characters']) expect(line).toContain(part);
  });
});

test('a flood of one event is cut off and counted, and hides no other event', async () => {
  const clock = new ManualClock();
  const lines: [string, LogFields][] = [];
  const log = createLogger((_level, event, fields) => void lines.push([event, fields]), clock);
  for (let partition = 0; partition < 15_000; partition++) log.info('refused', { partition });
  log.info('other');
  await clock.advance(60_000);
  log.info('refused');
  expect(lines.slice(999)).toEqual([
    ['refused', { partition: 999 }],
    ['other', {}],
    ['suppressed: refused', { lines: 14_000 }],
    ['refused', {}],
  ]);
});

test('the tables of repeated lines keep only the start of long names', () => {
  let lines = 0;
  const log = createLogger(() => void lines++, new ManualClock());
  for (let ending = 0; ending < 10; ending++) {
    const name = `${'x'.repeat(32_000)}${ending}`;
    log.recurring('warn', 'one', {}, name);
    log.warnOncePerMinute('another', {}, name);
  }
  expect(lines).toBe(2);
});

test.each([
  ['silent', 0],
  ['error', 1],
] as const)('a logger with the level %s loads pino and writes %i times', (level, times) => {
  // The logger ignores errors, so the mock counts instead of throwing.
  const load = jest.fn(() => jest.requireActual('pino'));
  const write = jest.fn();
  jest.isolateModules(() => {
    jest.doMock('pino', load);
    const { nodeLogger: fresh } = require('../../../src/platform/logging/logger');
    fresh({ level, isPretty: false, destination: { write } }).with({ a: 1 }).error('x');
  });
  jest.dontMock('pino');
  expect(load).toHaveBeenCalledTimes(times);
  expect(write).toHaveBeenCalledTimes(times);
});
