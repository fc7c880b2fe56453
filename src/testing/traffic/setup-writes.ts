/**
 * Finds the messages that `produce()` writes in a hook such as `beforeAll`. The reset before each
 * test removes them, so a test that expects no reaction to them would always pass. Also warns if
 * a setup looks for the messages of an outer setup after a reset has removed them.
 */
import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { printWarning } from '../../platform/process/host-process';
import type { RequestOf } from '../../protocol/api';
import type { ListOffsets } from '../../protocol/apis/list-offsets';
import { EARLIEST_TIMESTAMP } from '../../storage/log/types';

/** The id of a whole test file or test class. */
const OUTERMOST_SUITE = '';

export class SetupWrites {
  /** The suite whose setup is running. A new broker is in the setup of the outermost one. */
  #suite: string | undefined = OUTERMOST_SUITE;
  /** A topic to which the setup of each suite has produced. */
  readonly #topicsBySuite = new Map<string, string>();
  /** The topics to which the setup of each suite has written with any client. */
  readonly #seedsBySuite = new Map<string, Set<string>>();
  /** The topics of seeds that a reset has emptied, and that no setup has refilled. */
  #emptiedTopics = new Set<string>();
  /** The suites of the last `check`. During a setup, those are the outer or requested ones. */
  #outerSuites: readonly string[] = [];
  readonly #warnedTopics = new Set<string>();

  /** Begins the setup of a suite, which ends the current one. */
  start(suite: string): void {
    // A setup can run again, for example a fixture of pytest in another module.
    if (suite !== this.#suite) {
      this.#topicsBySuite.delete(suite);
      this.#seedsBySuite.delete(suite);
    }
    this.#suite = suite;
  }

  end(): void {
    this.#suite = undefined;
  }

  /** Begins the setup of another test file or class, whose suites may have the same ids. */
  startFile(): void {
    this.#topicsBySuite.clear();
    this.#seedsBySuite.clear();
    this.#warnedTopics.clear();
    this.#suite = OUTERMOST_SUITE;
  }

  onProduced(topic: string): void {
    // A reset keeps the schemas.
    if (this.#suite === undefined || topic === SCHEMAS_TOPIC) return;
    this.#topicsBySuite.set(this.#suite, topic);
    this.onWritten(topic);
  }

  /** Notes a write of any client, or a call of `produce()` in a setup. */
  onWritten(topic: string): void {
    this.#emptiedTopics.delete(topic);
    if (this.#suite !== undefined && topic !== SCHEMAS_TOPIC) {
      const seeds = this.#seedsBySuite.get(this.#suite) ?? new Set();
      this.#seedsBySuite.set(this.#suite, seeds.add(topic));
    } else {
      // A topic to which clients also write in tests is the input or output of a service.
      for (const seeds of this.#seedsBySuite.values()) seeds.delete(topic);
    }
  }

  /** A setup that resets or restores the broker itself has chosen which messages it finds. */
  onResetOrRestore(): void {
    const lostSeeds = this.#suite === undefined ? [...this.#seedsBySuite.values()] : [];
    this.#emptiedTopics = new Set(lostSeeds.flatMap((seeds) => [...seeds]));
    if (this.#suite !== undefined) this.#seedsBySuite.delete(this.#suite);
  }

  /** A client that starts to read a topic from its beginning asks for the earliest offset. */
  onListOffsets({ topics }: RequestOf<typeof ListOffsets>): void {
    if (this.#suite === undefined) return;
    for (const { name, partitions } of topics) {
      if (!this.#emptiedTopics.has(name) || this.#warnedTopics.has(name)) continue;
      if (!partitions.some(({ timestamp }) => Number(timestamp) === EARLIEST_TIMESTAMP)) continue;
      if (!this.#outerSuites.some((suite) => this.#seedsBySuite.get(suite)?.has(name))) continue;
      this.#warnedTopics.add(name);
      printWarning(
        `ottla: A setup reads ${name}, but a reset has removed the messages that an earlier ` +
          'setup wrote to it. If the reading setup needs them, write them there with your own ' +
          'client. Or take a snapshot() at the end of the earlier setup, and restore() it at the ' +
          'start of this one.',
      );
    }
  }

  /** A setup that saves or removes its messages itself does not expect tests to find them. */
  onSnapshotOrReset(): void {
    if (this.#suite !== undefined) this.#topicsBySuite.delete(this.#suite);
  }

  /** Ends the current setup, and throws OperatorError if that of one of `suites` has produced. */
  check(suites: readonly string[], hook: string): void {
    this.end();
    this.#outerSuites = suites;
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
