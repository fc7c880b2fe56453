/** How helpers reach the running nodes. */

import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import type { MetadataImage } from '../../metadata/image/image';
import type { Topic } from '../../metadata/image/topics';
import type { Clock } from '../../platform/platform';
import type { Partition } from '../../replication/partition/partition';
import { type LocalOptions, localConnection } from '../../server/local-connection';
import type { Services } from '../../server/services';
import { ClusterClient, isTemporary, NotFoundError } from '../../tools/admin/cluster-client';
import type { Transport } from '../../tools/admin/transport';
import type { TestCluster } from '../cluster';
import { formatList, NotReadyError } from './wait';

/** A node that is killed or paused never responds. Then the next attempt uses another node. */
export const RESPONSE_TIMEOUT_MS = 400;

export class MissingTopicError extends NotReadyError {}

/** All methods throw NotReadyError while what they need is not available. */
export class Nodes {
  /** The real clock. */
  readonly clock: Clock;

  constructor(private readonly cluster: TestCluster) {
    this.clock = cluster.platform.clock;
  }

  get isSingle(): boolean {
    return this.cluster.nodes.length === 1;
  }

  get running(): Services[] {
    if (this.cluster.isStopped) throw new OperatorError('The broker has been stopped with stop().');
    const running = this.cluster.running.map(({ services }) => services);
    if (running.length === 0)
      throw new NotReadyError('no broker is running; call restart() or resume()');
    return running;
  }

  /** The node with the newest metadata. A disconnected node has older metadata. */
  get newest(): Services {
    return this.running.reduce((best, node) =>
      node.image().offset > best.image().offset ? node : best,
    );
  }

  get image(): MetadataImage {
    return this.newest.image();
  }

  topic(name: string): Topic {
    const { image } = this;
    const topic = image.topicByName(name);
    if (topic !== undefined) return topic;
    const names = [...image.topics()]
      .map((one) => one.name)
      .filter((one) => !/^__/.test(one) && one !== SCHEMAS_TOPIC);
    const others = formatList(names.sort()) || 'none';
    throw new MissingTopicError(`topic ${name} does not exist (topics: ${others})`);
  }

  /** The leader's replica. A new leader counts only when it knows the high watermark (KIP-207). */
  readable(topic: string, index: number): Partition {
    const leaderId = this.topic(topic).partitions.get(index)?.leader;
    const partition = this.running
      .find(({ nodeId }) => nodeId === leaderId)
      ?.replicas.get(topic, index);
    if (partition?.isLeader !== true)
      throw new NotReadyError(`${topic}-${index} has no running leader`);
    if (partition.highWatermark >= (partition.leaderState?.epochStartOffset ?? 0)) return partition;
    throw new NotReadyError(`the new leader of ${topic}-${index} is waiting for its followers`);
  }

  /** `readable` for all partitions of a topic. */
  leaders(topic: string): Partition[] {
    const { length } = this.topic(topic).partitions;
    return Array.from({ length }, (_, index) => this.readable(topic, index));
  }

  /** The names of the node's partitions whose ISR lacks it, in the metadata of any broker. */
  findOutOfSyncReplicas(nodeId: number): string[] {
    const names = new Set<string>();
    for (const { name, partitions } of this.running.flatMap((node) => [...node.image().topics()])) {
      for (let index = 0; index < partitions.length; index++) {
        const partition = partitions.get(index);
        if (partition?.replicas.includes(nodeId) && !partition.isr.includes(nodeId)) {
          names.add(`${name}-${index}`);
        }
      }
    }
    // The user's topics come first, because an error shows only a few names.
    return [...names].sort(
      (left, right) => Number(left.startsWith('__')) - Number(right.startsWith('__')),
    );
  }

  /** A client for the functions of `admin`. Its `retry` tries again for `timeoutMs`. */
  client(timeoutMs: number): ClusterClient {
    const find = (id: number): Services => {
      try {
        const node = id < 0 ? this.newest : this.running.find(({ nodeId }) => nodeId === id);
        if (node === undefined) throw new NotReadyError(`node ${id} is not running`);
        return node;
      } catch (error) {
        throw error instanceof NotReadyError
          ? new ChannelError('unreachable', error.message)
          : error;
      }
    };
    const options: LocalOptions = {
      clock: this.clock,
      clientId: 'ottla',
      isConsole: false,
      // A Produce request cannot be repeated.
      timeoutMs: ({ name }) => (name === 'Produce' ? timeoutMs : RESPONSE_TIMEOUT_MS),
      pending: new Set(),
    };
    const transport: Transport = {
      bootstrap: [{ id: -1, host: '', port: 0 }],
      connect: async ({ id }) => localConnection(find(id), options),
      close: () => undefined,
    };
    return new ClusterClient(this.cluster.platform, transport, timeoutMs);
  }

  /** Runs `work` once, and throws NotReadyError if it can succeed later. */
  async attempt<T>(work: (client: ClusterClient) => Promise<T>): Promise<T> {
    try {
      return await work(this.client(0));
    } catch (error) {
      const mayRecover = isTemporary(error) || error instanceof NotFoundError;
      throw mayRecover ? new NotReadyError(errorMessage(error)) : error;
    }
  }
}
