/** The log lines for the records that the controller writes. */
import { groupBy } from '../base/group-by';
import { resourceTypeOf } from '../metadata/image/config-resources';
import type { MetadataImage } from '../metadata/image/image';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import type { Effect } from '../state-machine/machine';

type LogEffect = Extract<Effect, { kind: 'log' }>;

/** `before` is the metadata image without the records. */
export function logLines(records: readonly MetadataRecord[], before: MetadataImage): LogEffect[] {
  const lines = records.flatMap((record) => logLineOf(record, before) ?? []);
  return [...lines, ...summarizeUncleanElections(records, before)];
}

function logLineOf(record: MetadataRecord, before: MetadataImage): LogEffect | undefined {
  switch (record.type) {
    case 'RegisterBrokerRecord': {
      const { brokerId, brokerEpoch, incarnationId, rack } = record.value;
      return info('broker registered', { brokerId, brokerEpoch, incarnationId, rack });
    }
    case 'UnregisterBrokerRecord':
      return info('broker unregistered', { brokerId: record.value.brokerId });
    case 'BrokerRegistrationChangeRecord':
      return brokerLine(record.value);
    case 'TopicRecord':
      return info('topic created', { topic: record.value.name, topicId: record.value.topicId });
    case 'RemoveTopicRecord': {
      const { topicId } = record.value;
      return info('topic deleted', { topic: before.topicById(topicId)?.name, topicId });
    }
    case 'FeatureLevelRecord': {
      const { name, featureLevel } = record.value;
      return info('feature level finalized', { feature: name, featureLevel });
    }
    case 'ConfigRecord': {
      // Log only the name, because the value may be a secret.
      const { resourceType, resourceName, name, value } = record.value;
      const resource = resourceTypeOf(resourceType);
      return info('setting changed', { resource, resourceName, name, isSet: value !== null });
    }
    case 'RemoveDelegationTokenRecord': {
      const { tokenId } = record.value;
      const owner = before.tokensById.get(tokenId)?.owner;
      return info('delegation token removed', { owner, tokenId });
    }
    default:
      return undefined;
  }
}

function brokerLine(
  value: Extract<MetadataRecord, { type: 'BrokerRegistrationChangeRecord' }>['value'],
): LogEffect | undefined {
  const { brokerId, fenced, inControlledShutdown, logDirs } = value;
  if (fenced === 1) return info('broker fenced', { brokerId });
  if (fenced === -1) return info('broker unfenced', { brokerId });
  if (inControlledShutdown === 1) return info('broker in controlled shutdown', { brokerId });
  if (logDirs.length > 0)
    return warn('log directories of a broker are offline', { brokerId, online: logDirs });
  return undefined;
}

/**
 * After a crash of all brokers, every partition has an unclean election, so one line counts them.
 * Partitions with a single replica get a line of their own, because their election loses nothing.
 */
function summarizeUncleanElections(
  records: readonly MetadataRecord[],
  before: MetadataImage,
): LogEffect[] {
  const elections = records.flatMap(({ type, value }) =>
    type === 'PartitionChangeRecord' && value.leaderRecoveryState === 1 ? [value] : [],
  );
  const groups = groupBy(
    elections,
    ({ topicId, partitionId }) => before.partition(topicId, partitionId)?.replicas.length === 1,
  );
  return [...groups].map(([hasSingleReplica, group]) => {
    const topics = new Set(group.map(({ topicId }) => before.topicById(topicId)?.name));
    const fields = { partitions: group.length, topics: [...topics] };
    return hasSingleReplica
      ? info('leader elected after an unclean shutdown of the only replica', fields)
      : warn('unclean leader elected', { ...fields, risk: 'records may be lost' });
  });
}

const info = (event: string, fields: Readonly<Record<string, unknown>>): LogEffect => ({
  kind: 'log',
  level: 'info',
  event,
  fields,
});

/** A log line at level warn. */
export const warn = (event: string, fields: Readonly<Record<string, unknown>>): LogEffect => ({
  kind: 'log',
  level: 'warn',
  event,
  fields,
});
