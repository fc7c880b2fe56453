/**
 * Accepts the writes of a producer that does not know that a reset has moved a leader back. If the
 * test ran alone, they would get no error, and KafkaJS loses or repeats messages after one.
 */
import { types } from 'node:util';
import type { NodeId } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { Produce } from '../../protocol/apis/produce';
import { Errors, isRetriable } from '../../protocol/errors';
import { CloseConnection } from '../../server/close-connection';
import type { Services } from '../../server/services';
import { resolveTopicName } from '../../tools/observer/request-names';
import type { TestCluster } from '../cluster';
import type { Fault } from '../helpers/types';
import { toPartitionKey } from '../state/broker-time';
import { FAILING_EFFECTS } from '../traffic/active-fault';
import { copyBuffers } from '../traffic/faulty-responses';
import { matchesFilter } from '../traffic/journal';
import type { ClientRequest, FaultStatus, Stage } from '../traffic/traffic';

export class OutdatedProducers implements Stage {
  readonly type = 'outdated';
  /** The faults that were over at the last Metadata request. The `send()` that they hit is past. */
  #pastFaultIds: readonly number[] = [];

  constructor(private readonly cluster: TestCluster) {}

  handle(call: ClientRequest, next: (services?: Services) => unknown): unknown {
    const { request, services, connection, entry, traffic } = call;
    if (entry.api === 'Metadata') {
      const endedFaults = traffic.listFaults().filter(({ isOver }) => isOver);
      this.#pastFaultIds = endedFaults.map(({ id }) => id);
    }
    if (entry.api !== 'Produce') return next();
    const body = request.body as RequestOf<typeof Produce>;
    const image = services.image();
    const findLeaderId = (topic: string, index: number) =>
      this.#findRestoredLeader(image, topic, index) ?? services.nodeId;
    const leaderIds = body.topicData.flatMap((topic) =>
      topic.partitionData.map(({ index }) => findLeaderId(resolveTopicName(topic, image), index)),
    );
    if (leaderIds.every((nodeId) => nodeId === services.nodeId)) return next();

    const leaders = leaderIds.map((nodeId) => this.cluster.node(nodeId));
    const isLeaderStopped = leaders.some(({ state }) => state === 'stopped');
    // With acks=0, there is no response, so the handler closes the connection.
    if (isLeaderStopped && body.acks === 0) return next();
    if (isLeaderStopped || (body.acks !== 0 && this.#mayKafkaJsResend(call, leaderIds))) {
      // The producer must find the leader itself, and only its retry may use up a fault.
      const errorCode = Errors.NOT_LEADER_OR_FOLLOWER;
      return request.handler.api.errorResponse(body, errorCode, request.apiVersion);
    }

    entry.leaderIds = [...new Set(leaderIds)];
    const findLeaderServices: Services['findLeaderServices'] = (topic, index) => {
      const leader = this.cluster.node(findLeaderId(topic, index)).broker;
      // Only this node's observer knows the connection.
      return leader && Object.create(leader.services, { observer: { value: services.observer } });
    };
    const pausedLeader = leaders.find(({ state }) => state === 'paused')?.broker;
    const result = pausedLeader
      ? waitForResume(call, pausedLeader.services).then(() => this.handle(call, next))
      : next(Object.create(services, { findLeaderServices: { value: findLeaderServices } }));
    if (!types.isPromise(result)) return result;
    connection.redirectedWrites.add(call);
    return result.finally(() => connection.redirectedWrites.delete(call));
  }

  /** Returns the leader that a reset has elected, unless the leader has changed since then. */
  #findRestoredLeader(image: MetadataImage, name: string, index: number): NodeId | undefined {
    const topic = image.topicByName(name);
    const partition = topic?.partitions.get(index);
    if (topic === undefined || partition === undefined) return undefined;
    const key = toPartitionKey({ topicId: topic.id, partition: index });
    const election = this.cluster.resetElections.get(key);
    return partition.leaderEpoch === election?.leaderEpoch ? partition.leader : undefined;
  }

  /**
   * Whether a fault spares this request, but can fail or has failed another one of the same
   * `send()`. KafkaJS then refreshes its metadata, and would send the records that were accepted
   * here to their leader again.
   */
  #mayKafkaJsResend({ request, entry, traffic }: ClientRequest, leaderIds: NodeId[]): boolean {
    // A request passes this stage again after the faults, and is then already accepted.
    const isAccepted = entry.leaderIds !== undefined;
    if (isAccepted || !request.session.mayBeKafkaJs) return false;

    const faults = traffic
      .listFaults()
      .filter(({ id, fault }) => causesRetry(fault) && !this.#pastFaultIds.includes(id))
      .filter(({ fault }) => matchesFilter(entry, { ...fault, node: entry.node }));
    const acceptedEntry = { ...entry, leaderIds };
    const hitsThisRequest = (status: FaultStatus) =>
      hitsNextMatch(status) && matchesFilter(acceptedEntry, status.fault);
    return faults.length > 0 && !faults.some(hitsThisRequest);
  }
}

/** Rejects with CloseConnection if the connection has closed during the pause. */
async function waitForResume({ request, traffic }: ClientRequest, leader: Services): Promise<void> {
  copyBuffers(request.body);
  // The timers of a paused node fire when it resumes.
  await leader.clock.sleep(0);
  if (!traffic.connections.has(request.session)) throw new CloseConnection('its client is gone');
}

function hitsNextMatch({ fault, hits, isOver }: FaultStatus): boolean {
  const isSelective = fault.nth !== undefined || fault.probability !== undefined;
  return !isSelective && !isOver && hits !== fault.times;
}

function causesRetry(fault: Fault): boolean {
  if (fault.error !== undefined) return isRetriable(Errors[fault.error]);
  return FAILING_EFFECTS.some((effect) => fault[effect] !== undefined);
}
