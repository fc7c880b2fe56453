/** What `docker logs` shows: lines in Kafka's layout, which scripts can wait for. */

import { types } from 'node:util';
import type { KafkaNode } from '../../broker/node';
import { isBroker, type NodePlan, named } from '../../broker/plan/node-plan';
import type { LogFields, Logger, LogLevel } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';

/** For example `[2026-01-31 12:00:00,000] WARN unknown setting setting=a.b`. */
export function logLine(level: LogLevel, event: string, fields: LogFields = {}): string {
  const time = new Date().toISOString().replace('T', ' ').replace('.', ',').slice(0, -1);
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => ` ${name}=${textOf(value)}`);
  return `[${time}] ${level.toUpperCase()} ${event}${pairs.join('')}`;
}

function textOf(value: unknown): string {
  // The stack of a failed system call says nothing that its message does not.
  if (types.isNativeError(value)) return 'code' in value ? textOf(value.message) : `${value.stack}`;
  if (typeof value !== 'object' && /^[^\s"]+$/.test(String(value))) return String(value);
  return JSON.stringify(value, (_name, part) => (typeof part === 'bigint' ? `${part}` : part));
}

const LEVELS = new Map<string, LogLevel | 'silent'>([
  ['ALL', 'debug'],
  ['TRACE', 'debug'],
  ['DEBUG', 'debug'],
  ['INFO', 'info'],
  ['ERROR', 'error'],
  ['FATAL', 'error'],
  ['OFF', 'silent'],
]);

/** The level of the logger `kafka`, or else that of the root logger. By default `warn`. */
export function logLevelIn(variables: NodeJS.ProcessEnv): LogLevel | 'silent' {
  const { KAFKA_LOG4J_LOGGERS = '', KAFKA_LOG4J_ROOT_LOGLEVEL, LOG4J_LOGGER_KAFKA } = variables;
  const ofKafka = /(?:^|,)\s*kafka=(\w+)/.exec(KAFKA_LOG4J_LOGGERS)?.[1] ?? LOG4J_LOGGER_KAFKA;
  const text = ofKafka || KAFKA_LOG4J_ROOT_LOGLEVEL || variables.LOG4J_ROOTLOGGER || '';
  return LEVELS.get(/\w+/.exec(text.toUpperCase())?.[0] ?? '') ?? 'warn';
}

/** Another service may wait for the port of JMX, a Java agent or the REST proxy. */
export function warnOfUnsupportedFeatures(variables: NodeJS.ProcessEnv, log: Logger): void {
  const names = Object.keys(variables).filter(
    (name) =>
      /^(KAFKA_)?JMX_PORT$|^KAFKA_(CONFLUENT|REST)_|^CONFLUENT_METRICS_/.test(name) ||
      /-javaagent:/.test(variables[name] ?? ''),
  );
  if (names.length === 0) return;
  log.warn(
    "variables are ignored, because ottla has no JMX, Java agents or Confluent's additions",
    {
      variables: names.sort(),
    },
  );
}

/** Testcontainers and many scripts wait for one of the last lines, so every log level has them. */
export function readyLines(
  { nodeId, clusterId, listeners }: Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners'>,
  plan: NodePlan,
): string[] {
  const isAutomatic = plan.settings.get('ottla.advertised.listeners.auto') === 'true';
  const addresses = plan.listeners.flatMap(({ name, host, port }) => {
    const bound = named(listeners, name);
    // A listener that ottla has added for its own controller is irrelevant to clients.
    if (bound === undefined || (bound.isForControllers && port === 0)) return [];
    const advertised =
      isAutomatic && !named(plan.advertised, name)
        ? 'the address at which each client reaches it'
        : bound.isAdvertised && hostAndPort(bound.advertised);
    const note = advertised && !bound.isForControllers ? `, advertised as ${advertised}` : '';
    const protocol = bound.protocol === name ? '' : ` with ${bound.protocol}`;
    const address = hostAndPort({ ...bound, host: host || '0.0.0.0' });
    return [`Awaiting socket connections on ${address}. Listener ${name}${protocol}${note}`];
  });
  const ofBroker = [
    `[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from ` +
      'RECOVERY to RUNNING. (kafka.server.BrokerLifecycleManager)',
    `[BrokerServer id=${nodeId}] Transition from STARTING to STARTED (kafka.server.BrokerServer)`,
    `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
    'Kafka broker started.',
  ];
  return [
    `ottla is ready: node ${nodeId} of the cluster ${clusterId}, data in ${plan.dirs}`,
    ...addresses,
    ...(isBroker(plan) ? ofBroker : []),
    `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`,
  ].map((line) => logLine('info', line));
}
