/**
 * Broker loggers (KIP-412): the log levels of this node, which tools can change until it restarts.
 * Kafka's logger names map to ottla's modules.
 */
import type { LogLevels, LogThreshold } from '../../../platform/logging/log-levels';
import { Errors } from '../../../protocol/errors';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { configAclError } from './config-acls';
import {
  APPEND,
  type ConfigChange,
  type ConfigResourceChange,
  DELETE,
  invalidRequest,
  type Outcome,
  SET,
  SUBTRACT,
} from './requested-change';

const ROOT = 'root';

/** The module whose lines a logger controls. Loggers of the same module have the same level. */
const MODULES: Readonly<Record<string, string>> = {
  'kafka.authorizer.logger': 'security',
  'kafka.cluster.Partition': 'replication',
  'kafka.coordinator.transaction.TransactionCoordinator': 'transaction',
  'kafka.network.SocketServer': 'server',
  'kafka.request.logger': 'server',
  'kafka.server.KafkaApis': 'server',
  'kafka.server.ReplicaManager': 'replication',
  'org.apache.kafka.controller.QuorumController': 'controller',
  'org.apache.kafka.coordinator.group.GroupCoordinatorService': 'group',
  'org.apache.kafka.raft.KafkaRaftClient': 'raft',
  'org.apache.kafka.storage.internals.log.LogManager': 'storage',
  'state.change.logger': 'controller',
};

const LEVELS = ['DEBUG', 'ERROR', 'FATAL', 'INFO', 'TRACE', 'WARN'];

/** The level of each logger, in upper case. */
export function loggerLevels(levels: LogLevels): readonly { name: string; value: string }[] {
  return [ROOT, ...Object.keys(MODULES)].map((name) => ({
    name,
    value: levels.get(MODULES[name]).toUpperCase(),
  }));
}

/** Changes nothing if one of the changes is invalid, or with `validateOnly`. */
export function changeLoggerLevels(
  resource: ConfigResourceChange,
  validateOnly: boolean,
  session: Session,
  { nodeId, logger }: Pick<Services, 'nodeId' | 'logger'>,
): Outcome {
  const { resourceName, configs } = resource;
  const operation = session.listenerType === 'controller' ? 'clusterAction' : 'alterConfigs';
  const error =
    configAclError(operation, resource, session) ??
    nodeError(resourceName, nodeId) ??
    configs.map(changeError).find((each) => each !== undefined);
  if (error !== undefined) return error;
  if (!validateOnly) for (const change of configs) apply(change, logger.levels);
  return { errorCode: Errors.NONE, errorMessage: null };
}

function apply({ name, value, configOperation }: ConfigChange, levels: LogLevels): void {
  const isRemoved = configOperation === DELETE;
  const level = isRemoved ? undefined : (value?.toLowerCase() as LogThreshold);
  const module = MODULES[name];
  if (module !== undefined) levels.set(module, level);
  else if (level !== undefined) levels.general = level;
}

function nodeError(node: string, nodeId: number): Outcome | undefined {
  if (!/^[+-]?[0-9]+$/.test(node)) {
    return invalidRequest(`'${node}' is not a node id: this node has the id ${nodeId}.`);
  }
  if (Number(node) === nodeId) return undefined;
  return invalidRequest(`This is node ${nodeId}: send the change to node ${Number(node)}.`);
}

function changeError({ name, value, configOperation = SET }: ConfigChange): Outcome | undefined {
  if (configOperation === APPEND || configOperation === SUBTRACT) {
    const operation = configOperation === APPEND ? 'APPEND' : 'SUBTRACT';
    return invalidRequest(`A log level is not a list: use SET instead of ${operation}.`);
  }
  if (configOperation !== SET && configOperation !== DELETE) {
    return invalidRequest(
      `Use SET (0) or DELETE (1) for a logger, not operation ${configOperation}.`,
    );
  }
  if (name !== ROOT && MODULES[name] === undefined) {
    return invalidConfig(`Logger ${name} does not exist!`);
  }
  if (configOperation === DELETE) {
    if (name !== ROOT) return undefined;
    return invalidRequest('The root logger always needs a level: use SET instead of DELETE.');
  }
  if (LEVELS.includes(value ?? '')) return undefined;
  return invalidConfig(`${value} is not a log level: set ${name} to one of ${LEVELS.join(', ')}.`);
}

const invalidConfig = (errorMessage: string): Outcome => ({
  errorCode: Errors.INVALID_CONFIG,
  errorMessage,
});
