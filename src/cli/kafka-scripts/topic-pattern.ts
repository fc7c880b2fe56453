/** Compiles the regular expressions with which users select topics in Kafka's scripts. */
import { ToolError } from './java-errors';

const SURROUNDING_QUOTES = /^["']+|["']+$/g;

/** Compiles a pattern that must match a whole name. Throws a ToolError if its syntax is invalid. */
export function compileFullMatch(source: string): RegExp {
  try {
    return new RegExp(`^(?:${source})$`);
  } catch (error) {
    throw new ToolError(`${source} is an invalid regex.`, { cause: error });
  }
}

/**
 * Compiles the value of `--topic`. As in Kafka, commas separate alternatives, and spaces and
 * surrounding quotes are dropped. Without a value, the pattern matches every topic.
 */
export function compileTopicPattern(text = '.*'): RegExp {
  const unquotedText = text.trim().replace(SURROUNDING_QUOTES, '');
  return compileFullMatch(unquotedText.replaceAll(' ', '').replaceAll(',', '|'));
}
