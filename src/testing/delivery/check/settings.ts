/** Validates the options of `checkGuarantee()` that reach the broker, and adds their defaults. */
import { ArgumentError } from '../../../base/argument-error';
import type { Text } from '../../../base/language';
import {
  BOOLEAN,
  check,
  checkFields,
  integer,
  NAME,
  NAMES,
  OBJECT,
  oneOf,
  type Rule,
  WAIT_OPTIONS,
} from '../../helpers/arguments';
import { DELIVERY_TIMEOUT_MS } from '../../wait-timeout';
import type { CheckRequest } from '../types';
import { DEFAULT_OUTAGE_MS } from './durations';

/** A valid request with its defaults. */
export interface CheckSettings extends CheckRequest {
  readonly outputs: readonly string[];
  readonly deadLetters: readonly string[];
  readonly timeout: number;
  readonly failFor: number;
}

const NAMES_OR_EMPTY: Rule = (value) =>
  Array.isArray(value) && value.length === 0 ? undefined : NAMES(value);

const OPTION_RULES = {
  group: NAME,
  outputs: NAMES_OR_EMPTY,
  sink: OBJECT,
  guarantee: oneOf(['at-least-once', 'exactly-once']),
  deadLetters: NAMES_OR_EMPTY,
  failFor: integer(1, ' (milliseconds)'),
  clientId: NAME,
  ...WAIT_OPTIONS,
};
const REQUIRED_OPTIONS = ['group', 'guarantee'] as const;

/** Adds the defaults to a request. Throws ArgumentError for invalid or contradictory options. */
export function resolveSettings(request: CheckRequest): CheckSettings {
  checkFields('checkGuarantee', 'options', request, OPTION_RULES);
  for (const name of REQUIRED_OPTIONS) {
    const path: Text = (language) => language.formatField('options', name);
    check('checkGuarantee', path, request[name], OPTION_RULES[name]);
  }

  const {
    sink,
    outputs = [],
    deadLetters = [],
    timeout = DELIVERY_TIMEOUT_MS,
    failFor = DEFAULT_OUTAGE_MS,
  } = request;
  if (sink !== undefined) {
    check('checkGuarantee', 'options.sink.canFail', sink.canFail, BOOLEAN);
  } else if (outputs.length === 0) {
    throw new ArgumentError(
      (language) =>
        `${language.formatName('checkGuarantee')}: set the option outputs, ` +
        'the option sink, or both.',
    );
  }

  const sharedTopic = outputs.find((topic) => deadLetters.includes(topic));
  if (sharedTopic !== undefined) {
    throw new ArgumentError(
      (language) =>
        `${language.formatName('checkGuarantee')}: ${sharedTopic} is in the options outputs ` +
        `and ${language.formatName('deadLetters')}.`,
    );
  }
  // A topic that is listed twice must not count each of its dead letters twice.
  return { ...request, outputs, deadLetters: [...new Set(deadLetters)], timeout, failFor };
}
