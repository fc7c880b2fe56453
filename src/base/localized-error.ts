/** Errors whose message can be formatted for each programming language of `language.ts`. */
import { ArgumentError } from './argument-error';
import { formatText, type Text } from './language';
import { errorMessage } from './system-error';

/** An error that keeps its text for other languages. Its `message` is that for Node.js. */
export class LocalizedError extends Error {
  /** It is private, because test runners print and serialize the public fields of an error. */
  readonly #text: Text;

  constructor(text: Text = '', options?: ErrorOptions) {
    super(formatText(text), options);
    this.#text = text;
  }

  get text(): Text {
    return this.#text;
  }
}

/** Returns the message of whatever was thrown, without choosing a language yet. */
export function getErrorText(error: unknown): Text {
  const hasText = error instanceof LocalizedError || error instanceof ArgumentError;
  return hasText ? error.text : errorMessage(error);
}
