/** Sends transaction markers to the leaders of the partitions, many in one request. */
import { addTo, groupBy } from '../../base/group-by';
import type { NodeId, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { MetadataImage } from '../../metadata/image/image';
import { NO_LEADER } from '../../metadata/image/topics';
import type { Clock } from '../../platform/platform';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { WriteTxnMarkers } from '../../protocol/apis/write-txn-markers';
import { Errors } from '../../protocol/errors';
import type { TransactionMarkers } from '../../server/services';
import type { Effect, Marker, SendResult } from '../../state-machine/machine';
import type { Sender } from '../../state-machine/runner';
import type { MarkerOutcome } from '../../transaction/markers';
import type { InterBrokerClient } from '../connections/inter-broker-client';

export interface MarkerSenderOptions {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, 'afterTurn' | 'nextTurn'>;
  readonly image: () => MetadataImage;
  /** For partitions that this node leads. */
  readonly writer: TransactionMarkers;
  /** For partitions that other nodes lead. */
  readonly client: Pick<InterBrokerClient, 'request'>;
}

/**
 * The most markers that are sent in one turn. More would delay other clients, and could make a
 * request exceed `ottla.request.max.items`.
 */
const MAX_PER_TURN = 500;

type SendEffect = Extract<Effect, { kind: 'send' }>;

interface QueuedMarker {
  readonly marker: Marker;
  readonly partition: TopicPartition;
  readonly done: (result: SendResult) => void;
}

export class MarkerSender implements Sender {
  readonly #options: MarkerSenderOptions;
  readonly #queue: QueuedMarker[] = [];

  constructor(options: MarkerSenderOptions) {
    this.#options = options;
  }

  send({ to, request }: SendEffect, done: (result: SendResult) => void): void {
    invariant(to.kind === 'partition-leader', 'markers are sent to the leaders of partitions');
    const { topic, partition } = to;
    if (this.#queue.length === 0) this.#options.clock.afterTurn(() => this.#sendQueued());
    this.#queue.push({ marker: request as Marker, partition: { topic, partition }, done });
  }

  #sendQueued(): void {
    const queue = this.#queue.splice(0, MAX_PER_TURN);
    if (this.#queue.length > 0) this.#options.clock.nextTurn(() => this.#sendQueued());
    const byLeader = new Map<NodeId, QueuedMarker[]>();
    for (const queued of queue) {
      const leader = this.#leaderOf(queued.partition);
      if (leader === undefined) queued.done(outcome({ kind: 'deleted' }));
      else if (leader === NO_LEADER) queued.done(failed('the partition has no leader'));
      else if (leader === this.#options.nodeId) this.#writeLocally(queued);
      else addTo(byLeader, leader, queued);
    }
    for (const [leader, all] of byLeader) this.#request(leader, all);
  }

  /** Undefined if the partition no longer exists. */
  #leaderOf({ topic, partition }: TopicPartition): NodeId | undefined {
    return this.#options.image().topicByName(topic)?.partitions.get(partition)?.leader;
  }

  #writeLocally({ marker, partition, done }: QueuedMarker): void {
    const { transactionVersion = 0 } = marker;
    this.#options.writer.write({ ...marker, transactionVersion }, partition).then(
      (errorCode) => done(outcome({ kind: 'response', errorCode })),
      (error) => done(failed(String(error))),
    );
  }

  #request(leader: NodeId, all: readonly QueuedMarker[]): void {
    this.#options.client.request(leader, WriteTxnMarkers, { markers: entriesOf(all) }).then(
      (response) => {
        for (const { marker, partition, done } of all) done(find(response, marker, partition));
      },
      (error) => {
        for (const { done } of all) done(failed(String(error)));
      },
    );
  }
}

/** One entry for each transaction, with all its partitions. */
function entriesOf(all: readonly QueuedMarker[]): RequestDraft<typeof WriteTxnMarkers>['markers'] {
  return [...groupBy(all, ({ marker }) => marker)].map(([marker, queued]) => ({
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    transactionResult: marker.outcome === 'commit',
    topics: [...groupBy(queued, ({ partition }) => partition.topic)].map(([name, ofTopic]) => ({
      name,
      partitionIndexes: ofTopic.map(({ partition }) => partition.partition),
    })),
    coordinatorEpoch: marker.coordinatorEpoch,
    transactionVersion: marker.transactionVersion ?? 0,
  }));
}

function find(
  { markers }: ResponseOf<typeof WriteTxnMarkers>,
  { producerId }: Marker,
  { topic, partition }: TopicPartition,
): SendResult {
  for (const marker of markers) {
    if (marker.producerId !== producerId) continue;
    const partitions = marker.topics.find(({ name }) => name === topic)?.partitions;
    const found = partitions?.find(({ partitionIndex }) => partitionIndex === partition);
    if (found !== undefined) return outcome({ kind: 'response', errorCode: found.errorCode });
  }
  return outcome({ kind: 'response', errorCode: Errors.UNKNOWN_SERVER_ERROR });
}

const outcome = (response: MarkerOutcome): SendResult => ({ kind: 'response', response });
const failed = (reason: string): SendResult => ({ kind: 'failed', reason });
