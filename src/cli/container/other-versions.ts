/**
 * Translates settings that an older Kafka or Confluent's server accepts but Kafka 4.4 does not, so
 * that existing compose files keep working.
 */

import { MAX_INT64 } from '../../base/int64';
import type { Logger } from '../../platform/platform';
import { STANDARD_AUTHORIZER } from '../../security/authorizer/create-authorizer';
import type { Properties } from '../../settings/settings';
import { applyDefaults, takeSetting, type Variables } from './container';

/** Settings that Kafka 4 no longer has. */
export const REMOVED_SETTINGS = [
  /^zookeeper\./,
  /^password\.encoder\./,
  /^(broker\.id\.generation\.enable|reserved\.broker\.max\.id|control\.plane\.listener\.name)$/,
  /^(inter\.broker\.protocol|log\.message\.format)\.version$/,
  /^controlled\.shutdown\.(max\.retries|retry\.backoff\.ms)$/,
];
const MIN_SEGMENT_BYTES = 1024 * 1024;
const CONFLUENT_AUTHORIZER = 'io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer';
/** The rule providers of Confluent's authorizer that use only ACLs. Empty means the default. */
const ACL_PROVIDERS = ['', 'ACL', 'ZK_ACL', 'KRAFT_ACL'];

/** Rewrites `properties` in place for Kafka 4.4, and removes those that it does not have. */
export function translateOtherVersions(
  properties: Map<string, string>,
  variables: Variables,
  log: Logger,
): void {
  // `node.id` supersedes `broker.id`, whose value -1 asked ZooKeeper to generate an id.
  if (properties.has('node.id') || properties.get('broker.id')?.trim() === '-1') {
    properties.delete('broker.id');
  }

  translateTimestampLimits(properties);
  raiseSegmentBytes(properties, log);
  allowUnverifiedClaims(properties);
  replaceConfluentAuthorizer(properties, variables);
  dropRemovedAndConfluentSettings(properties);
}

/** Returns `zookeeper.connect`, or undefined unless the broker is in ZooKeeper mode. */
export function readZooKeeperConnect(properties: Properties): string | undefined {
  if (properties.has('process.roles')) return undefined;
  return properties.get('zookeeper.connect')?.trim() || undefined;
}

/** Splits the old limit on timestamps into one for the past and one for the future (KIP-937). */
function translateTimestampLimits(properties: Map<string, string>): void {
  const maxDifferenceMs = takeSetting(properties, 'log.message.timestamp.difference.max.ms');
  const limits = new Map<string, string>();
  if (maxDifferenceMs !== undefined) {
    limits.set('log.message.timestamp.before.max.ms', maxDifferenceMs);
    limits.set('log.message.timestamp.after.max.ms', maxDifferenceMs);
  } else if (readZooKeeperConnect(properties) !== undefined) {
    // ZooKeeper implies a version before Kafka 4, where records could have any timestamp.
    limits.set('log.message.timestamp.after.max.ms', String(MAX_INT64));
  }
  applyDefaults(properties, limits);
}

function raiseSegmentBytes(properties: Map<string, string>, log: Logger): void {
  const segmentBytes = Number(properties.get('log.segment.bytes'));
  if (segmentBytes > 0 && segmentBytes < MIN_SEGMENT_BYTES) {
    log.warn('log.segment.bytes is raised to the minimum of Kafka 4', { bytes: MIN_SEGMENT_BYTES });
    properties.set('log.segment.bytes', String(MIN_SEGMENT_BYTES));
  }
}

/**
 * Older versions checked a token's audience and issuer only on request. This keeps that behaviour,
 * and the node warns of each claim that it does not check.
 */
function allowUnverifiedClaims(properties: Map<string, string>): void {
  // Each of these settings can have the prefix of a listener.
  const isSet = (suffix: string): boolean =>
    [...properties.keys()].some((name) => name.endsWith(suffix));
  if (!isSet('oauthbearer.jwks.endpoint.url')) return;

  for (const claim of ['audience', 'issuer']) {
    const optOut = `sasl.oauthbearer.allow.unverified.${claim}`;
    if (!isSet(`oauthbearer.expected.${claim}`) && !isSet(optOut)) properties.set(optOut, 'true');
  }
}

/**
 * With only ACLs, Confluent's authorizer equals Kafka's. With RBAC, the setting stays, so that the
 * node refuses to start.
 */
function replaceConfluentAuthorizer(properties: Map<string, string>, variables: Variables): void {
  if (properties.get('authorizer.class.name')?.trim() !== CONFLUENT_AUTHORIZER) return;
  // `KAFKA_CONFLUENT_*` variables never become settings, so this looks in both places.
  const ruleProviders =
    variables.KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS ??
    properties.get('confluent.authorizer.access.rule.providers') ??
    '';
  if (ACL_PROVIDERS.includes(ruleProviders.trim())) {
    properties.set('authorizer.class.name', STANDARD_AUTHORIZER);
  }
}

function dropRemovedAndConfluentSettings(properties: Map<string, string>): void {
  for (const name of properties.keys()) {
    const isRemoved = REMOVED_SETTINGS.some((pattern) => pattern.test(name));
    if (isRemoved || name.startsWith('confluent.')) properties.delete(name);
  }
}
