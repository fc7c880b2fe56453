/**
 * A condition is a filter on a field, such as `value.amount > 10`. This file validates conditions
 * with the server's own parser, and converts between their text and the inputs of their form.
 */
import { ArgumentError } from '../../../../src/base/argument-error';
import {
  type Condition,
  type Field,
  fieldText,
  hasOperand,
  type Operator,
  parseCondition,
} from '../../../../src/base/record-filter';
import { formatTimeParts } from '../../../lib/format';

/** The three inputs of the form, as the user has typed them. */
export interface ConditionDraft {
  readonly field: string;
  readonly operator: Operator;
  readonly operand: string;
}

/** The text with which the form starts for a condition that does not exist yet. */
export const NEW_CONDITION = '';

/** Matches a date with an optional time but no zone, such as `2026-01-31 14:05`. */
const LOCAL_TIME = /^(?<date>\d{4}-\d\d-\d\d)(?:[T ](?<time>\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?$/;

/** Returns the message with which the server would reject a condition, or undefined. */
export function findConditionError(text: string): string | undefined {
  try {
    parseCondition(text);
    return undefined;
  } catch (error) {
    if (error instanceof ArgumentError) return error.message;
    throw error;
  }
}

/** Tells whether the server would accept a condition. */
export function isValidCondition(text: string): boolean {
  return findConditionError(text) === undefined;
}

/** Tells whether conditions and columns can name a field, which must not be too long or deep. */
export function isAddressable(field: Field): boolean {
  return isValidCondition(`${fieldText(field)} exists`);
}

/** Splits a condition into the inputs. Invalid text goes into `field` for correction. */
export function toDraft(text: string): ConditionDraft {
  if (!isValidCondition(text)) return { field: text, operator: '=', operand: '' };
  const condition = parseCondition(text);
  return {
    field: fieldText(condition.field),
    operator: condition.operator,
    operand: formatOperand(condition),
  };
}

/** Joins the inputs into the text of a condition, which may be invalid. */
export function formatDraft({ field, operator, operand }: ConditionDraft): string {
  const trimmedField = field.trim();
  // The user may have typed the whole condition into the input for the field.
  if (operand === '' && isValidCondition(trimmedField)) return trimmedField;

  const words = [trimmedField, operator];
  if (hasOperand(operator)) {
    const text = operand.trim();
    words.push(trimmedField === 'timestamp' ? convertLocalTimeToUtc(text) : text);
  }
  return words.join(' ').trim();
}

/** Formats an operand for editing. A timestamp becomes a local time. */
function formatOperand({ field, operand, isQuoted }: Condition): string {
  const localTime = field.source === 'timestamp' ? formatTimeParts(Number(operand)) : undefined;
  if (localTime) return `${localTime.date} ${localTime.time}`;
  return isQuoted ? JSON.stringify(operand) : operand;
}

/** Converts a local time, because the server does not know the browser's zone. Keeps other text. */
function convertLocalTimeToUtc(text: string): string {
  const parts = LOCAL_TIME.exec(text)?.groups;
  if (parts === undefined) return text;
  const { date, time = '00:00' } = parts;
  const instant = new Date(`${date}T${time}`);
  return Number.isNaN(instant.getTime()) ? text : instant.toISOString();
}
