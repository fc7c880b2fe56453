/**
 * How helpers reach the running nodes. They call handlers and partitions directly, not through a
 * connection. So passwords, ACLs, quotas, faults and the journal do not apply to them.
 */

import type { Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { REGISTRY } from '../../broker/node';
import type { MetadataImage } from '../../metadata/image/image';
import type { Topic } from '../../metadata/image/topics';
import type { Clock, Timer } from '../../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { withDefaults } from '../../protocol/codec/codec';
import { Errors, errorName } from '../../protocol/errors';
import { fetchedRecords } from '../../protocol/records/fetched';
import type { Partition } from '../../replication/partition/partition';
import type { RequestContext } from '../../server/context';
import { errorResponse, handleRequest } from '../../server/dispatch';
import type { AnyHandler } from '../../server/handler';
import type { Services } from '../../server/services';
import { Session } from '../../server/session';
import type { TestCluster } from '../cluster';
import { takeBytes } from '../traffic/faulty-responses';
import { listed, NotYet } from './wait';

/** A node that is killed or paused never responds. Then the next attempt asks another one. */
const RESPONSE_TIMEOUT_MS = 400;
const READ_BYTES = 256 * 1024;

/** Without an authorizer, it may do everything. */
const SESSION = new Session({
  connectionId: 0,
  listener: '',
  listenerType: 'broker',
  securityProtocol: 'PLAINTEXT',
  clientHost: '127.0.0.1',
  clientPort: 0,
});

export class MissingTopic extends NotYet {}

/** All methods throw NotYet while what they need is not available. */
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
    if (this.cluster.isStopped) throw new Error('The broker has been stopped with stop().');
    const running = this.cluster.running.map(({ services }) => services);
    if (running.length === 0) throw new NotYet('no broker is running; call restart() or resume()');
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
    const names = [...image.topics()].map((one) => one.name).filter((one) => !/^__/.test(one));
    const others = listed(names.sort()) || 'none';
    throw new MissingTopic(`topic ${name} does not exist (topics: ${others})`);
  }

  leader(topic: string, index: number): { node: Services; partition: Partition } {
    const leaderId = this.topic(topic).partitions.get(index)?.leader;
    const node = this.running.find(({ nodeId }) => nodeId === leaderId);
    const partition = node?.replicas.get(topic, index);
    if (node !== undefined && partition?.isLeader === true) return { node, partition };
    throw new NotYet(`${topic}-${index} has no running leader`);
  }

  /** The leader, when it knows which records its predecessor has acknowledged (KIP-207). */
  readable(topic: string, index: number): Partition {
    const { partition } = this.leader(topic, index);
    if (partition.highWatermark >= (partition.leaderState?.epochStartOffset ?? 0)) return partition;
    throw new NotYet(`the new leader of ${topic}-${index} waits for its followers`);
  }

  /** Runs the handler of a request on the node. */
  async request<A extends AnyApi>(
    node: Services,
    api: A,
    apiVersion: number,
    draft: RequestDraft<A>,
    timeoutMs?: number,
  ): Promise<ResponseOf<A>> {
    const handler = REGISTRY.find(api.key, 'broker') as AnyHandler;
    const body = withDefaults(api.request, draft);
    const context: RequestContext = {
      apiVersion,
      correlationId: 0,
      clientId: 'ottla',
      receivedAtMs: node.clock.monotonicMs(),
      session: SESSION,
      requestBytes: undefined,
      stopwatch: undefined,
      allowNextRequest: () => undefined,
      closeAfterResponse: () => undefined,
      onClosed: () => () => undefined,
    };
    const response = Promise.resolve(handleRequest(handler, body, context, node)).catch((error) =>
      errorResponse(handler, body, context, error, node),
    );
    const result = await this.inTime(`node ${node.nodeId}`, response, timeoutMs);
    return withDefaults(api.response, result) as ResponseOf<A>;
  }

  /** For requests that can safely be sent twice. */
  askController<A extends AnyApi>(api: A, draft: RequestDraft<A>): Promise<ResponseOf<A>> {
    return this.inTime('the controller', this.newest.controller.sendAsNode(api, draft, 'client'));
  }

  inTime<T>(who: string, response: Promise<T>, timeoutMs = RESPONSE_TIMEOUT_MS): Promise<T> {
    let timer: Timer;
    return new Promise<T>((resolve, reject) => {
      timer = this.clock.setTimer(timeoutMs, () => reject(new NotYet(`${who} does not respond`)));
      response.then(resolve, reject);
    }).finally(() => timer.cancel());
  }

  /** Lets the nodes and clients work between the parts of a long task. */
  nextTurn(): Promise<void> {
    return nextTurn(this.clock);
  }
}

/** The next records from `offset` on, as a consumer gets them. */
export function readRecordsAt(partition: Partition, offset: Offset, isCommittedOnly: boolean) {
  const from = Math.max(offset, partition.startOffset);
  const { errorCode, slice, abortedTransactions } = partition.read({
    fetchOffset: BigInt(from),
    leaderEpoch: -1,
    lastFetchedEpoch: -1,
    isLeaderRequired: true,
    maxBytes: READ_BYTES,
    isAtLeastOneBatch: true,
    upTo: isCommittedOnly ? 'last-stable' : 'high-watermark',
  });
  expectNoError(`${partition.topic}-${partition.index}`, errorCode);
  if (slice === undefined) return { records: [], nextOffset: Infinity };
  return fetchedRecords(takeBytes(slice), from, abortedTransactions);
}

export function expectNoError(who: string, errorCode: number): void {
  if (errorCode !== Errors.NONE) throw new NotYet(`${who} reports ${errorName(errorCode)}`);
}
