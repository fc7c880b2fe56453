/**
 * The only definition of a test broker's options. The validation and the flags read this table.
 * `npm run docs` generates `types.ts`, docs/reference/options.md and packages/options.json from it.
 */
import { MAX_INT32 } from '../../base/limits';
import { CONSOLE_ENABLE, HTTP_PORT, REGISTRY_PORT, REGISTRY_URL } from '../../settings/http-port';

/**
 * A way to start a test broker. `command` is `ottla exec` or `ottla start --test`, which Python and
 * Java run. `runner` is a preset, fixture or annotation of a test runner.
 */
export type EntryPoint = 'startBroker' | 'startCluster' | 'command' | 'runner';

/**
 * Decides how an option is validated, declared and parsed from a flag. A `duration` is in
 * milliseconds. The flag of a `list` is split at commas, whereas `lines` need a flag for each item.
 */
export type OptionType =
  | 'boolean'
  | 'integer'
  | 'duration'
  | 'string'
  | 'path'
  | 'ports'
  | 'list'
  | 'lines'
  | 'topics'
  | 'users'
  | 'settings'
  | 'reset'
  | 'callback';

/** Both limits are inclusive. */
export interface IntegerRange {
  readonly min: number;
  readonly max: number;
}

/** A row of the table. */
export interface OptionDefinition {
  /** The name in JavaScript, from which the flag is derived. */
  readonly name: string;
  readonly type: OptionType;
  /** Describes the default in prose, because most defaults depend on other options. */
  readonly default: string;
  /** The text for the reference and for the option's docstring. */
  readonly description: string;
  /** The entry points that accept the option. The others reject it. */
  readonly entryPoints: readonly EntryPoint[];
  /** The limits of an `integer`. */
  readonly range?: IntegerRange;
  /** The valid values of a `string`. */
  readonly choices?: readonly string[];
  /** The broker setting that gets the value. */
  readonly setting?: string;
  /** The flag that `ottla start` has for the same purpose, which is accepted too. */
  readonly flagAlias?: string;
}

const LIBRARY: readonly EntryPoint[] = ['startBroker', 'startCluster'];
/** Test runners belong here because they start their broker with `ottla start --test`. */
const COMMANDS: readonly EntryPoint[] = ['command', 'runner'];
const EVERYWHERE: readonly EntryPoint[] = [...LIBRARY, ...COMMANDS];

/** The valid TCP ports, and 0 for any free port. */
export const PORT_RANGE: IntegerRange = { min: 0, max: 65_535 };
/** Kafka keeps node ids in signed 32-bit integers. */
export const NODE_ID_RANGE: IntegerRange = { min: 0, max: MAX_INT32 };
const NODE_COUNT_RANGE: IntegerRange = { min: 1, max: 100 };

