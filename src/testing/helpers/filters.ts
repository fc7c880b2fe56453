/** Checks filters, faults and lags, for a broker in this process or in another. */
import { ArgumentError } from '../../base/argument-error';
import { APIS } from '../../protocol/apis';
import { Errors } from '../../protocol/errors';
import {
  BOOLEAN,
  check,
  checkFields,
  DEFINED,
  integer,
  MILLISECONDS,
  NAME,
  oneOf,
  rule,
  WAIT_OPTIONS,
} from './arguments';
import type { Fault, LagOptions, RequestFilter } from './types';

const TRUE = rule('true', (value) => value === true);
const FILTER = {
  api: oneOf(
    APIS.map(({ name }) => name),
    'the name of a Kafka API',
  ),
  topic: NAME,
  group: NAME,
  transactionalId: NAME,
  clientId: rule('a string', (value) => typeof value === 'string'),
  node: integer(0),
};
const LAG_OPTIONS = { maxLag: integer(0), allowIdle: BOOLEAN, ...WAIT_OPTIONS };
const FAULT = {
  ...FILTER,
  nth: integer(1),
  times: integer(1),
  probability: rule(
    'from 0 to 1',
    (value) => typeof value === 'number' && value >= 0 && value <= 1,
  ),
  seed: integer(0),
  optional: BOOLEAN,
  error: oneOf(
    Object.keys(Errors).filter((name) => name !== 'NONE'),
    'the name of a Kafka error',
  ),
  latency: MILLISECONDS,
  throttle: (value: unknown) =>
    MILLISECONDS(value) ?? (Number(value) < 2 ** 31 ? undefined : 'less than 2^31'),
  loseResponse: TRUE,
  truncateResponse: TRUE,
  resetConnection: TRUE,
  staleMetadata: TRUE,
  hold: TRUE,
} satisfies Record<keyof Fault, unknown>;

const { nth, times, optional } = FAULT;
const RULES = { requests: FILTER, inject: FAULT, hold: { ...FILTER, nth, times, optional } };

/** Checks the argument of `requests`, `inject` or `hold`. */
export function checkFilter(method: keyof typeof RULES, filter: RequestFilter): void {
  checkFields(method, method === 'inject' ? 'fault' : 'filter', filter, RULES[method]);
  // `{ topic: TOPICS.mistyped }` would match the requests of all topics.
  for (const [name, value] of Object.entries(filter)) {
    if (name in FILTER) check(method, name, value, DEFINED);
  }
}

/** The options in the arguments of `waitForLag` after the group. They may follow a 0. */
export function lagOptions([first, second = {}]: readonly unknown[]): LagOptions {
  if (typeof first === 'number' && first !== 0) {
    throw new ArgumentError(
      `waitForLag: ${first} could be a lag or a time. ` +
        `Write { maxLag: ${first} } or { timeout: ${first} }.`,
    );
  }
  const options = first === 0 || first === undefined ? second : first;
  checkFields('waitForLag', 'options', options, LAG_OPTIONS);
  return options as LagOptions;
}
