/** Assigns replicas to new partitions, or validates an assignment from the request. */
import type { NodeId } from '../../base/ids';
import type { PartitionRegistration } from '../../metadata/image/topics';
import { type ControllerContext, type ControllerEnv, hasUncordonedDirectory } from '../context';
import { type Rejected, rejected } from '../rejections';
import { placeReplicas } from './replica-placer';

/** Chooses the replicas of new partitions. Returns an error message if that is impossible. */
export function assignReplicas(
  context: ControllerContext,
  partitions: number,
  replicationFactor: number,
  env: ControllerEnv,
): readonly (readonly NodeId[])[] | string {
  const usable = [...context.image.brokers.values()].filter(
    (broker) => !context.sessions.isShuttingDown(broker.id) && hasUncordonedDirectory(broker),
  );
  const placement = placeReplicas(usable, partitions, replicationFactor, env.random);
  return placement.kind === 'placed' ? placement.replicas : placement.message;
}

/** Validates the replicas that a request assigns to a partition. */
export function manualAssignmentError(
  context: ControllerContext,
  replicas: readonly NodeId[],
  replicationFactor: number | undefined,
): Rejected | undefined {
  const invalid = (message: string): Rejected => rejected('INVALID_REPLICA_ASSIGNMENT', message);
  if (replicas.length === 0) return invalid('A partition has no replicas. Assign it a broker.');
  // Kafka's PlaintextAdminIntegrationTest compares the three messages that start like this.
  const assignment = 'The manual partition assignment includes';
  let previous: NodeId | undefined;
  for (const id of [...replicas].sort((a, b) => a - b)) {
    const broker = context.image.broker(id);
    if (broker === undefined) {
      return invalid(`${assignment} broker ${id}, but no such broker is registered.`);
    }
    if (!hasUncordonedDirectory(broker)) {
      return invalid(
        `Broker ${id} takes no new replicas: cordoned.log.dirs has all its directories.`,
      );
    }
    if (id === previous) return invalid(`${assignment} the broker ${id} more than once.`);
    previous = id;
  }
  if (replicationFactor === undefined || replicas.length === replicationFactor) return undefined;
  return invalid(
    `${assignment} a partition with ${replicas.length} replica(s), but this is not consistent ` +
      `with previous partitions, which have ${replicationFactor} replica(s).`,
  );
}

/** The registration of a new partition; `undefined` if none of its replicas is active. */
export function newPartition(
  context: ControllerContext,
  replicas: readonly NodeId[],
): PartitionRegistration | undefined {
  const isr = replicas.filter((broker) => context.isActive(broker));
  const [leader] = isr;
  if (leader === undefined) return undefined;
  return {
    replicas,
    directories: replicas.map((broker) => context.defaultDirectory(broker)),
    isr,
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader,
    isRecovering: false,
    leaderEpoch: 0,
    partitionEpoch: 0,
  };
}

/** The error message if `newPartition` finds no active replica. */
export const noActiveReplicaMessage = (index: number, replicas: readonly NodeId[]): string =>
  `Partition ${index} would have no leader, because each of its brokers (${replicas.join(', ')}) ` +
  'is fenced or shutting down. It needs one that is running.';
