/**
 * The test suites that the directories of compat-tests export. `schedule.js` has a row for each.
 */
import type { OttlaProcess } from './ottla';

interface Suite<Arguments extends readonly unknown[]> {
  readonly name: string;
  /** Installs what the suite needs. Returns why it cannot run here, or undefined. */
  missing(): Promise<string | undefined>;
  readonly cases: readonly Case<Arguments>[];
  /** Stops what several suites share. It is called after the last of all suites. */
  end?(): Promise<void>;
}

/** What decides in which runs a test is. */
export interface Selectable {
  /** What must be true. */
  readonly name: string;
  /**
   * It is slow or resembles another case, so it runs only with `--all` or if its suite is named.
   */
  readonly isLong?: boolean;
  /** Variants of one test name the same matrix. `--sample` runs only one of the long variants. */
  readonly matrix?: string;
}

interface Case<Arguments extends readonly unknown[]> extends Selectable {
  /** Rejects if the test fails. */
  run(...given: Arguments): Promise<void>;
}

/** A suite whose tests share one broker. The broker must not log warnings. */
export interface SharedBrokerSuite extends Suite<[ottla: OttlaProcess]> {
  readonly broker: 'shared';
}

/** A suite whose tests start their own brokers. */
export interface OwnBrokersSuite extends Suite<[options: SuiteOptions]> {
  readonly broker: 'own';
}

/**
 * A suite that runs its tests itself, and prints their results. It must limit the time of each,
 * with `withTimeout` or with the runner of a client's own tests.
 */
export interface ClientTestsSuite {
  readonly name: string;
  /** Its tests, if it knows them before they run. */
  readonly tests?: readonly Selectable[];
  /** Installs what the suite needs. Returns why it cannot run here, or undefined. */
  missing(options: SuiteOptions): Promise<string | undefined>;
  runTests(options: SuiteOptions): Promise<SuiteResult>;
}

interface SuiteResult extends Counts {
  /** How many tests ran without being in any count, such as known failures. */
  readonly uncounted?: number;
  /** The user wants to stop, so no other suite runs. */
  readonly isInterrupted?: boolean;
}

/** What `npm run compat` accepts besides the names of suites. */
export interface SuiteOptions {
  /** A clone of the client's project. By default, one is created. */
  readonly checkout: string | undefined;
  /** Only installs what the suites need, by calling `missing`. */
  readonly onlyPrepares: boolean;
  /** Runs only the tests that match. */
  readonly only: string | undefined;
  /** Runs the tests of OAUTHBEARER instead of all others. */
  readonly usesOauth: boolean;
  /** How often the tests run on the same cluster. */
  readonly rounds: number;
  /** How often each test runs, with all its setups in turn. By default, `seed` picks setups. */
  readonly runs: number | undefined;
  /** Chooses the setups of a test. A suite that uses it prints it. */
  readonly seed: number;
  /** The seed for `sample()`. Without one, each matrix runs completely. */
  readonly sampleSeed: string | undefined;
  /** False if the run has to be short. A suite may then leave out its longest tests. */
  readonly includesLong: boolean;
  /** Runs Kafka's own tests on Apache Kafka instead of ottla. */
  readonly isReference: boolean;
  /** Whether to write the results into docs/reference/compatibility.md. */
  readonly writesDocs: boolean;
}

export type AnySuite = SharedBrokerSuite | OwnBrokersSuite | ClientTestsSuite;

/** Known failures of a client's own tests are in none of these numbers. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** Tests that did not run. */
  readonly skipped: number;
}

export type SharedBrokerCase = Case<[ottla: OttlaProcess]>;

/** Marks a case as long. */
export const long = <T extends object>(one: T): T => ({ ...one, isLong: true });

/** Marks cases as the long variants of a matrix, so that a sample has one of them. */
export const variants = <T extends object>(matrix: string, cases: readonly T[]): T[] =>
  cases.map((one) => ({ ...long(one), matrix }));

let made = 0;
/** Returns a name for a topic or group that no other test uses. */
export const unique = (word: string): string => `${word}-${made++}`;
