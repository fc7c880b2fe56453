/** Updates the leaders and ISRs of many partitions when the state of a broker changes. */
import type { BrokerEpoch, NodeId, Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { ControllerContext } from '../context';
import type { TopicIdPartition } from '../partition-indexes';
import { type PartitionTarget, partitionChangeRecord } from './partition-change';

/** How the state of a broker changes. The metadata image still contains the old state. */
export interface BrokerAvailabilityChange {
  /** This broker becomes unavailable: it leaves its ISRs and leads nothing. */
  readonly leaves?: NodeId;
  /** This broker becomes available and can lead. */
  readonly joins?: NodeId;
  /** This broker was shut down uncleanly: it also leaves the eligible leader replicas. */
  readonly lost?: NodeId;
}

/** The records that change leaders and ISRs of the given partitions. */
export function updateLeadersAndIsrs(
  context: ControllerContext,
  partitions: Iterable<TopicIdPartition>,
  change: BrokerAvailabilityChange,
): MetadataRecord[] {
  const { leaves, joins, lost } = change;
  const isAlive = (broker: NodeId): boolean =>
    broker !== leaves && broker !== lost && (broker === joins || context.isActive(broker));
  const records: MetadataRecord[] = [];
  for (const { topicId, index } of partitions) {
    const topic = context.image.topicById(topicId);
    invariant(topic !== undefined, `an index contains the missing topic id ${topicId}`);
    const isr = topic.partitions.get(index)?.isr ?? [];
    const target: PartitionTarget = {
      election: context.allowsUncleanElection(topic.name) ? 'unclean' : 'online',
      isr: isr.filter((broker) => broker !== leaves && broker !== lost),
      ...(lost === undefined ? {} : { mayHaveLostRecords: [lost] }),
    };
    const record = partitionChangeRecord(context, topic, index, target, isAlive);
    if (record !== undefined) records.push(record);
  }
  return records;
}

/** Removes the broker from its ISRs, then fences it. */
export function fenceBroker(context: ControllerContext, broker: NodeId): MetadataRecord[] {
  const registered = context.image.broker(broker);
  invariant(registered !== undefined, `cannot fence broker ${broker}: it is not registered`);
  return [
    ...updateLeadersAndIsrs(context, context.indexes.inIsr(broker), { leaves: broker }),
    registrationChangeRecord(broker, registered.epoch, 0, { fenced: 1 }),
  ];
}

/** Unfences the broker, then makes it the leader of partitions that had none. */
export function unfenceBroker(
  context: ControllerContext,
  broker: NodeId,
  epoch: BrokerEpoch,
): MetadataRecord[] {
  return [
    registrationChangeRecord(broker, epoch, 0, { fenced: -1 }),
    ...updateLeadersAndIsrs(context, context.indexes.leaderless, { joins: broker }),
  ];
}

/** Moves leadership to other brokers, so that the broker can shut down. */
export function startControlledShutdown(
  context: ControllerContext,
  broker: NodeId,
  epoch: BrokerEpoch,
): MetadataRecord[] {
  const isMarked = context.image.broker(broker)?.isInControlledShutdown === true;
  const mark = registrationChangeRecord(broker, epoch, 1, { inControlledShutdown: 1 });
  return [
    ...(isMarked ? [] : [mark]),
    ...updateLeadersAndIsrs(context, context.indexes.inIsr(broker), { leaves: broker }),
  ];
}

/** Removes the previous incarnation of a restarted broker from its ISRs. */
export function handleBrokerRestart(
  context: ControllerContext,
  broker: NodeId,
  wasClean: boolean,
): MetadataRecord[] {
  const { indexes } = context;
  if (wasClean || !context.elrIsEnabled) {
    return updateLeadersAndIsrs(context, indexes.inIsr(broker), { leaves: broker });
  }
  return [
    ...updateLeadersAndIsrs(context, indexes.inIsr(broker), { lost: broker }),
    ...updateLeadersAndIsrs(context, indexes.inElr(broker), { lost: broker }),
  ];
}

/** Removes the broker from its ISRs, then removes its registration. */
export function removeBroker(
  context: ControllerContext,
  broker: NodeId,
  brokerEpoch: BrokerEpoch,
): MetadataRecord[] {
  const { indexes } = context;
  return [
    ...updateLeadersAndIsrs(context, indexes.inIsr(broker), { leaves: broker }),
    ...updateLeadersAndIsrs(context, indexes.inElr(broker), { leaves: broker }),
    metadataRecord('UnregisterBrokerRecord', 0, { brokerId: broker, brokerEpoch }),
  ];
}

/** A BrokerRegistrationChange record. `version` is the first version that supports the change. */
export function registrationChangeRecord(
  brokerId: NodeId,
  brokerEpoch: BrokerEpoch,
  version: number,
  change: {
    readonly fenced?: number;
    readonly inControlledShutdown?: number;
    readonly logDirs?: readonly Uuid[];
    readonly cordonedLogDirs?: readonly Uuid[];
  },
): MetadataRecord {
  return metadataRecord('BrokerRegistrationChangeRecord', version, {
    brokerId,
    brokerEpoch,
    fenced: 0,
    ...change,
  });
}
