/**
 * Validates the arguments that select requests or groups: those of `requests`, `inject`, `hold`
 * and `waitForIdle`. All functions throw ArgumentError.
 */
import { ArgumentError } from '../../base/argument-error';
import { APIS } from '../../protocol/apis';
import { Errors } from '../../protocol/errors';
import { NAME_FIELDS } from '../../tools/observer/request-names';
import {
  BOOLEAN,
  check,
  checkFields,
  DEFINED,
  IDLE_OPTIONS,
  int32,
  integer,
  isObject,
  isValid,
  MILLISECONDS,
  NAME,
  NAMES,
  type OptionRules,
  oneOf,
  rule,
} from './arguments';
import type { Fault, RequestFilter, WaitForIdleOptions } from './types';

const API_NAMES = APIS.map(({ name }) => name);
const ERROR_NAMES = Object.keys(Errors).filter((name) => name !== 'NONE');
const TRUE = rule('true', (value) => value === true);

const FILTER_FIELDS: OptionRules<RequestFilter> = {
  api: oneOf(API_NAMES, 'the name of a Kafka API'),
  topic: NAME,
  group: NAME,
  transactionalId: NAME,
  clientId: rule('a string', (value) => typeof value === 'string'),
  node: integer(0),
};
const FAULT_FIELDS: OptionRules<Fault> = {
  ...FILTER_FIELDS,
  nth: integer(1),
  times: integer(1),
  probability: rule(
    'from 0 to 1',
    (value) => typeof value === 'number' && value >= 0 && value <= 1,
  ),
  seed: integer(0),
  optional: BOOLEAN,
  error: oneOf(ERROR_NAMES, 'the name of a Kafka error'),
  latency: MILLISECONDS,
  throttle: int32(0, ' (milliseconds)'),
  loseResponse: TRUE,
  truncateResponse: TRUE,
  resetConnection: TRUE,
  staleMetadata: TRUE,
  hold: TRUE,
  duplicate: TRUE,
};
const FIELDS_BY_METHOD = {
  requests: FILTER_FIELDS,
  inject: FAULT_FIELDS,
  hold: { ...FILTER_FIELDS, nth: integer(1), times: integer(1), optional: BOOLEAN },
};
const DUPLICATE_FIELDS = {
  duplicate: TRUE,
  topic: NAME,
  api: oneOf(['Produce']),
  optional: BOOLEAN,
};

const GROUPS = rule(
  "a name or an array of names, like ['billing']",
  (value) => isValid(value, NAME) || isValid(value, NAMES),
);

/** Validates the argument of `requests`, `inject` or `hold`. */
export function checkFilter(method: keyof typeof FIELDS_BY_METHOD, filter: RequestFilter): void {
  const argumentName = method === 'inject' ? 'fault' : 'filter';
  checkFields(method, argumentName, filter, FIELDS_BY_METHOD[method]);
  // A field that is undefined by mistake, like `{ topic: TOPICS.typo }`, would match everything.
  for (const [name, value] of Object.entries(filter)) {
    if (name in FILTER_FIELDS) check(method, name, value, DEFINED);
  }
  checkCanMatch(method, filter);
}

/** A filter that can never match would let a test pass without testing anything. */
function checkCanMatch(method: string, filter: RequestFilter): void {
  const api = APIS.find(({ name }) => name === filter.api);
  if (api === undefined) return;

  for (const name of ['topic', 'group', 'transactionalId'] as const) {
    if (filter[name] === undefined) continue;
    const isInRequest = NAME_FIELDS[name].some((field) => field in api.request.shape);
    if (isInRequest) continue;
    throw new ArgumentError(
      (language) =>
        `${language.formatName(method)}: ${api.name} requests contain no ` +
        `${language.formatName(name)}. Use the option ${language.formatName('clientId')} instead.`,
    );
  }
}

/** Validates the fault `duplicate`. It hits the records of a topic, and takes no other filter. */
export function checkDuplicate(fault: Fault): void {
  const caller = 'inject with duplicate';
  checkFields(caller, 'fault', fault, DUPLICATE_FIELDS);
  // `checkFields` accepts a missing field, but the topic is required.
  check(caller, (language) => language.formatField('fault', 'topic'), fault.topic, NAME);
}

/**
 * Turns both `waitForIdle(options?)` and `waitForIdle(groups, options?)` into valid options. The
 * argument `groups` overrides the option of that name.
 */
export function parseWaitForIdleArguments(args: readonly unknown[]): WaitForIdleOptions {
  if (args.length === 0) return {};
  if (args.length === 1 && isObject(args[0])) return parseIdleOptions(args[0]);

  // An explicit undefined is rejected on purpose: it may be a mistyped constant for a group.
  const [groups, options = {}] = args;
  check('waitForIdle', 'groups', groups, GROUPS);
  return {
    ...parseIdleOptions(options),
    groups: Array.isArray(groups) ? [...groups] : [String(groups)],
  };
}

function parseIdleOptions(options: unknown): WaitForIdleOptions {
  checkFields('waitForIdle', 'options', options, { ...IDLE_OPTIONS, allowNoInput: BOOLEAN });
  return options as WaitForIdleOptions;
}
