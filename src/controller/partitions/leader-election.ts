/** Chooses the leader of a partition, including eligible leader replicas (KIP-966). */
import type { NodeId } from '../../base/ids';
import { NO_LEADER, type PartitionRegistration } from '../../metadata/image/topics';

/**
 * `preferred` elects the first replica if possible. `online` keeps the leader or elects another
 * replica that has all committed records. `unclean` elects any active replica if there is no such
 * replica.
 */
export type ElectionKind = 'preferred' | 'online' | 'unclean';

/** The current partition, and its replicas, ISR and ELR after the change. */
export interface ElectionInput {
  readonly kind: ElectionKind;
  readonly partition: PartitionRegistration;
  readonly targetReplicas: readonly NodeId[];
  readonly targetIsr: readonly NodeId[];
  readonly targetElr: readonly NodeId[];
  /** Whether the broker is active and the replica's log directory online. */
  readonly isAcceptable: (node: NodeId) => boolean;
  readonly elrIsEnabled: boolean;
}

export interface ElectionResult {
  /** -1 if no replica can lead. */
  readonly leader: NodeId;
  /** Whether the leader may lack committed records. */
  readonly isUnclean: boolean;
}

export function electLeader(input: ElectionInput): ElectionResult {
  const { partition, targetReplicas, kind } = input;
  const isValid = (node: NodeId): boolean => isValidLeader(input, node);
  const preferred = targetReplicas[0];
  if (kind === 'preferred' && preferred !== undefined && isValid(preferred)) {
    return clean(preferred);
  }
  if (isValid(partition.leader)) return clean(partition.leader);
  const online = targetReplicas.find(isValid);
  if (online !== undefined) return clean(online);
  const lastKnown = lastKnownLeader(input);
  if (lastKnown !== undefined) return { leader: lastKnown, isUnclean: true };
  const anyone = kind === 'unclean' ? targetReplicas.find(input.isAcceptable) : undefined;
  return anyone === undefined ? clean(NO_LEADER) : { leader: anyone, isUnclean: true };
}

function isValidLeader(input: ElectionInput, node: NodeId): boolean {
  const { targetIsr, targetElr } = input;
  const holdsAll = targetIsr.includes(node) || (targetIsr.length === 0 && targetElr.includes(node));
  return holdsAll && input.isAcceptable(node);
}

/**
 * If both the ISR and the ELR are empty, the last leader is the best choice, because it has all
 * records that it acknowledged.
 */
function lastKnownLeader(input: ElectionInput): NodeId | undefined {
  if (!input.elrIsEnabled) return undefined;
  if (input.targetElr.length > 0 || input.targetIsr.length > 0) return undefined;
  const [last, ...others] = input.partition.lastKnownElr;
  if (last === undefined || others.length > 0) return undefined;
  return input.targetReplicas.includes(last) && input.isAcceptable(last) ? last : undefined;
}

const clean = (leader: NodeId): ElectionResult => ({ leader, isUnclean: false });