/** All options, in the order of the reference, which opens with those that most tests need. */
export const OPTIONS: readonly OptionDefinition[] = [
  {
    name: 'topics',
    type: 'topics',
    default: 'none',
    description:
      'Topics that exist from the start and after each reset. `orders:6` has six partitions.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'export',
    type: 'lines',
    default: 'none',
    description:
      'More environment variables for the application: `NAME` for the brokers, or a template ' +
      'like `NAME={host}:{port}`.',
    entryPoints: COMMANDS,
  },
  {
    name: 'registry',
    type: 'boolean',
    default: 'false',
    description: 'Runs a schema registry on a free port, and sets `SCHEMA_REGISTRY_URL`.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'resetBeforeEach',
    type: 'reset',
    default: 'true, but false with `shared`, `dataDir` or `@EmbeddedOttla`',
    description:
      'Resets the broker before each test. Node.js and Python also take the options of `reset()`.',
    entryPoints: ['runner'],
  },
  {
    name: 'ignoreGroups',
    type: 'list',
    default: 'none',
    description: 'Groups for which the helpers do not wait. `*` matches any characters.',
    entryPoints: EVERYWHERE,
    setting: 'ottla.idle.ignore.groups',
  },
  {
    name: 'waitTimeout',
    type: 'duration',
    default: '`OTTLA_WAIT_TIMEOUT`, or 12000, or 20000 with `strict`',
    description: 'The time after which a wait or an assertion fails.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'settings',
    type: 'settings',
    default: 'none',
    description: "Kafka's broker settings, such as `num.partitions`. An unknown name is an error.",
    entryPoints: EVERYWHERE,
    flagAlias: 'set',
  },
  {
    name: 'groups',
    type: 'list',
    default: 'all running groups',
    description:
      'The helpers wait only for these groups, and each entry must match one. `*` matches any ' +
      'characters. An empty list turns the wait off.',
    entryPoints: EVERYWHERE,
    setting: 'ottla.idle.groups',
  },
  {
    name: 'strict',
    type: 'boolean',
    default: 'false',
    description:
      'Turns off the differences that could let a test pass with ottla and fail with Kafka.',
    entryPoints: EVERYWHERE,
    setting: 'ottla.strict',
  },
  {
    name: 'nodes',
    type: 'integer',
    default: '1, or 3 in `startCluster()`',
    description: 'The number of brokers.',
    entryPoints: ['startCluster', ...COMMANDS],
    range: NODE_COUNT_RANGE,
  },
  {
    name: 'controllers',
    type: 'integer',
    default: '3, or 1 if there are fewer nodes',
    description: 'How many of the `nodes` are also controllers.',
    entryPoints: ['startCluster', ...COMMANDS],
    range: NODE_COUNT_RANGE,
  },
  {
    name: 'nodeId',
    type: 'integer',
    default: '1',
    description: 'The id of the first node. The others count up from it.',
    entryPoints: EVERYWHERE,
    range: NODE_ID_RANGE,
    setting: 'node.id',
  },
  {
    name: 'port',
    type: 'ports',
    default: 'a free port, or that of the `file`',
    description:
      'The port of the first node, from which the others count up, or a list with the port of ' +
      'each node. 0 is a free port.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'host',
    type: 'string',
    default: 'localhost',
    description: 'The host on which a single node listens.',
    entryPoints: ['startBroker', ...COMMANDS],
  },
  {
    name: 'advertisedHost',
    type: 'string',
    default: 'the `host`',
    description: 'The host that a single node tells its clients to connect to.',
    entryPoints: ['startBroker', ...COMMANDS],
  },
  {
    name: 'dataDir',
    type: 'path',
    default: 'in memory',
    description:
      'The directory for the data, which then outlasts the broker. A cluster needs an empty one.',
    entryPoints: EVERYWHERE,
    flagAlias: 'data',
  },
  {
    name: 'file',
    type: 'path',
    default: 'none',
    description: 'A server.properties or docker-compose.yml. The other options override it.',
    entryPoints: COMMANDS,
  },
  {
    name: 'env',
    type: 'boolean',
    default: 'false',
    description: 'Reads settings from `KAFKA_*` variables, as the Docker images of Kafka do.',
    entryPoints: COMMANDS,
  },
  {
    name: 'users',
    type: 'users',
    default: 'no login',
    description:
      'Clients must log in as one of these users, with PLAIN or SCRAM. `alice` gets a generated ' +
      'password, and `alice=secret` that one.',
    entryPoints: EVERYWHERE,
    flagAlias: 'user',
  },
  {
    name: 'usersFile',
    type: 'path',
    default: 'none',
    description: 'A file with more users, each in a line `name=password`.',
    entryPoints: COMMANDS,
  },
  {
    name: 'acls',
    type: 'lines',
    default: 'no authorizer',
    description:
      'Switches the authorizer on, and grants only these operations. Each resource has a line ' +
      'like `billing read,describe topic orders`.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'tls',
    type: 'boolean',
    default: 'false',
    description: 'Clients must use TLS. The certificate is generated.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'clientFiles',
    type: 'path',
    default: 'the `dataDir`, or a temporary one',
    description: 'The directory for the client properties of `users` and the certificate of `tls`.',
    entryPoints: COMMANDS,
  },
  {
    name: 'registryPort',
    type: 'integer',
    default: 'none',
    description: 'Runs a schema registry on this port.',
    entryPoints: EVERYWHERE,
    range: PORT_RANGE,
    setting: REGISTRY_PORT,
  },
  {
    name: 'registryUrl',
    type: 'string',
    default: 'none',
    description: 'An external schema registry, which the helpers and the console then use.',
    entryPoints: EVERYWHERE,
    setting: REGISTRY_URL,
  },
  {
    name: 'console',
    type: 'boolean',
    default: 'false',
    description: 'Serves the web console. Its link is `consoleUrl`.',
    entryPoints: EVERYWHERE,
    setting: CONSOLE_ENABLE,
  },
  {
    name: 'httpPort',
    type: 'integer',
    default: 'none, or a free port with `console`',
    description: 'The port for the console, metrics and health checks.',
    entryPoints: EVERYWHERE,
    range: PORT_RANGE,
    setting: HTTP_PORT,
  },
  {
    name: 'ignoreTopics',
    type: 'list',
    default: 'none',
    description: 'Topics for which the helpers do not wait. `*` matches any characters.',
    entryPoints: EVERYWHERE,
    setting: 'ottla.idle.ignore.topics',
  },
  {
    name: 'resetQuietPeriod',
    type: 'duration',
    default: '1000',
    description:
      'A reset or a snapshot stops waiting for the service after this time without a commit or ' +
      'a write.',
    entryPoints: EVERYWHERE,
    setting: 'ottla.reset.quiet.period.ms',
  },
  {
    name: 'seed',
    type: 'integer',
    default: '0',
    description: 'Decides which requests a fault with a `probability` hits.',
    entryPoints: EVERYWHERE,
    range: { min: 0, max: Number.MAX_SAFE_INTEGER },
  },
  {
    name: 'duplicate',
    type: 'list',
    default: 'none',
    description: 'Appends each record of these topics twice, also after a reset.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'logLevel',
    type: 'string',
    default:
      'info with `logFile`; else silent in the library, error with `process` and in the presets ' +
      'for Node.js, and warn elsewhere',
    description: 'The lowest level that is logged.',
    entryPoints: EVERYWHERE,
    choices: ['debug', 'info', 'warn', 'error', 'silent'],
  },
  {
    name: 'logFile',
    type: 'path',
    default: 'standard error',
    description: 'The file to which the log is appended, as JSON lines.',
    entryPoints: EVERYWHERE,
  },
  {
    name: 'shared',
    type: 'boolean',
    default: 'false',
    description:
      'All workers use one broker, which is never reset. Java does not have this option.',
    entryPoints: ['runner'],
  },
  {
    name: 'control',
    type: 'boolean',
    default: 'false',
    description:
      'Opens the control port for `connectBroker()`. `process` and the commands always open it.',
    entryPoints: LIBRARY,
  },
  {
    name: 'onLog',
    type: 'callback',
    default: 'none',
    description:
      'Receives each log line as JSON, instead of standard error. It needs a `logLevel`, and ' +
      'cannot be combined with `process`.',
    entryPoints: LIBRARY,
  },
  {
    name: 'process',
    type: 'boolean',
    default: 'false',
    description:
      'Runs the broker in a child process, where `spawnSync` or a debugger cannot block it.',
    entryPoints: ['startBroker'],
  },
];

/** Returns the options that an entry point accepts. */
export function listOptions(entryPoint: EntryPoint): OptionDefinition[] {
  return OPTIONS.filter(({ entryPoints }) => entryPoints.includes(entryPoint));
}
