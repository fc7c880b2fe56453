/** Settings that an older Kafka or Confluent's server accepts, and Kafka 4.4 does not. */

import type { Logger } from '../../platform/platform';
import { take } from './container';

/** Settings that Kafka 4 no longer has. */
export const REMOVED = [
  /^zookeeper\./,
  /^password\.encoder\./,
  /^(broker\.id\.generation\.enable|reserved\.broker\.max\.id|control\.plane\.listener\.name)$/,
  /^(inter\.broker\.protocol|log\.message\.format)\.version$/,
  /^controlled\.shutdown\.(max\.retries|retry\.backoff\.ms)$/,
];
const MIN_SEGMENT_BYTES = 1024 * 1024;
const NO_LIMIT = '9223372036854775807';
const CONFLUENT_AUTHORIZER = 'io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer';
const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** Returns the value of `zookeeper.connect`, if the broker has used ZooKeeper. */
export function translateOtherVersions(
  properties: Map<string, string>,
  variables: NodeJS.ProcessEnv,
  log: Logger,
): string | undefined {
  const zookeeper = properties.has('process.roles')
    ? undefined
    : take(properties, 'zookeeper.connect')?.trim();
  // In ZooKeeper mode, -1 meant a generated broker id.
  if (properties.has('node.id') || properties.get('broker.id')?.trim() === '-1') {
    properties.delete('broker.id');
  }

  // Before Kafka 4, records could have any timestamp by default.
  const difference = take(properties, 'log.message.timestamp.difference.max.ms');
  const limits = { before: difference, after: difference ?? (zookeeper && NO_LIMIT) };
  for (const [side, limit] of Object.entries(limits)) {
    const name = `log.message.timestamp.${side}.max.ms`;
    if (limit && !properties.has(name)) properties.set(name, limit);
  }

  const segmentBytes = Number(properties.get('log.segment.bytes'));
  if (segmentBytes > 0 && segmentBytes < MIN_SEGMENT_BYTES) {
    log.warn('log.segment.bytes is raised to the minimum of Kafka 4', { bytes: MIN_SEGMENT_BYTES });
    properties.set('log.segment.bytes', String(MIN_SEGMENT_BYTES));
  }

  // Older versions checked these claims only on request. The node warns of each one.
  const has = (ending: string): boolean =>
    [...properties.keys()].some((one) => one.endsWith(ending));
  for (const claim of has('oauthbearer.jwks.endpoint.url') ? ['audience', 'issuer'] : []) {
    const optOut = `sasl.oauthbearer.allow.unverified.${claim}`;
    if (!has(`oauthbearer.expected.${claim}`) && !has(optOut)) properties.set(optOut, 'true');
  }

  // With only ACLs, Confluent's authorizer equals Kafka's. With RBAC, the node refuses to start.
  const rules =
    variables.KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS ??
    properties.get('confluent.authorizer.access.rule.providers');
  const isConfluent = properties.get('authorizer.class.name')?.trim() === CONFLUENT_AUTHORIZER;
  if (isConfluent && /^\s*(ZK_ACL|KRAFT_ACL|ACL)?\s*$/.test(rules ?? '')) {
    properties.set('authorizer.class.name', STANDARD_AUTHORIZER);
  }

  for (const name of properties.keys()) {
    const isRemoved = name.startsWith('confluent.') || REMOVED.some((one) => one.test(name));
    if (isRemoved) properties.delete(name);
  }
  return zookeeper || undefined;
}
