/** The types of the options in `table.ts`. `npm run docs` generates this file. */
// biome-ignore-all format: The file is generated.
import type { ResetOptions } from '../state/types';
import type { TopicOptions } from '../types';

/** The options of all entry points (docs/reference/options.md). */
export interface BrokerOptions {
  /**
   * Topics that exist from the start and after each reset. `orders:6` has six partitions.
   * Default: none.
   */
  readonly topics?: readonly (string | TopicOptions)[];
  /**
   * More environment variables for the application: `NAME` for the brokers, or a template like
   * `NAME={host}:{port}`. Default: none.
   */
  readonly export?: readonly string[];
  /** Runs a schema registry on a free port, and sets `SCHEMA_REGISTRY_URL`. Default: false. */
  readonly registry?: boolean;
  /**
   * Resets the broker before each test. Node.js and Python also take the options of `reset()`.
   * Default: true, but false with `shared`, `dataDir` or `@EmbeddedOttla`.
   */
  readonly resetBeforeEach?: boolean | ResetOptions;
  /** Groups for which the helpers do not wait. `*` matches any characters. Default: none. */
  readonly ignoreGroups?: readonly string[];
  /**
   * The time after which a wait or an assertion fails. In milliseconds. Default:
   * `OTTLA_WAIT_TIMEOUT`, or 12000, or 20000 with `strict`.
   */
  readonly waitTimeout?: number;
  /**
   * Kafka's broker settings, such as `num.partitions`. An unknown name is an error. Default:
   * none.
   */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /**
   * The helpers wait only for these groups, and each entry must match one. `*` matches any
   * characters. An empty list turns the wait off. Default: all running groups.
   */
  readonly groups?: readonly string[];
  /**
   * Turns off the differences that could let a test pass with ottla and fail with Kafka.
   * Default: false.
   */
  readonly strict?: boolean;
  /** The number of brokers. Default: 1, or 3 in `startCluster()`. */
  readonly nodes?: number;
  /** How many of the `nodes` are also controllers. Default: 3, or 1 if there are fewer nodes. */
  readonly controllers?: number;
  /** The id of the first node. The others count up from it. Default: 1. */
  readonly nodeId?: number;
  /**
   * The port of the first node, from which the others count up, or a list with the port of each
   * node. 0 is a free port. Default: a free port, or that of the `file`.
   */
  readonly port?: number | readonly number[];
  /** The host on which a single node listens. Default: localhost. */
  readonly host?: string;
  /** The host that a single node tells its clients to connect to. Default: the `host`. */
  readonly advertisedHost?: string;
  /**
   * The directory for the data, which then outlasts the broker. A cluster needs an empty one.
   * Default: in memory.
   */
  readonly dataDir?: string;
  /** A server.properties or docker-compose.yml. The other options override it. Default: none. */
  readonly file?: string;
  /** Reads settings from `KAFKA_*` variables, as the Docker images of Kafka do. Default: false. */
  readonly env?: boolean;
  /**
   * Clients must log in as one of these users, with PLAIN or SCRAM. `alice` gets a generated
   * password, and `alice=secret` that one. Default: no login.
   */
  readonly users?: readonly string[] | Readonly<Record<string, string>>;
  /** A file with more users, each in a line `name=password`. Default: none. */
  readonly usersFile?: string;
  /**
   * Switches the authorizer on, and grants only these operations. Each resource has a line like
   * `billing read,describe topic orders`. Default: no authorizer.
   */
  readonly acls?: readonly string[];
  /** Clients must use TLS. The certificate is generated. Default: false. */
  readonly tls?: boolean;
  /**
   * The directory for the client properties of `users` and the certificate of `tls`. Default:
   * the `dataDir`, or a temporary one.
   */
  readonly clientFiles?: string;
  /** Runs a schema registry on this port. Default: none. */
  readonly registryPort?: number;
  /** An external schema registry, which the helpers and the console then use. Default: none. */
  readonly registryUrl?: string;
  /** Serves the web console. Its link is `consoleUrl`. Default: false. */
  readonly console?: boolean;
  /**
   * The port for the console, metrics and health checks. Default: none, or a free port with
   * `console`.
   */
  readonly httpPort?: number;
  /** Topics for which the helpers do not wait. `*` matches any characters. Default: none. */
  readonly ignoreTopics?: readonly string[];
  /**
   * A reset or a snapshot stops waiting for the service after this time without a commit or a
   * write. In milliseconds. Default: 1000.
   */
  readonly resetQuietPeriod?: number;
  /** Decides which requests a fault with a `probability` hits. Default: 0. */
  readonly seed?: number;
  /** Appends each record of these topics twice, also after a reset. Default: none. */
  readonly duplicate?: readonly string[];
  /**
   * The lowest level that is logged. Default: info with `logFile`; else silent in the library,
   * error with `process` and in the presets for Node.js, and warn elsewhere.
   */
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent';
  /** The file to which the log is appended, as JSON lines. Default: standard error. */
  readonly logFile?: string;
  /**
   * All workers use one broker, which is never reset. Java does not have this option. Default:
   * false.
   */
  readonly shared?: boolean;
  /**
   * Opens the control port for `connectBroker()`. `process` and the commands always open it.
   * Default: false.
   */
  readonly control?: boolean;
  /**
   * Receives each log line as JSON, instead of standard error. It needs a `logLevel`, and cannot
   * be combined with `process`. Default: none.
   */
  readonly onLog?: (line: string) => void;
  /**
   * Runs the broker in a child process, where `spawnSync` or a debugger cannot block it.
   * Default: false.
   */
  readonly process?: boolean;
}

/** The options of startBroker(). */
export interface StartBrokerOptions extends Omit<BrokerOptions,
  | 'export'
  | 'resetBeforeEach'
  | 'nodes'
  | 'controllers'
  | 'file'
  | 'env'
  | 'usersFile'
  | 'clientFiles'
  | 'shared'
> {}

/** The options of startCluster(). */
export interface StartClusterOptions extends Omit<BrokerOptions,
  | 'export'
  | 'resetBeforeEach'
  | 'host'
  | 'advertisedHost'
  | 'file'
  | 'env'
  | 'usersFile'
  | 'clientFiles'
  | 'shared'
  | 'process'
> {}

/** The options of test runners. */
export interface RunnerOptions extends Omit<BrokerOptions,
  | 'control'
  | 'onLog'
  | 'process'
> {}
