/** What `docker logs` shows: lines in Kafka's layout, which scripts can wait for. */

import { types } from 'node:util';
import type { BoundListener } from '../../broker/bind-listener';
import type { KafkaNode } from '../../broker/node';
import { isBroker, type NodePlan, named } from '../../broker/plan/node-plan';
import type { LogFields, Logger, LogLevel } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';
import { printLine } from '../shared/output';
import type { Variables } from './container';

/** A field value needs no quotes if it contains neither white space nor a quote. */
const BARE_VALUE = /^[^\s"]+$/;
/** Captures the level of the logger `kafka` from a list such as `kafka=WARN,kafka.log=INFO`. */
const KAFKA_LOGGER_LEVEL = /(?:^|,)\s*kafka=(\w+)/;
/** Matches the variables for JMX and for Confluent's additions, such as the REST proxy. */
const UNSUPPORTED_VARIABLE = /^(KAFKA_)?JMX_PORT$|^KAFKA_(CONFLUENT|REST)_|^CONFLUENT_METRICS_/;

const LOG4J_LEVELS = new Map<string, LogLevel | 'silent'>([
  ['ALL', 'debug'],
  ['TRACE', 'debug'],
  ['DEBUG', 'debug'],
  ['INFO', 'info'],
  ['WARN', 'warn'],
  ['ERROR', 'error'],
  ['FATAL', 'error'],
  ['OFF', 'silent'],
]);

/** Prints a log entry to standard output. */
export function printLogLine(level: LogLevel, event: string, fields?: LogFields): void {
  printLine(formatLogLine(level, event, fields));
}

/** Keeps the process running if its output is closed. Only log lines are lost then. */
export function ignoreWriteErrors(stream: NodeJS.WriteStream): void {
  stream.on('error', () => undefined);
}

/** Formats a log entry, as in `[2026-01-31 12:00:00,000] WARN unknown setting setting=a.b`. */
export function formatLogLine(level: LogLevel, event: string, fields: LogFields = {}): string {
  const time = new Date().toISOString().replace('T', ' ').replace('.', ',').replace('Z', '');
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => ` ${name}=${formatValue(value)}`);
  return `[${time}] ${level.toUpperCase()} ${event}${pairs.join('')}`;
}

function formatValue(value: unknown): string {
  if (types.isNativeError(value)) {
    // The stack of a failed system call says nothing that its message does not.
    return 'code' in value ? formatValue(value.message) : String(value.stack);
  }
  if (typeof value !== 'object' && BARE_VALUE.test(String(value))) return String(value);
  return JSON.stringify(value, (_name, part) => (typeof part === 'bigint' ? String(part) : part));
}

/** Reads the Log4j level of the logger `kafka`, or else of the root logger. Defaults to `warn`. */
export function readLogLevel(variables: Variables): LogLevel | 'silent' {
  const kafkaLevel =
    variables.KAFKA_LOG4J_LOGGERS?.match(KAFKA_LOGGER_LEVEL)?.[1] ?? variables.LOG4J_LOGGER_KAFKA;
  const rootLevel = variables.KAFKA_LOG4J_ROOT_LOGLEVEL || variables.LOG4J_ROOTLOGGER;
  // Appenders can follow the level, as in `INFO, stdout`.
  const firstWord = (kafkaLevel || rootLevel)?.toUpperCase().match(/\w+/)?.[0] ?? '';
  return LOG4J_LEVELS.get(firstWord) ?? 'warn';
}

/**
 * Warns of variables for JMX, Java agents and Confluent's additions, because another service may
 * wait in vain for their ports.
 */
export function warnOfUnsupportedFeatures(variables: Variables, log: Logger): void {
  const names = Object.keys(variables).filter(
    (name) => UNSUPPORTED_VARIABLE.test(name) || variables[name]?.includes('-javaagent:'),
  );
  if (names.length === 0) return;
  const event =
    "variables are ignored, because ottla has no JMX, Java agents or Confluent's additions";
  log.warn(event, { variables: names.sort() });
}

/**
 * Returns the lines that announce a started node. Testcontainers and many scripts wait for one of
 * Kafka's lines, so the caller must print them at every log level.
 */
export function formatReadyLines(
  { nodeId, clusterId, listeners }: KafkaNode,
  plan: NodePlan,
): string[] {
  const dirs = plan.dirs.join();
  const lines = [`ottla is ready: node ${nodeId} of the cluster ${clusterId}, data in ${dirs}`];
  for (const { name, host, port } of plan.listeners) {
    const listener = named(listeners, name);
    // A listener that ottla has added for its own controller has port 0. Clients do not need it.
    if (listener === undefined || (listener.isForControllers && port === 0)) continue;
    const address = hostAndPort({ host: host || '0.0.0.0', port: listener.port });
    lines.push(`Awaiting socket connections on ${address}. ${describeListener(listener, plan)}`);
  }

  if (isBroker(plan)) {
    lines.push(
      // Testcontainers waits for the second sentence, and some shell scripts wait for both.
      `[BrokerLifecycleManager id=${nodeId}] The broker has been unfenced. Transitioning from ` +
        'RECOVERY to RUNNING. (kafka.server.BrokerLifecycleManager)',
      `[BrokerServer id=${nodeId}] Transition from STARTING to STARTED (kafka.server.BrokerServer)`,
      `[KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
      'Kafka broker started.',
    );
  }
  lines.push(
    `[KafkaRaftServer nodeId=${nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`,
  );
  return lines.map((line) => formatLogLine('info', line));
}

function describeListener(listener: BoundListener, plan: NodePlan): string {
  const { name, protocol, advertised } = listener;
  const title = protocol === name ? `Listener ${name}` : `Listener ${name} with ${protocol}`;
  if (listener.isForControllers) return title;

  const isAutomatic = plan.settings.get('ottla.advertised.listeners.auto') === 'true';
  if (isAutomatic && named(plan.advertised, name) === undefined) {
    return `${title}, advertised as the address at which each client reaches it`;
  }
  return listener.isAdvertised ? `${title}, advertised as ${hostAndPort(advertised)}` : title;
}
