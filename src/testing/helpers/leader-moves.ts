/**
 * The work behind the helpers `moveLeader` and `moveCoordinator`. In a cluster, they elect another
 * replica, as an operator would. On a single broker nothing can move, so its clients only get the
 * error that a move causes.
 */

import type { NodeId, TopicPartition } from '../../base/ids';
import { formatText } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { withResponseTimeout } from '../../client/channel';
import { Errors } from '../../protocol/errors';
import { coordinatorTopic } from '../../server/handlers/topics/auto-topic-creation';
import { toPartitionName } from '../../tools/admin/cluster-client';
import { electLeader } from '../../tools/admin/partitions';
import type { TestCluster } from '../cluster';
import { toPartitionKey } from '../state/broker-time';
import type { Faults } from '../traffic/faults';
import { type Nodes, RESPONSE_TIMEOUT_MS } from './nodes';
import type { MoveOptions } from './types';
import { NotReadyError, type Wait, waitFor } from './wait';

// These are the requests in which a client notices that a leader or a coordinator has moved.
const LEADER_APIS = ['Produce', 'Fetch', 'ListOffsets', 'ShareFetch', 'ShareAcknowledge'];
const TRANSACTION_APIS = ['InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'EndTxn'];
const GROUP_APIS = [
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'OffsetCommit',
  'TxnOffsetCommit',
];

/** The node that takes over, and how long to wait for that. */
type Move = Wait & MoveOptions;
type CoordinatorType = 'group' | 'transaction';

interface PartitionState {
  readonly leader: NodeId;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

/** Moves leaders. Each method resolves with the id of the new one, once it serves the partition. */
export class LeaderMoves {
  constructor(
    private readonly cluster: TestCluster,
    private readonly nodes: Nodes,
    private readonly faults: Faults,
  ) {}

  async moveLeader(topicPartition: TopicPartition, move: Move): Promise<NodeId> {
    const nodeId = await this.#elect(topicPartition, move);
    this.#recordEvent(`moved the leader of ${toPartitionName(topicPartition)} to node ${nodeId}`);
    if (this.nodes.isSingle) {
      const { topic } = topicPartition;
      this.faults.addForOpenConnections({ topic, error: 'NOT_LEADER_OR_FOLLOWER' }, LEADER_APIS);
      await this.#releaseRecordLocks(topic);
    }
    return nodeId;
  }

  async moveGroupCoordinator(group: string, move: Move): Promise<NodeId> {
    const nodeId = await this.#moveCoordinator('group', group, move);
    if (this.nodes.isSingle) {
      // If OffsetFetch fails, librdkafka may never read. So only a strict broker fails it.
      const isLenient = this.nodes.freshestBroker.settings.isLenient('move-spares-offset-fetch');
      const apis = isLenient ? GROUP_APIS : [...GROUP_APIS, 'OffsetFetch'];
      this.faults.addForOpenConnections({ group, error: 'NOT_COORDINATOR' }, apis);
    }
    return nodeId;
  }

  async moveTransactionCoordinator(transactionalId: string, move: Move): Promise<NodeId> {
    const nodeId = await this.#moveCoordinator('transaction', transactionalId, move);
    if (this.nodes.isSingle) {
      this.faults.addForOpenConnections(
        { transactionalId, error: 'NOT_COORDINATOR' },
        TRANSACTION_APIS,
      );
    }
    return nodeId;
  }

  /** A coordinator is the leader of the internal partition to which its key belongs. */
  async #moveCoordinator(type: CoordinatorType, key: string, move: Move): Promise<NodeId> {
    const topicPartition = await waitFor(move, () => this.#ensureCoordinatorPartition(type, key));
    const nodeId = await this.#elect(topicPartition, move);
    this.#recordEvent(`moved the coordinator of ${key} to node ${nodeId}`);
    return nodeId;
  }

  /** Finds the internal partition of a key, and creates its topic if no client has done so. */
  async #ensureCoordinatorPartition(type: CoordinatorType, key: string): Promise<TopicPartition> {
    const { freshestBroker: node, clock } = this.nodes;
    const coordinator = type === 'group' ? node.groups : node.transactions.coordinator;
    const topic = coordinator.topic.name;
    await this.nodes.attempt(() => {
      const creation = coordinatorTopic(topic, node);
      return withResponseTimeout(clock, 'the controller', creation, RESPONSE_TIMEOUT_MS);
    });

    const partition = coordinator.partitionFor(key);
    if (partition === undefined) throw new NotReadyError(`topic ${topic} could not be created`);
    return { topic, partition };
  }

  /** Elects `move.to`, or else another in-sync replica. A single broker stays the leader. */
  #elect(topicPartition: TopicPartition, move: Move): Promise<NodeId> {
    const { nodes } = this;
    const { topic, partition } = topicPartition;
    const name = toPartitionName(topicPartition);
    // The choice must last across attempts, or the next one would move the leader again.
    let targetId = move.to;

    return waitFor(move, async () => {
      const state = this.#getMovableState(topicPartition, move);
      const { leader, replicas } = state;
      targetId ??= this.#chooseTarget(topicPartition, state);
      if (targetId === undefined) {
        throw new NotReadyError(`${name} has no other running in-sync replica`);
      }
      if (!replicas.includes(targetId)) {
        throw new OperatorError(
          (language) =>
            `${formatText(move.call, language)}: ${name} has replicas only on nodes ` +
            `${replicas.join(', ')}.`,
        );
      }
      if (!this.#canLead(targetId, state)) {
        throw new NotReadyError(`node ${targetId} is not a running in-sync replica of ${name}`);
      }

      if (leader !== targetId) await this.#requestElection(topicPartition, state, targetId);
      if (nodes.getLeader(topic, partition).leaderId === targetId) return targetId;
      throw new NotReadyError(`node ${targetId} does not lead ${name} yet`);
    });
  }

  async #requestElection(
    topicPartition: TopicPartition,
    { replicas }: PartitionState,
    targetId: NodeId,
  ): Promise<void> {
    // The election puts the target first in the list of replicas, and a reset has to undo that.
    const { replicasBeforeMove } = this.cluster;
    const key = this.#toPartitionKey(topicPartition);
    if (!replicasBeforeMove.has(key)) replicasBeforeMove.set(key, replicas);

    await this.nodes.attempt((client) =>
      electLeader(client, { ...topicPartition, replicas }, targetId),
    );
  }

  /** Returns a partition's state. Throws OperatorError if its leader can never move. */
  #getMovableState(topicPartition: TopicPartition, { call }: Move): PartitionState {
    const name = toPartitionName(topicPartition);
    const state = this.nodes
      .getTopic(topicPartition.topic)
      .partitions.get(topicPartition.partition);
    if (state === undefined) {
      throw new OperatorError(
        (language) => `${formatText(call, language)}: there is no partition ${name}.`,
      );
    }
    if (!this.nodes.isSingle && state.replicas.length === 1) {
      throw new OperatorError(
        (language) =>
          `${formatText(call, language)}: ${name} has only one replica. ` +
          'Use a higher replication factor.',
      );
    }
    return state;
  }

  #chooseTarget(topicPartition: TopicPartition, state: PartitionState): NodeId | undefined {
    if (this.nodes.isSingle) return state.replicas[0];
    const candidates = state.replicas.filter(
      (nodeId) => nodeId !== state.leader && this.#canLead(nodeId, state),
    );
    // A producer may still write to the former leader, and would not notice a move to it.
    const election = this.cluster.resetElections.get(this.#toPartitionKey(topicPartition));
    return candidates.find((nodeId) => nodeId !== election?.formerLeader) ?? candidates[0];
  }

  #toPartitionKey({ topic, partition }: TopicPartition): string {
    return toPartitionKey({ topicId: this.nodes.getTopic(topic).id, partition });
  }

  #canLead(nodeId: NodeId, { isr }: PartitionState): boolean {
    return isr.includes(nodeId) && this.nodes.findRunning(nodeId) !== undefined;
  }

  /** The simulated error also fails share acknowledgements, whose records would stay locked. */
  async #releaseRecordLocks(topic: string): Promise<void> {
    await this.cluster.clients.waitForShareFetches();
    for (const { brokerRole } of this.cluster.runningBrokers) {
      for (const sharePartition of brokerRole.loadedShare?.leader.partitions ?? []) {
        if (sharePartition.partition.topic === topic) sharePartition.close(Errors.NONE);
      }
    }
  }

  /** Adds the move to the history that the helper `faults` returns. A move has no fault id. */
  #recordEvent(description: string): void {
    this.faults.recordEvent({
      timestamp: this.nodes.freshestBroker.clock.wallMs(),
      id: null,
      description,
    });
  }
}
