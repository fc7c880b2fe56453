/**
 * Gives the helpers access to the running nodes: to their metadata and partitions directly, and to
 * Kafka's APIs through connections within the process. A test can stop any node at any time.
 */
import { type NodeId, SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER, type Topic } from '../../metadata/image/topics';
import type { Clock } from '../../platform/platform';
import type { Partition } from '../../replication/partition/partition';
import { type LocalOptions, localConnection } from '../../server/local-connection';
import type { Services } from '../../server/services';
import {
  ClusterClient,
  isRetriableError,
  NotFoundError,
  toPartitionName,
} from '../../tools/admin/cluster-client';
import type { Transport } from '../../tools/admin/transport';
import type { TestCluster } from '../cluster';
import { formatList, NotReadyError } from './wait';

/** A node that is killed or paused never responds. After this time, a wait tries another one. */
export const RESPONSE_TIMEOUT_MS = 400;

/** For a client, a negative id is a bootstrap server. Local connections need no address. */
const BOOTSTRAP_NODE = { id: -1, host: '', port: 0 };

/** A topic, a partition or an offset does not exist. Waits continue, but `messages()` fails. */
export class MissingPositionError extends NotReadyError {}

/** A live view of a cluster. It throws NotReadyError while a broker or a leader is unavailable. */
export class Nodes {
  /** The real clock, which `advanceTime` does not move. */
  readonly clock: Clock;

  constructor(private readonly cluster: TestCluster) {
    this.clock = cluster.platform.clock;
  }

  get isSingle(): boolean {
    return this.cluster.nodes.length === 1;
  }

  /** The brokers that are neither stopped nor paused. Throws if there is none. */
  get running(): Services[] {
    if (this.cluster.isStopped) throw new OperatorError('The broker has been stopped with stop().');
    const brokers = this.cluster.runningBrokers.map(({ services }) => services);
    if (brokers.length === 0) {
      throw new NotReadyError('no broker is running; call restart() or resume()');
    }
    return brokers;
  }

  /** The broker with the newest metadata. A disconnected one has older metadata. */
  get freshestBroker(): Services {
    return this.running.reduce((newest, node) =>
      node.image().offset > newest.image().offset ? node : newest,
    );
  }

  /** The newest metadata. */
  get image(): MetadataImage {
    return this.freshestBroker.image();
  }

  /** Returns the broker with this id, unless it is stopped or paused. */
  findRunning(nodeId: NodeId): Services | undefined {
    return this.running.find((node) => node.nodeId === nodeId);
  }

  /** Returns a topic's metadata, or throws a MissingPositionError that lists the other topics. */
  getTopic(topicName: string): Topic {
    const { image } = this;
    const topic = image.topicByName(topicName);
    if (topic !== undefined) return topic;

    const userTopics = [...image.topics()]
      .map(({ name }) => name)
      .filter((name) => !hasInternalPrefix(name) && name !== SCHEMAS_TOPIC);
    const list = formatList(userTopics.sort()) || 'none';
    throw new MissingPositionError(`topic ${topicName} does not exist (topics: ${list})`);
  }

  /** Returns the leader's replica, once that knows the high watermark (KIP-207). */
  getLeader(topic: string, index: number): Partition {
    const name = toPartitionName({ topic, partition: index });
    const leaderId = this.getTopic(topic).partitions.get(index)?.leader ?? NO_LEADER;
    const partition = this.findRunning(leaderId)?.replicas.get(topic, index);
    if (partition?.isLeader !== true) {
      throw new NotReadyError(`${name} has no running leader`);
    }
    if (partition.highWatermark < (partition.leaderState?.epochStartOffset ?? 0)) {
      throw new NotReadyError(`the new leader of ${name} is waiting for its followers`);
    }
    return partition;
  }

  /** Returns the leader's replica of each partition of a topic, in order. */
  getLeaders(topic: string): Partition[] {
    const { length } = this.getTopic(topic).partitions;
    return Array.from({ length }, (_, index) => this.getLeader(topic, index));
  }

  /** Names the node's partitions whose ISR lacks it, according to any broker's metadata. */
  findOutOfSyncReplicas(nodeId: NodeId): string[] {
    const names = new Set<string>();
    const topics = this.running.flatMap((node) => [...node.image().topics()]);
    for (const { name, partitions } of topics) {
      for (let index = 0; index < partitions.length; index++) {
        const partition = partitions.get(index);
        if (partition?.replicas.includes(nodeId) && !partition.isr.includes(nodeId)) {
          names.add(toPartitionName({ topic: name, partition: index }));
        }
      }
    }
    // The user's topics come first, because an error shows only a few names.
    return [...names].sort(
      (left, right) => Number(hasInternalPrefix(left)) - Number(hasInternalPrefix(right)),
    );
  }

  /** Runs `work` with a client that never retries. Temporary errors become NotReadyError. */
  async attempt<Result>(work: (client: ClusterClient) => Promise<Result>): Promise<Result> {
    try {
      return await work(this.createClient(0));
    } catch (error) {
      // A service may still create the missing topic or group.
      const canRecover = isRetriableError(error) || error instanceof NotFoundError;
      throw canRecover ? new NotReadyError(errorMessage(error)) : error;
    }
  }

  /** Creates a client for the functions in `tools/admin`, which retries for `timeoutMs`. */
  createClient(timeoutMs: number): ClusterClient {
    const options: LocalOptions = {
      clock: this.clock,
      clientId: 'ottla',
      isConsole: false,
      // A Produce request cannot be repeated, so it gets the whole time.
      timeoutMs: ({ name }) => (name === 'Produce' ? timeoutMs : RESPONSE_TIMEOUT_MS),
      // Nothing cancels these requests. Each one ends at its timeout at the latest.
      pending: new Set(),
    };
    const transport: Transport = {
      bootstrap: [BOOTSTRAP_NODE],
      connect: async ({ id }) => localConnection(this.#resolveNode(id), options),
      // Local connections have no socket, so callers need not close the client.
      close: () => undefined,
    };
    return new ClusterClient(this.cluster.platform, transport, timeoutMs);
  }

  /** Reports an unavailable node with a ChannelError, as a client expects from its transport. */
  #resolveNode(nodeId: NodeId): Services {
    let node: Services | undefined;
    try {
      node = nodeId < 0 ? this.freshestBroker : this.findRunning(nodeId);
    } catch (error) {
      throw error instanceof NotReadyError ? new ChannelError('unreachable', error.message) : error;
    }
    if (node === undefined) throw new ChannelError('unreachable', `node ${nodeId} is not running`);
    return node;
  }
}

/** Whether a name starts like those of Kafka's internal topics, such as `__consumer_offsets`. */
export function hasInternalPrefix(name: string): boolean {
  return name.startsWith('__');
}
