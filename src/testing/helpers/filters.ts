/** Checks filters, faults and waits, for a broker in this process or in another. */
import { APIS } from '../../protocol/apis';
import { Errors } from '../../protocol/errors';
import {
  BOOLEAN,
  check,
  checkFields,
  DEFINED,
  IDLE_OPTIONS,
  integer,
  isObject,
  MILLISECONDS,
  NAME,
  NAMES,
  oneOf,
  rule,
} from './arguments';
import type { Fault, RequestFilter, WaitForIdleOptions } from './types';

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
  duplicate: TRUE,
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

/** The fault `duplicate` hits the records of a topic, so nothing that selects requests applies. */
export function checkDuplicate(fault: Fault): void {
  const rules = { duplicate: TRUE, topic: NAME, api: oneOf(['Produce']), optional };
  checkFields('inject with duplicate', 'fault', fault, rules);
  check('inject with duplicate', 'fault.topic', fault.topic, NAME);
}

const GROUPS = rule(
  "a name or an array of names, like ['billing']",
  (value) => NAMES([value].flat()) === undefined,
);

/** The arguments of `waitForIdle` as one object. The groups may come before the options. */
export function waitForIdleOptions(args: readonly unknown[]): WaitForIdleOptions {
  const hasGroups = args.length > 1 || (args.length === 1 && !isObject(args[0]));
  const [groups, options = {}] = hasGroups ? args : [undefined, ...args];
  if (hasGroups) check('waitForIdle', 'groups', groups, GROUPS);
  checkFields('waitForIdle', 'options', options, { ...IDLE_OPTIONS, allowNoInput: BOOLEAN });
  return { ...(options as object), ...(hasGroups && { groups: [groups].flat() as string[] }) };
}
