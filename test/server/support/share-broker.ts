/**
 * A `DataBroker` with the share service, in a cluster whose other nodes the test plays. Broker 2
 * is the share coordinator and follows the real rules, unless the test intercepts a request.
 */
import { deferred } from '../../../src/base/deferred';
import { type NodeId, SHARE_STATE_TOPIC } from '../../../src/base/ids';
import { invariant } from '../../../src/base/invariant';
import { TimeSlicedScheduler } from '../../../src/broker/coordination/task-scheduler';
import { PartitionSettingsCache } from '../../../src/broker/partition-settings-cache';
import type { ShareServiceOptions } from '../../../src/broker/share/options';
import { ShareService } from '../../../src/broker/share/share-service';
import { ChannelError } from '../../../src/client/channel';
import { SHARE_VERSION } from '../../../src/metadata/features';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { AnyApi, RequestDraft, ResponseDraft } from '../../../src/protocol/api';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { buildBatch } from '../../../src/protocol/records/builder';
import { handleStateRequest } from '../../../src/server/handlers/share/state';
import type { Services } from '../../../src/server/services';
import {
  type FieldsOf,
  type Operation,
  shareMachine,
} from '../../../src/share/coordinator/coordinator';
import type { SharePartitionKey, StateBatch } from '../../../src/share/persister';
import { RecordState } from '../../../src/share/record-state';
import type { Ticket } from '../../../src/state-machine/machine';
import { config, level } from '../../metadata/record-builders';
import { testSettings } from '../../support/settings';
import { DataBroker, type TopicSpec } from './data-broker';

/** The leader epoch of `t-1` at the start. */
export const LEADER_EPOCH = 7;

const STATE_ON_BROKER_2: TopicSpec = { name: SHARE_STATE_TOPIC, replicas: [2, 1], leader: 2 };

const OPERATIONS: Readonly<Record<string, Operation>> = {
  InitializeShareGroupState: 'initialize',
  ReadShareGroupState: 'read',
  WriteShareGroupState: 'write',
  DeleteShareGroupState: 'delete',
  ReadShareGroupStateSummary: 'readSummary',
};

interface SentRequest {
  readonly to: NodeId | 'controller';
  /** Each client id has its own connections. */
  readonly clientId?: string;
  readonly api: string;
  readonly request: unknown;
}

/** `proceed` passes the request to the share coordinator. */
type Responder<A extends AnyApi> = (
  request: RequestDraft<A>,
  proceed: () => Promise<ResponseDraft<A>>,
) => ResponseDraft<A> | Promise<ResponseDraft<A>>;

/** A responder for a broker that cannot be reached. */
export const unreachable = () => Promise.reject(new ChannelError('closed', 'connection lost'));

export const batch = (
  firstOffset: number,
  lastOffset: number,
  state: keyof typeof RecordState = 'acknowledged',
  deliveryCount = 1,
): StateBatch => ({ firstOffset, lastOffset, deliveryState: RecordState[state], deliveryCount });

export class ShareBroker {
  readonly share: ShareService;
  readonly failures: unknown[] = [];
  readonly openClients = new Set<string>();
  readonly #sent: SentRequest[] = [];
  readonly #responders: { api: AnyApi; respond: Responder<AnyApi> }[] = [];
  readonly #coordinator = shareMachine(testSettings());
  #storedRecords = 0;

  private constructor(
    readonly broker: DataBroker,
    properties: Readonly<Record<string, string>>,
  ) {
    const { services, machine, publisher } = broker;
    const settings = testSettings(properties);
    const toBrokers = ({ clientId }: { clientId: string }) => {
      this.openClients.add(clientId);
      return {
        request: (to: NodeId, api: AnyApi, request: never) =>
          this.#send({ to, clientId }, api, request),
        close: () => this.openClients.delete(clientId),
      };
    };
    const sendAsNode = (api: AnyApi, request: never) =>
      this.#send({ to: 'controller' }, api, request);
    this.share = new ShareService({
      ...services,
      settings,
      platform: machine,
      scheduler: new TimeSlicedScheduler(machine.clock),
      partitionSettings: new PartitionSettingsCache(settings),
      failed: (error: unknown) => this.failures.push(error),
      clients: { toBrokers },
      controller: { sendAsNode },
    } as unknown as ShareServiceOptions);
    publisher.subscribe((image, delta) => this.share.onMetadataUpdate(image, delta));
    Object.assign(services, { share: this.share, settings });
  }

