/** The log lines for the records that the controller writes. */
import { resourceTypeOf } from '../metadata/image/config-resources';
import type { MetadataImage } from '../metadata/image/image';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import type { Effect } from '../state-machine/machine';

type LogEffect = Extract<Effect, { kind: 'log' }>;

/** `before` is the metadata image without the records. */
export function logLines(records: readonly MetadataRecord[], before: MetadataImage): LogEffect[] {
  return records.flatMap((record) => logLineOf(record, before) ?? []);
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
    case 'PartitionChangeRecord':
      return record.value.leaderRecoveryState === 1 ? uncleanLine(record.value, before) : undefined;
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

/** If the partition has a single replica, an unclean election loses no records. */
function uncleanLine(
  value: Extract<MetadataRecord, { type: 'PartitionChangeRecord' }>['value'],
  before: MetadataImage,
): LogEffect {
  const { topicId, partitionId, leader } = value;
  const fields = { topic: before.topicById(topicId)?.name, partition: partitionId, leader };
  return before.partition(topicId, partitionId)?.replicas.length === 1
    ? info('leader elected after an unclean shutdown of the only replica', fields)
    : warn('unclean leader elected', fields);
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
