/** The error for an invalid argument of the public API. */
import { formatText, type Text } from './language';

/**
 * The caller sees a TypeError that says what the argument must be. The class lets the control port
 * tell it apart from the TypeErrors that JavaScript throws because of a bug.
 */
export class ArgumentError extends TypeError {
  readonly #text: Text;

  constructor(text: Text, options?: ErrorOptions) {
    super(formatText(text), options);
    this.#text = text;
  }

  /** The message for any programming language. `message` is that for Node.js. */
  get text(): Text {
    return this.#text;
  }
}