  /** This broker leads both partitions of the topic `t`. */
  static async start(
    properties: Readonly<Record<string, string>> = {},
    topics: readonly TopicSpec[] = [STATE_ON_BROKER_2],
  ): Promise<ShareBroker> {
    const source = { name: 't', partitions: 2, replicas: [1, 2], isr: [1] };
    const node = new ShareBroker(await DataBroker.start([source, ...topics]), properties);
    const elections = Array.from({ length: LEADER_EPOCH }, () => node.#election('t', 1, 1));
    await node.broker.publishImage([level(SHARE_VERSION, 2), ...elections]);
    return node;
  }

  get world() {
    return this.broker.world;
  }

  /** The partition `t-1`, as the group `g` consumes it. */
  get key(): SharePartitionKey {
    return { groupId: 'g', topicId: this.broker.idOf('t'), partition: 1 };
  }

  /** The events and fields of the warnings so far. */
  get warnings() {
    const lines = this.broker.machine.lines.filter(({ level }) => level === 'warn');
    return lines.map(({ event, fields }) => ({ event, ...fields }));
  }

  partition(topic = 't', index = 1) {
    const partition = this.broker.replicas.get(topic, index);
    invariant(partition !== undefined, 'this broker has a replica');
    return partition;
  }

  /** Appends one batch. The value of each record is its offset. */
  append(count: number, index = 1, topic = 't'): void {
    const partition = this.partition(topic, index);
    const values = Array.from({ length: count }, (_, at) => String(partition.endOffset + at));
    const timestamp = this.broker.machine.clock.wallMs();
    partition.appendAsLeader(buildBatch(values.map((value) => ({ timestamp, value }))), true);
  }

  /** Each of the leaders in turn raises the leader epoch by one, all in one image. */
  elect(topic: string, index: number, ...leaders: NodeId[]): Promise<void> {
    return this.broker.publishImage(leaders.map((leader) => this.#election(topic, index, leader)));
  }

  deleteTopic(topic: string): Promise<void> {
    const topicId = this.broker.idOf(topic);
    return this.broker.publishImage([metadataRecord('RemoveTopicRecord', 0, { topicId })]);
  }

  configureGroup(values: Readonly<Record<string, string>>): Promise<void> {
    const records = Object.entries(values).map(([name, value]) => config(32, 'g', name, value));
    return this.broker.publishImage(records);
  }

  /** Returns and removes the requests that this broker has sent, oldest first. */
  takeRequests(): SentRequest[] {
    return this.#sent.splice(0);
  }

  /** Like `takeRequests`, but returns only the names of the APIs. */
  takeApis(): string[] {
    return this.takeRequests().map(({ api }) => api);
  }

  /** Each responder answers one of the next requests of this API. */
  intercept<A extends AnyApi>(api: A, ...responders: NoInfer<Responder<A>>[]): void {
    for (const respond of responders) this.#responders.push({ api, respond: respond as never });
  }

  /** Delays the next request of this API until the test calls the result. */
  hold<A extends AnyApi>(api: A, respond?: NoInfer<Responder<A>>): () => Promise<void> {
    const released = deferred();
    this.intercept(api, async (request, proceed) => {
      await released.promise;
      return respond === undefined ? proceed() : respond(request, proceed);
    });
    return () => {
      released.resolve();
      return this.world.advance(20);
    };
  }

  /** Calls the share coordinator on broker 2, as a third broker would. */
  callCoordinator<Name extends Operation>(operation: Name, fields: FieldsOf<Name>, key = this.key) {
    const { clock, image } = this.broker.services;
    const { decider, state } = this.#coordinator;
    const now = { nowMs: clock.monotonicMs(), wallMs: clock.wallMs(), image: image() };
    const { records, effects } = decider.handle(operation, key, fields, 1 as Ticket, now);
    for (const record of records) state.replay(record, { offset: this.#storedRecords++ });
    invariant(effects[0]?.kind === 'respond', 'the coordinator responds');
    return effects[0].response;
  }

  async #send(route: Pick<SentRequest, 'to' | 'clientId'>, api: AnyApi, request: never) {
    this.#sent.push({ ...route, api: api.name, request });
    const proceed = () => this.#handleStateRequest(api, request);
    const index = this.#responders.findIndex((responder) => responder.api === api);
    const [responder] = index < 0 ? [] : this.#responders.splice(index, 1);
    const response = await (responder ? responder.respond(request, proceed) : proceed());
    return withDefaults(api.response, response as never);
  }

  async #handleStateRequest(api: AnyApi, request: never): Promise<never> {
    const operation = OPERATIONS[api.name];
    invariant(operation !== undefined, `the test intercepts ${api.name}`);
    const call = (name: Operation, key: SharePartitionKey, fields: object) =>
      this.callCoordinator(name, fields, key);
    const services = { ...this.broker.services, share: { coordinator: { call } } } as Services;
    return (await handleStateRequest(operation, request, services)) as never;
  }

  #election(topic: string, partitionId: number, leader: NodeId) {
    const topicId = this.broker.idOf(topic);
    return metadataRecord('PartitionChangeRecord', 0, { topicId, partitionId, leader });
  }
}

/** A responder that gives each partition of a request for state the same error. */
export const rejectWith =
  (errorCode: number) =>
  (request: {
    readonly topics: readonly {
      readonly topicId: string;
      readonly partitions: readonly { readonly partition: number }[];
    }[];
  }) => ({
    results: request.topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({
        partition,
        errorCode,
        errorMessage: 'rejected',
        stateEpoch: 0,
        leaderEpoch: 0,
        startOffset: 0,
        stateBatches: [],
      })),
    })),
  });
