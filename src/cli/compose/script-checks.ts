/**
 * Decides what happens if scripts give a broker settings that ottla cannot read. If the listeners
 * are known anyway, the broker starts with a warning. Otherwise it would get a listener without
 * authentication on the default port, so ottla stops.
 */
import { OperatorError } from '../../base/operator-error';
import type { ComposeNode } from './brokers';
import type { Service } from './file';
import { type Call, findCalls } from './shell';
import { UNKNOWN } from './shell-words';
import { describeWrittenSettings, findWrittenSettings, IMAGE_ADVICE } from './written-settings';

/** The variables that name listeners: Kafka's, those of wurstmeister/kafka, and Redpanda's. */
const LISTENER_VARIABLES = [
  /^KAFKA_(CFG_)?(ADVERTISED_)?LISTENERS$/,
  /^(KAFKA_ADVERTISED_HOST_NAME|HOSTNAME_COMMAND)$/,
  /^REDPANDA_(ADVERTISE_)?KAFKA_ADDRESS$/,
];
/** Matches the value of an `--override` that names listeners, and Redpanda's flags for them. */
const LISTENER_ARGUMENT = /^(--override=)?(advertised\.)?listeners=|--(advertise-)?kafka-addr/;
const SERVER_PROGRAM = /^(kafka-server-start|rpk|redpanda|start|entrypoint)\b/;
/** Matches the options of `set` that export all later assignments. */
const EXPORT_ALL_OPTION = /^(-[a-z]*a[a-z]*|allexport)$/;
/** Matches an argument of `export` that only a running shell knows, such as `$(cat .env)`. */
const COMPUTED_EXPORT = /^["']?[$`]|^["']KAFKA_/;
const QUOTED_EXPORT = /\bexport KAFKA_\w*LISTENERS=/;

/**
 * Returns a note for each script that gives the node settings that ottla cannot read. Throws an
 * OperatorError that names the service if there is such a script, and the listeners are unknown.
 * `otherServices` are those that run no broker.
 */
export function checkScripts(node: ComposeNode, otherServices: readonly Service[]): string[] {
  const { service } = node;
  const calls = findCalls(service, service.command);
  const dependencies = otherServices.filter(({ name }) => service.dependsOn.includes(name));
  const notes = [
    describeWrittenSettings(service),
    ...dependencies.map(describeSharedSettings),
    calls.some(hasComputedSettings)
      ? `ottla does not see all settings that its command passes to the broker. ${IMAGE_ADVICE}`
      : undefined,
  ].filter((note) => note !== undefined);
  if (namesListeners(node, calls)) return notes;

  const problem = calls.some(setsListeners)
    ? `ottla does not see the listeners that its command sets. ${IMAGE_ADVICE}`
    : notes[0];
  if (problem === undefined) return [];
  throw new OperatorError(
    `service ${service.name}: its environment names no listeners, and ${problem}`,
  );
}

/** Another service can pass settings to the broker only in a volume. */
function describeSharedSettings(service: Service): string | undefined {
  const sharedFiles = findWrittenSettings(service).filter((path) =>
    service.mounts.some(({ target }) => path.startsWith(`${target}/`)),
  );
  return describeWrittenSettings(service, sharedFiles);
}

/** Flags count like the environment, because they override whatever a script writes. */
function namesListeners({ variables }: ComposeNode, calls: readonly Call[]): boolean {
  const hasVariable = Object.entries(variables).some(
    ([name, value]) => isListenerVariable(name) && value?.trim(),
  );
  return hasVariable || calls.flatMap(listListenerArguments).some((arg) => !arg.includes(UNKNOWN));
}

function setsListeners(call: Call): boolean {
  const exportsListeners = Object.keys(call.exported).some(isListenerVariable);
  return exportsListeners || listListenerArguments(call).length > 0;
}

function isListenerVariable(name: string): boolean {
  return LISTENER_VARIABLES.some((pattern) => pattern.test(name));
}

function listListenerArguments({ program, args }: Call): string[] {
  if (!SERVER_PROGRAM.test(program)) return [];
  return args.filter((arg) => LISTENER_ARGUMENT.test(arg));
}

/** Whether the call passes on settings of which ottla does not even know the names. */
function hasComputedSettings({ program, args, exported }: Call): boolean {
  if (Object.keys(exported).some((name) => COMPUTED_EXPORT.test(name))) return true;
  if (program === 'set') return args.some((arg) => EXPORT_ALL_OPTION.test(arg));
  // The first argument is the properties file.
  if (program === 'kafka-server-start') return args.slice(1).includes(UNKNOWN);
  return args.some((arg) => QUOTED_EXPORT.test(arg));
}
