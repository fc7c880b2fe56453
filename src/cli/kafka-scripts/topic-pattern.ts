/** The regular expressions with which tools choose topics. */
import { ToolError } from './java-errors';

/** Matches whole names. Throws a ToolError. */
export function wholePattern(source: string): RegExp {
  try {
    return new RegExp(`^(?:${source})$`);
  } catch {
    throw new ToolError(`${source} is an invalid regex.`);
  }
}

/** For `--topic`: commas separate alternatives, and spaces and quotes are dropped. */
export const topicPattern = (written: string): RegExp =>
  wholePattern(
    written
      .trim()
      .replaceAll(',', '|')
      .replace(/ |^["']+|["']+$/g, ''),
  );
