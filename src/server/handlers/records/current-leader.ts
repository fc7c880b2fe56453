/** The leader in responses to clients that sent a request to the wrong broker (KIP-951). */
import type { LeaderEpoch, NodeId } from '../../../base/ids';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';

export interface CurrentLeader {
  /** -1 if unknown. */
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
}

export function currentLeader(services: Services, topic: string, index: number): CurrentLeader {
  // A replica on this broker may know a newer leader than the metadata image.
  const replica = services.replicas.get(topic, index);
  if (replica !== undefined) {
    return { leaderId: replica.leaderId, leaderEpoch: replica.leaderEpoch };
  }
  const partition = services.image().topicByName(topic)?.partitions.get(index);
  if (partition === undefined) return { leaderId: -1, leaderEpoch: -1 };
  return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
}

/** Returns the services of the node whose replica gets the records of a Produce. */
export function resolveLeaderServices(services: Services, topic: string, index: number): Services {
  return services.findLeaderServices?.(topic, index) ?? services;
}

export interface NodeEndpoint {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/** Collects the endpoints of leaders on the client's listener, each broker once. */
export class NodeEndpoints {
  readonly #byId = new Map<NodeId, NodeEndpoint>();

  constructor(
    private readonly services: Services,
    private readonly context: RequestContext,
  ) {}

  add(nodeId: NodeId): void {
    const broker = this.services.image().broker(nodeId);
    if (broker === undefined || broker.isFenced) return;
    const endpoint = this.context.session.endpointOf(broker);
    if (endpoint === undefined) return;
    const { host, port } = endpoint;
    this.#byId.set(nodeId, { nodeId, host, port, rack: broker.rack });
  }

  list(): readonly NodeEndpoint[] {
    return [...this.#byId.values()];
  }
}
