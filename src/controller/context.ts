/** The context of request handlers: the metadata, the sessions of brokers, and the settings. */

import type { NodeId, Offset, Uuid } from '../base/ids';
import { ELIGIBLE_LEADER_REPLICAS_VERSION, supports } from '../metadata/features';
import { type Broker, isActive } from '../metadata/image/brokers';
import type { MetadataImage } from '../metadata/image/image';
import { DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, type Topic } from '../metadata/image/topics';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import type { ErrorName } from '../protocol/errors';
import { PatternBudget } from '../protocol/patterns';
import type { Leniency } from '../settings/differences';
import { type TopicSettingLayers, TopicSettings } from '../settings/topic-settings';
import type { Now } from '../state-machine/machine';
import type { BrokerSessionChange, BrokerSessions } from './broker-sessions';
import type { PartitionIndexes } from './partition-indexes';
import type { RandomSource } from './partitions/replica-placer';

/** The settings that the controller uses, with Kafka's names in camelCase. */
export interface ControllerSettings {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly defaultReplicationFactor: number;
  readonly numPartitions: number;
  readonly deleteTopicEnable: boolean;
  readonly brokerSessionTimeoutMs: number;
  readonly autoLeaderRebalanceEnable: boolean;
  readonly leaderImbalanceCheckIntervalMs: number;
  readonly uncleanLeaderElectionCheckIntervalMs: number;
  readonly delegationTokens: DelegationTokenSettings;
  /** The broker settings in the node's properties. */
  readonly given: ReadonlyMap<string, string>;
  /** The value of any broker setting of this node, or its default; null if it has neither. */
  brokerValue(name: string): string | null;
  isLenient(difference: Leniency): boolean;
}

/** The settings whose names start with `delegation.token.`. */
export interface DelegationTokenSettings {
  /** Empty if delegation tokens are disabled. */
  readonly secretKey: string;
  readonly maxLifetimeMs: number;
  readonly expiryTimeMs: number;
  readonly expiryCheckIntervalMs: number;
}

/** The metadata quorum, as raft provides it. */
export interface Quorum {
  readonly voters: readonly NodeId[];
  readonly kraftVersion: number;
  /** Finalizes a level of kraft.version. Returns NONE or the error. */
  upgradeKraftVersion(level: number, validateOnly: boolean): ErrorName;
}

/** Random ids and numbers. */
export interface ControllerRandom extends RandomSource {
  /** Returns a random uuid that is not reserved. */
  uuid(): Uuid;
}

/** The per-request inputs: the time, the next offset, random numbers and the quorum. */
export interface ControllerEnv extends Now {
  /** The offset of the first record that the request writes. */
  readonly nextOffset: Offset;
  readonly random: ControllerRandom;
  readonly quorum: Quorum;
}

/** Who sent a request, and in which version. */
export interface RequestClient {
  readonly apiVersion: number;
  /** For example `User:alice`. */
  readonly principal: string;
  /** The client is connected to the controller, so no broker has checked the request. */
  readonly isDirect?: boolean;
  /** The response does not wait until all brokers have applied the change. */
  readonly skipsVisibility?: boolean;
  /** Undefined if the client has no quota. */
  readonly partitionQuota?: PartitionChangeQuota | undefined;
}

/** Limits how many partitions a client creates and deletes (KIP-599). */
export interface PartitionChangeQuota {
  /** Counts partitions that are created or deleted. False if that exceeds the quota. */
  allows(partitions: number): boolean;
}

/** `ControllerEnv` plus the client that sent the request. */
export interface RequestEnv extends ControllerEnv, RequestClient {}

/**
 * The result of a request: records to write, and the response after they are committed (Kafka's
 * ControllerResult).
 */
export interface ControllerResult<Response> {
  readonly records: readonly MetadataRecord[];
  readonly response: Response;
  readonly soft?: readonly BrokerSessionChange[];
}

export const MIN_INSYNC_REPLICAS = 'min.insync.replicas';

/** The configs of a topic that leader elections use. */
interface Policy {
  readonly allowsUncleanElection: boolean;
  readonly minInsyncReplicas: number;
}

export class ControllerContext {
  /** Cached by topic, because one request can change all partitions of a broker. */
  private readonly policies = new Map<string, Policy>();
  /** For all regular expressions in the request. */
  readonly patterns = new PatternBudget();

  constructor(
    readonly image: MetadataImage,
    readonly indexes: PartitionIndexes,
    readonly sessions: BrokerSessions,
    readonly settings: ControllerSettings,
    readonly registrationOffset: (broker: NodeId) => Offset | undefined,
  ) {}

  get metadataVersion(): number {
    return this.image.metadataVersion;
  }

  get elrIsEnabled(): boolean {
    return this.image.featureLevel(ELIGIBLE_LEADER_REPLICAS_VERSION) >= 1;
  }

  isActive(broker: NodeId): boolean {
    const registered = this.image.broker(broker);
    return registered !== undefined && isActive(registered);
  }

  /** The config layers of a topic, as this node sees them. */
  layersOf(topic: string): TopicSettingLayers {
    return this.layersWith(this.image.configOf({ type: 'topic', name: topic }));
  }

  /** Like `layersOf`, for a topic that would have these configs. */
  layersWith(topic: ReadonlyMap<string, string>): TopicSettingLayers {
    const { nodeId, given } = this.settings;
    return {
      topic,
      broker: this.image.configOf({ type: 'broker', name: String(nodeId) }),
      cluster: this.image.configOf({ type: 'broker', name: '' }),
      static: given,
    };
  }

  allowsUncleanElection(topic: string): boolean {
    return this.policyOf(topic).allowsUncleanElection;
  }

  /** min.insync.replicas, but at most the replication factor of the topic. */
  minInsyncReplicas(topic: Topic): number {
    const replicas = topic.partitions.get(0)?.replicas.length ?? 1;
    return Math.min(this.policyOf(topic.name).minInsyncReplicas, replicas);
  }

  private policyOf(topic: string): Policy {
    const known = this.policies.get(topic);
    if (known !== undefined) return known;
    const settings = new TopicSettings(this.layersOf(topic));
    const policy = {
      allowsUncleanElection: settings.get('unclean.leader.election.enable'),
      minInsyncReplicas: settings.get(MIN_INSYNC_REPLICAS),
    };
    this.policies.set(topic, policy);
    return policy;
  }

  /** min.insync.replicas from the node's properties, or its default. */
  get staticMinInsyncReplicas(): string {
    return String(new TopicSettings({ static: this.settings.given }).get(MIN_INSYNC_REPLICAS));
  }

  /** The log directory of a new replica. A broker with several directories chooses one itself. */
  defaultDirectory(id: NodeId): Uuid {
    if (!supports.directories(this.metadataVersion)) return DIRECTORY_MIGRATING;
    const directories = this.image.broker(id)?.directories;
    if (directories === undefined) return DIRECTORY_UNASSIGNED;
    const [only, ...others] = directories;
    if (only === undefined) return DIRECTORY_MIGRATING;
    return others.length === 0 ? only : DIRECTORY_UNASSIGNED;
  }
}

/** Whether a log directory of the broker accepts new replicas. */
export function hasUncordonedDirectory(broker: Broker): boolean {
  const { directories, cordonedDirectories } = broker;
  if (directories.length === 0 || cordonedDirectories === null) return true;
  return directories.some((directory) => !cordonedDirectories.includes(directory));
}
