/**
 * Applies metadata records to a metadata image and builds the next one, together with the delta. If
 * a record contradicts the image or is unknown, the node must stop, because otherwise its metadata
 * would differ from that of other nodes.
 */
import type { BrokerEpoch, NodeId } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { KRAFT_VERSION, METADATA_VERSION, SUPPORTED_FEATURES } from '../features';
import {
  aclFromRecord,
  brokerFromRecord,
  controllerFromRecord,
  scramFromRecord,
  tokenFromRecord,
} from '../records/conversion';
import type { MetadataRecord, RecordType, RecordValue } from '../records/metadata-record';
import {
  type Acl,
  type ClientQuota,
  type DelegationToken,
  quotaKey,
  type ScramCredential,
  scramKey,
} from './access';
import type { Broker, Controller } from './brokers';
import { type Overrides, resourceKey, resourceTypeOf } from './config-resources';
import type { MetadataDelta } from './delta';
import { MetadataImage, type MetadataProvenance } from './image';
import { MapBuilder } from './map-builder';
import type { ShardedMapBuilder } from './sharded-map';
import { TopicsBuilder } from './topics-builder';

/** Must not be used after `build`. */
export class ImageBuilder {
  private readonly topics: TopicsBuilder;
  private readonly brokers: MapBuilder<NodeId, Broker>;
  private readonly controllers: MapBuilder<NodeId, Controller>;
  private readonly features: MapBuilder<string, number>;
  private readonly overrides: ShardedMapBuilder<Overrides>;
  private readonly quotas: ShardedMapBuilder<ClientQuota>;
  private readonly acls: ShardedMapBuilder<Acl>;
  private readonly scram: ShardedMapBuilder<ScramCredential>;
  private readonly tokens: ShardedMapBuilder<DelegationToken>;
  private nextProducerId: number;
  /** Maps that no image shares yet. Copying them for each record would take quadratic time. */
  private readonly copiedOverrides = new Map<Overrides, Map<string, string>>();

  constructor(private readonly before: MetadataImage) {
    this.topics = new TopicsBuilder(before);
    this.brokers = new MapBuilder(before.brokers);
    this.controllers = new MapBuilder(before.controllers);
    this.features = new MapBuilder(before.features);
    this.overrides = before.overridesByResource.change();
    this.quotas = before.quotasByEntity.change();
    this.acls = before.aclsById.change();
    this.scram = before.scramByKey.change();
    this.tokens = before.tokensById.change();
    this.nextProducerId = before.nextProducerId;
  }

  apply(record: MetadataRecord): void {
    const apply = this.handlers[record.type] as (value: unknown) => void;
    apply(record.value);
  }

  /** Returns the next image, and how it differs from the previous one. */
  build(provenance: MetadataProvenance): {
    readonly image: MetadataImage;
    readonly delta: MetadataDelta;
  } {
    const topics = this.topics.build();
    const image = new MetadataImage({
      provenance,
      features: this.features.build(),
      brokers: this.brokers.build(),
      controllers: this.controllers.build(),
      topicsById: topics.topicsById,
      topicIdsByName: topics.topicIdsByName,
      overridesByResource: this.overrides.build(),
      quotasByEntity: this.quotas.build(),
      nextProducerId: this.nextProducerId,
      aclsById: this.acls.build(),
      scramByKey: this.scram.build(),
      tokensById: this.tokens.build(),
    });
    const delta: MetadataDelta = {
      before: this.before,
      topics: topics.changed,
      deletedTopics: topics.deleted,
      brokers: this.brokers.changed,
      controllers: this.controllers.changed,
      features: this.features.changed,
      configs: this.overrides.changed,
      quotas: this.quotas.changed,
      acls: this.acls.changed,
      scram: this.scram.changed,
      tokens: this.tokens.changed,
      producerIds: this.nextProducerId !== this.before.nextProducerId,
    };
    return { image, delta };
  }

  /** How to apply each type of record. The type check fails if one is missing. */
  private readonly handlers: { readonly [T in RecordType]: (value: RecordValue<T>) => void } = {
    RegisterBrokerRecord: (value) => this.registerBroker(value),
    UnregisterBrokerRecord: (value) => this.unregisterBroker(value),
    BrokerRegistrationChangeRecord: (value) => this.changeRegistration(value),
    FenceBrokerRecord: ({ id, epoch }) => this.changeBroker(id, epoch, { isFenced: true }),
    UnfenceBrokerRecord: ({ id, epoch }) => this.changeBroker(id, epoch, { isFenced: false }),
    RegisterControllerRecord: (value) => this.registerController(value),
    UnregisterControllerRecord: (value) => this.unregisterController(value.controllerId),
    TopicRecord: (value) => this.topics.add(value),
    RemoveTopicRecord: (value) => this.removeTopic(value),
    PartitionRecord: (value) => this.topics.setPartition(value),
    PartitionChangeRecord: (value) => this.topics.changePartition(value),
    ClearElrRecord: (value) => this.topics.clearElr(value.topicName),
    ConfigRecord: (value) => this.setConfig(value),
    FeatureLevelRecord: (value) => this.setFeature(value),
    ClientQuotaRecord: (value) => this.setQuota(value),
    ProducerIdsRecord: (value) => {
      this.nextProducerId = value.nextProducerId;
    },
    AccessControlEntryRecord: (value) => this.acls.set(value.id, aclFromRecord(value)),
    RemoveAccessControlEntryRecord: ({ id }) => {
      invariant(this.acls.delete(id), `cannot delete ACL ${id}: it does not exist`);
    },
    UserScramCredentialRecord: (value) =>
      this.scram.set(scramKey(value.mechanism, value.name), scramFromRecord(value)),
    RemoveUserScramCredentialRecord: (value) => {
      this.scram.delete(scramKey(value.mechanism, value.name));
    },
    DelegationTokenRecord: (value) => this.tokens.set(value.tokenId, tokenFromRecord(value)),
    RemoveDelegationTokenRecord: (value) => {
      this.tokens.delete(value.tokenId);
    },
    NoOpRecord: () => {},
    ZkMigrationStateRecord: () => {},
    BeginTransactionRecord: rejectTransactionRecord,
    EndTransactionRecord: rejectTransactionRecord,
    AbortTransactionRecord: rejectTransactionRecord,
  };

