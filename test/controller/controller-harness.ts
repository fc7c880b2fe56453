/** Drives a controller without a log: applies all records and effects at once. */
import { type MonotonicMs, monotonicMs, wallMs } from '../../src/base/times';
import type {
  ControllerEnv,
  ControllerSettings,
  RequestClient,
} from '../../src/controller/context';
import { ControllerStateMachine } from '../../src/controller/state-machine';
import {
  ELIGIBLE_LEADER_REPLICAS_VERSION,
  FEATURES_TO_REGISTER,
} from '../../src/metadata/features';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { MetadataImage } from '../../src/metadata/image/image';
import type { PartitionRegistration } from '../../src/metadata/image/topics';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../src/protocol/api';
import { BrokerHeartbeat } from '../../src/protocol/apis/broker-heartbeat';
import { BrokerRegistration } from '../../src/protocol/apis/broker-registration';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { withDefaults } from '../../src/protocol/codec/codec';
import { type ErrorName, errorName } from '../../src/protocol/errors';
import type { Ticket } from '../../src/state-machine/machine';
import { config, level, uuid } from '../metadata/record-builders';

const DAY_MS = 86_400_000;
/** The time at which a harness starts; its wall clock then shows 0. */
const START_MS = 1_000_000;

export const SETTINGS: ControllerSettings = {
  nodeId: 1,
  clusterId: 'cluster',
  defaultReplicationFactor: 1,
  numPartitions: 1,
  deleteTopicEnable: true,
  brokerSessionTimeoutMs: 9000,
  autoLeaderRebalanceEnable: true,
  leaderImbalanceCheckIntervalMs: 300_000,
  uncleanLeaderElectionCheckIntervalMs: 300_000,
  delegationTokens: {
    secretKey: 'secret',
    maxLifetimeMs: 7 * DAY_MS,
    expiryTimeMs: DAY_MS,
    expiryCheckIntervalMs: 3_600_000,
  },
  given: new Map(),
  brokerValue: () => null,
  isLenient: () => true,
};

type HeartbeatDraft = Partial<RequestDraft<typeof BrokerHeartbeat>>;

export class ControllerHarness {
  readonly machine: ControllerStateMachine;
  /** All records of the metadata log, starting at offset 0. */
  readonly records: MetadataRecord[] = [];
  /** Log lines at level warn. */
  readonly warnings: string[] = [];
  /** Pending timers by name, with their times. */
  readonly timers = new Map<string, MonotonicMs>();
  nowMs = monotonicMs(START_MS);
  /** Who sends the requests. */
  principal = 'User:ANONYMOUS';
  client: Pick<RequestClient, 'isDirect' | 'partitionQuota'> = {};
  voters = [1];
  kraftVersion = 1;
  /** The result of raising kraft.version. */
  kraftError: ErrorName = 'NONE';
  private tickets = 0;
  private ids = 0;

  constructor(
    private readonly settings: Partial<ControllerSettings> = {},
    metadataVersion = 33,
    previous?: ControllerHarness,
    previousController?: { readonly nodeId: number; readonly atMs: MonotonicMs },
  ) {
    const bootstrap = [
      metadataRecord('FeatureLevelRecord', 0, {
        name: 'metadata.version',
        featureLevel: metadataVersion,
      }),
    ];
    const registrationOffsets = new Map<number, number>();
    if (previous !== undefined) {
      this.records.push(...previous.records);
      this.ids = previous.ids;
      this.nowMs = previous.nowMs;
      previous.records.forEach((record, offset) => {
        if (record.type !== 'RegisterBrokerRecord') return;
        registrationOffsets.set(record.value.brokerId, offset);
      });
    }
    this.machine = new ControllerStateMachine(
      {
        image: previous?.image ?? MetadataImage.empty,
        hasOpenTransaction: false,
        registrationOffsets,
        previousController: previousController,
      },
      { ...SETTINGS, ...settings },
      bootstrap,
    );
    this.applyDecision(this.machine.onLoaded(this.now));
  }

  /**
   * Creates a new controller from the log of this one. `nodeId` is the node of this controller, and
   * `silentMs` the time since the new one last heard from it.
   */
  newController(nodeId?: number, silentMs = 0): ControllerHarness {
    if (nodeId === undefined) return new ControllerHarness(this.settings, 33, this);
    const atMs = monotonicMs(this.nowMs - silentMs);
    return new ControllerHarness(this.settings, 33, this, { nodeId, atMs });
  }

  get image(): MetadataImage {
    return this.machine.state.image;
  }

  /** Sends a request and returns the response. The default is the newest version. */
  request<A extends AnyApi>(
    api: A,
    draft: RequestDraft<A>,
    version: number = api.servedVersions[1],
  ): ResponseOf<A> {
    const request = withDefaults(api.request, draft) as RequestOf<A>;
    this.tickets += 1;
    const decision = this.machine.handleRequest(
      api,
      request,
      { apiVersion: version, principal: this.principal, ...this.client },
      this.tickets as Ticket,
      this.now,
    );
    const [response] = this.applyDecision(decision);
    return withDefaults(api.response, response as never) as ResponseOf<A>;
  }

  /** The records that a request writes. */
  recordsOf<A extends AnyApi>(api: A, draft: RequestDraft<A>, version?: number): MetadataRecord[] {
    return this.recordsDuring(() => this.request(api, draft, version));
  }

