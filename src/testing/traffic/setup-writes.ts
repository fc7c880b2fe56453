/**
 * Finds the messages that `produce()` writes in a hook such as `beforeAll`. The reset before each
 * test removes them, so a test that expects no reaction to them would always pass.
 */
import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';

/** The id of a whole test file or test class. */
const OUTERMOST_SUITE = '';

export class SetupWrites {
  /** The suite whose setup is running. A new broker is in the setup of the outermost one. */
  #suite: string | undefined = OUTERMOST_SUITE;
  /** A topic to which the setup of each suite has produced. */
  readonly #topicsBySuite = new Map<string, string>();

  /** Begins the setup of a suite, which ends the current one. */
  start(suite: string): void {
    // A setup can run again, for example a fixture of pytest in another module.
    if (suite !== this.#suite) this.#topicsBySuite.delete(suite);
    this.#suite = suite;
  }

  end(): void {
    this.#suite = undefined;
  }

  /** Begins the setup of another test file or class, whose suites may have the same ids. */
  startFile(): void {
    this.#topicsBySuite.clear();
    this.#suite = OUTERMOST_SUITE;
  }

  onProduced(topic: string): void {
    // A reset keeps the schemas.
    if (this.#suite === undefined || topic === SCHEMAS_TOPIC) return;
    this.#topicsBySuite.set(this.#suite, topic);
  }

  /** A setup that saves or removes its messages itself does not expect tests to find them. */
  onSnapshotOrReset(): void {
    if (this.#suite !== undefined) this.#topicsBySuite.delete(this.#suite);
  }

  /** Ends the current setup, and throws OperatorError if that of one of `suites` has produced. */
  check(suites: readonly string[], hook: string): void {
    this.end();
    const topic = suites.map((suite) => this.#topicsBySuite.get(suite)).find(Boolean);
    if (topic === undefined) return;
    throw new OperatorError(
      `The reset before each test removes the messages that produce() wrote to ${topic} in a ` +
        `setup that runs only once. Produce them in ${hook}. Or take a snapshot() at the end of ` +
        `that setup, and restore() it in ${hook}. If the tests do not need the messages, call ` +
        'reset() at the end of the setup. Later setups then find no messages either.',
    );
  }
}
