import {
  createLogger,
  type LogDestination,
  type LogFields,
  nodeLogger,
  silentLogger,
} from '../../src/platform/logger';
import { ManualClock } from '../support/manual-context';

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

test('on a terminal, a log line is one line of text', () => {
  const written: string[] = [];
  const { Writable } = require('node:stream') as typeof import('node:stream');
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

test('clients that invent kinds of a mistake neither flood the log nor hide other events', () => {
  const events: string[] = [];
  const log = createLogger((_level, event) => void events.push(event), new ManualClock());
  for (let user = 0; user < 1000; user++) log.warnOncePerMinute('login', {}, `${user}`);
  log.warnOncePerMinute('other', {});
  expect(events).toEqual([...Array(100).fill('login'), 'other']);
});

test('a silent logger writes nothing and does not load the libraries', () => {
  jest.isolateModules(() => {
    jest.doMock('pino', () => {
      throw new Error('pino was loaded');
    });
    const { nodeLogger: fresh } = require('../../src/platform/logger');
    fresh({ level: 'silent' }).error('x');
  });
  silentLogger.with({ a: 1 }).error('x');
});