  recordsDuring(action: () => void): MetadataRecord[] {
    const before = this.records.length;
    action();
    return this.records.slice(before);
  }

  /** Appends records without a request. */
  write(...records: MetadataRecord[]): this {
    this.tickets += 1;
    this.applyDecision(this.machine.write(records, this.tickets as Ticket));
    return this;
  }

  /** Enables eligible leader replicas, with min.insync.replicas=2. */
  withElr(): this {
    return this.write(
      config(RESOURCE_TYPES.broker, '', 'min.insync.replicas', '2'),
      level(ELIGIBLE_LEADER_REPLICAS_VERSION, 1),
    );
  }

  allowUncleanElections(topic: string): this {
    return this.write(
      config(RESOURCE_TYPES.topic, topic, 'unclean.leader.election.enable', 'true'),
    );
  }

  epochOf(brokerId: number): number {
    return this.image.broker(brokerId)?.epoch ?? -1;
  }

  topicIdOf(name: string): string {
    const topic = this.image.topicByName(name);
    if (topic === undefined) throw new Error(`there is no topic ${name}`);
    return topic.id;
  }

  register(
    brokerId: number,
    more: Partial<RequestDraft<typeof BrokerRegistration>> = {},
    version?: number,
  ): ResponseOf<typeof BrokerRegistration> {
    return this.request(
      BrokerRegistration,
      {
        brokerId,
        clusterId: 'cluster',
        incarnationId: uuid(1000 + brokerId),
        listeners: [
          { name: 'PLAINTEXT', host: 'localhost', port: 9092 + brokerId, securityProtocol: 0 },
        ],
        features: FEATURES_TO_REGISTER,
        rack: null,
        logDirs: [uuid(2000 + brokerId)],
        ...more,
      },
      version,
    );
  }

  heartbeat(brokerId: number, more: HeartbeatDraft = {}): ResponseOf<typeof BrokerHeartbeat> {
    return this.request(BrokerHeartbeat, {
      brokerId,
      brokerEpoch: this.epochOf(brokerId),
      currentMetadataOffset: this.records.length - 1,
      wantFence: false,
      wantShutDown: false,
      ...more,
    });
  }

  /** Registers and unfences brokers. */
  withBrokers(...brokerIds: number[]): this {
    for (const id of brokerIds) {
      this.register(id);
      this.heartbeat(id);
    }
    return this;
  }

  /** Creates a topic with these replicas per partition, and returns its id. */
  createTopic(name: string, ...assignments: (readonly number[])[]): string {
    const created = this.request(CreateTopics, {
      topics: [
        {
          name,
          numPartitions: -1,
          replicationFactor: -1,
          assignments: assignments.map((brokerIds, partitionIndex) => ({
            partitionIndex,
            brokerIds,
          })),
          configs: [],
        },
      ],
    });
    const [result] = created.topics;
    if (result?.errorCode !== 0) throw new Error(`${name}: ${result?.errorMessage}`);
    return result.topicId;
  }

  partition(topic: string, index = 0): PartitionRegistration {
    const partition = this.image.topicByName(topic)?.partitions.get(index);
    if (partition === undefined) throw new Error(`there is no ${topic}-${index}`);
    return partition;
  }

  /** Advances the time and runs all timers that are due. */
  advance(ms: number): void {
    const untilMs = this.nowMs + ms;
    for (;;) {
      const [next] = [...this.timers].sort((a, b) => a[1] - b[1]);
      if (next === undefined || next[1] > untilMs) break;
      this.nowMs = monotonicMs(Math.max(this.nowMs, next[1]));
      this.timers.delete(next[0]);
      this.applyDecision(this.machine.onTimer(next[0], this.now));
    }
    this.nowMs = monotonicMs(untilMs);
  }

  get now(): ControllerEnv {
    return {
      nowMs: this.nowMs,
      wallMs: wallMs(this.nowMs - START_MS),
      nextOffset: this.records.length,
      random: {
        below: () => 0,
        uuid: () => {
          this.ids += 1;
          return uuid(10_000 + this.ids);
        },
      },
      quorum: {
        voters: this.voters,
        kraftVersion: this.kraftVersion,
        upgradeKraftVersion: (level, validateOnly) => {
          if (this.kraftError === 'NONE' && !validateOnly) this.kraftVersion = level;
          return this.kraftError;
        },
      },
    };
  }

  private applyDecision(decision: ReturnType<ControllerStateMachine['onTimer']>): unknown[] {
    const { machine, records, timers } = this;
    for (const record of decision.records) {
      machine.state.replay(record, { offset: records.length });
      records.push(record);
    }
    for (const change of decision.soft) machine.soft.apply(change);
    const responses: unknown[] = [];
    for (const effect of decision.effects) {
      if (effect.kind === 'log' && effect.level === 'warn') this.warnings.push(effect.event);
      if (effect.kind === 'respond') responses.push(effect.response);
      if (effect.kind === 'set-timer') timers.set(effect.name, effect.atMs);
      if (effect.kind === 'cancel-timer') timers.delete(effect.name);
    }
    return responses;
  }
}

/** The names of the error codes in part of a response. */
export const names = (items: readonly { readonly errorCode: number }[]): ErrorName[] =>
  items.map(({ errorCode }) => errorName(errorCode));
