/** Converts a metadata image to the records of a snapshot. */
import { invariant } from '../../base/invariant';
import { METADATA_VERSION, supports } from '../features';
import { RESOURCE_TYPES, resourceOfKey } from '../image/config-resources';
import type { MetadataImage } from '../image/image';
import {
  aclRecord,
  brokerRecord,
  controllerRecord,
  partitionRecord,
  scramRecord,
  tokenRecord,
} from './conversion';
import { type MetadataRecord, metadataRecord } from './metadata-record';

/** The number of records in a batch of a snapshot. A writer can pause between batches. */
const BATCH_RECORDS = 1024;

/**
 * The records of the image in batches, generated lazily. The order is Kafka's: features
 * (metadata.version first), brokers, controllers, topics with their partitions, configs, quotas,
 * producer ids, ACLs, SCRAM credentials and delegation tokens. The metadata.version determines the
 * version of each record.
 */
export function* snapshotBatches(image: MetadataImage): Iterable<readonly MetadataRecord[]> {
  let batch: MetadataRecord[] = [];
  for (const record of snapshotRecords(image)) {
    batch.push(record);
    if (batch.length < BATCH_RECORDS) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Like `snapshotBatches`, but yields one record at a time. */
export function* snapshotRecords(image: MetadataImage): Iterable<MetadataRecord> {
  const level = image.metadataVersion;
  invariant(level > 0, 'cannot write a snapshot without a metadata.version');
  yield* featureRecords(image);
  for (const broker of image.brokers.values()) yield brokerRecord(broker, level);
  if (supports.controllerRegistration(level)) {
    for (const controller of image.controllers.values()) yield controllerRecord(controller);
  }
  yield* topicRecords(image, level);
  yield* configRecords(image);
  yield* quotaRecords(image);
  if (image.nextProducerId > 0) {
    // As in Kafka, the image does not contain the broker that got the last block.
    const brokerEpoch = -1;
    const { nextProducerId } = image;
    yield metadataRecord('ProducerIdsRecord', 0, { brokerId: -1, brokerEpoch, nextProducerId });
  }
  for (const acl of image.aclsById.values()) yield aclRecord(acl);
  if (supports.scram(level)) {
    for (const credential of image.scramByKey.values()) yield scramRecord(credential);
  }
  if (supports.delegationTokens(level)) {
    for (const token of image.tokensById.values()) yield tokenRecord(token);
  }
}

function* featureRecords(image: MetadataImage): Iterable<MetadataRecord> {
  const record = (name: string, featureLevel: number): MetadataRecord =>
    metadataRecord('FeatureLevelRecord', 0, { name, featureLevel });
  yield record(METADATA_VERSION, image.metadataVersion);
  for (const [name, level] of image.features) {
    if (name !== METADATA_VERSION) yield record(name, level);
  }
}

function* topicRecords(image: MetadataImage, level: number): Iterable<MetadataRecord> {
  for (const topic of image.topics()) {
    const { name, id: topicId, partitions: _, ...kept } = topic;
    yield metadataRecord('TopicRecord', 0, { name, topicId, ...kept });
    for (const [index, partition] of topic.partitions.entries()) {
      yield partitionRecord(topicId, index, partition, level);
    }
  }
}

function* configRecords(image: MetadataImage): Iterable<MetadataRecord> {
  for (const [key, overrides] of image.overridesByResource) {
    const { type, name: resourceName } = resourceOfKey(key);
    const resourceType = RESOURCE_TYPES[type];
    for (const [name, value] of overrides) {
      yield metadataRecord('ConfigRecord', 0, { resourceType, resourceName, name, value });
    }
  }
}

function* quotaRecords(image: MetadataImage): Iterable<MetadataRecord> {
  for (const quota of image.quotasByEntity.values()) {
    const entity = quota.entity.map(({ type, name }) => ({ entityType: type, entityName: name }));
    for (const [key, value] of quota.limits) {
      yield metadataRecord('ClientQuotaRecord', 0, { entity, key, value, remove: false });
    }
  }
}