  private registerBroker(value: RecordValue<'RegisterBrokerRecord'>): void {
    this.brokers.set(value.brokerId, brokerFromRecord(value));
  }

  private unregisterBroker(value: RecordValue<'UnregisterBrokerRecord'>): void {
    this.registeredBroker(value.brokerId, value.brokerEpoch);
    this.brokers.delete(value.brokerId);
  }

  private registerController(value: RecordValue<'RegisterControllerRecord'>): void {
    this.controllers.set(value.controllerId, controllerFromRecord(value));
  }

  private unregisterController(id: NodeId): void {
    invariant(this.controllers.get(id) !== undefined, `controller ${id} is not registered`);
    this.controllers.delete(id);
  }

  private changeRegistration(value: RecordValue<'BrokerRegistrationChangeRecord'>): void {
    const { fenced, inControlledShutdown, logDirs, cordonedLogDirs } = value;
    invariant(Math.abs(fenced) <= 1, `invalid value ${fenced} for fenced`);
    invariant(
      inControlledShutdown === 0 || inControlledShutdown === 1,
      `invalid value ${inControlledShutdown} for inControlledShutdown`,
    );
    this.changeBroker(value.brokerId, value.brokerEpoch, {
      ...(fenced === 0 ? {} : { isFenced: fenced === 1 }),
      ...(inControlledShutdown === 0 ? {} : { isInControlledShutdown: true }),
      ...(logDirs.length === 0 ? {} : { directories: logDirs }),
      ...(cordonedLogDirs === null ? {} : { cordonedDirectories: cordonedLogDirs }),
    });
  }

  private changeBroker(id: NodeId, epoch: BrokerEpoch, change: Partial<Broker>): void {
    this.brokers.set(id, { ...this.registeredBroker(id, epoch), ...change });
  }

  private registeredBroker(id: NodeId, epoch: BrokerEpoch): Broker {
    const broker = this.brokers.get(id);
    invariant(broker !== undefined, `broker ${id} is not registered`);
    invariant(
      broker.epoch === epoch,
      `broker ${id} is registered with epoch ${broker.epoch}, not ${epoch}`,
    );
    return broker;
  }

  private removeTopic(value: RecordValue<'RemoveTopicRecord'>): void {
    const name = this.topics.remove(value.topicId);
    this.overrides.delete(resourceKey({ type: 'topic', name }));
  }

  private setConfig(value: RecordValue<'ConfigRecord'>): void {
    const type = resourceTypeOf(value.resourceType);
    invariant(type !== undefined, `unknown config resource type ${value.resourceType}`);
    const key = resourceKey({ type, name: value.resourceName });
    const current = this.overrides.get(key);
    const overrides = (current && this.copiedOverrides.get(current)) ?? new Map(current);
    this.copiedOverrides.set(overrides, overrides);
    if (value.value === null) overrides.delete(value.name);
    else overrides.set(value.name, value.value);
    // Set it even if the value is unchanged: this tells the broker to reload the config.
    if (overrides.size > 0) this.overrides.set(key, overrides);
    else this.overrides.delete(key);
  }

  private setFeature(value: RecordValue<'FeatureLevelRecord'>): void {
    const { name, featureLevel } = value;
    // Some releases wrote kraft.version here by mistake (KAFKA-18979). Raft stores it in control
    // records instead.
    if (name === KRAFT_VERSION) return;
    // The node decides whether it can run with a feature that it lacks: see `unsupportedFeatures`.
    const range = SUPPORTED_FEATURES.get(name) ?? { min: 0, max: featureLevel };
    invariant(
      featureLevel >= range.min && featureLevel <= range.max,
      `the cluster uses level ${featureLevel} of ${name}, but this release of ottla supports ` +
        `${range.min} to ${range.max}`,
    );
    if (featureLevel === 0 && name !== METADATA_VERSION) this.features.delete(name);
    else this.features.set(name, featureLevel);
  }

  private setQuota(value: RecordValue<'ClientQuotaRecord'>): void {
    const entity = value.entity.map((part) => ({ type: part.entityType, name: part.entityName }));
    const key = quotaKey(entity);
    const limits = new Map(this.quotas.get(key)?.limits ?? []);
    if (value.remove) limits.delete(value.key);
    else limits.set(value.key, value.value);
    if (limits.size === 0) this.quotas.delete(key);
    else this.quotas.set(key, { entity, limits });
  }
}

function rejectTransactionRecord(): never {
  invariant(false, 'records of metadata transactions must be handled by the loader');
}
