/**
 * A classic group, in which one member computes the assignment for all: an immutable value, and
 * functions that read it.
 */
import { invariant } from '../../base/invariant';
import type { WallMs } from '../../base/times';
import type { Ticket } from '../../state-machine/machine';
import type { Group } from '../group';

/** Kafka's names, as clients see them. `Dead` is missing: such a group no longer exists here. */
export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable';

export interface ClassicGroup extends Group {
  readonly type: 'classic';
  readonly state: ClassicState;
  /** The group was `Empty` before this rebalance, so it waits for more members to join. */
  readonly isFirstRebalance: boolean;
  /** A member has joined since that wait was last extended. */
  readonly hasNewMember: boolean;
  readonly initialDelay: InitialDelay | undefined;
  /** The name of the assignor that the members chose for this generation. */
  readonly protocolName: string | null;
  readonly generationId: number;
  readonly leaderId: string | null;
  /** By member id, in the order in which they joined. */
  readonly members: ReadonlyMap<string, ClassicMember>;
  /** Member ids that were not used to join yet (KIP-394), and the connection that got each. */
  readonly pendingMembers: ReadonlyMap<string, number>;
}

/** How long an empty group still waits for more members (`group.initial.rebalance.delay.ms`). */
interface InitialDelay {
  readonly delayMs: number;
  readonly remainingMs: number;
}

export interface ClassicMember {
  readonly memberId: string;
  /** Set for static members (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  /** A slash and the address, as Kafka shows it. */
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
  /** In the member's order of preference. */
  readonly protocols: readonly Protocol[];
  readonly assignment: Buffer;
  /** The member has not been part of a generation yet. */
  readonly isNew: boolean;
  /** Its JoinGroup request, while it waits for the other members. */
  readonly awaitingJoin: Ticket | undefined;
  /** Its SyncGroup request, while it waits for the leader's assignment. */
  readonly awaitingSync: Ticket | undefined;
  /** The member knows the generation and has not sent SyncGroup for it yet. */
  readonly isSyncPending: boolean;
}

interface Protocol {
  readonly name: string;
  readonly metadata: Buffer;
}

export const NO_ASSIGNMENT = Buffer.alloc(0);

/** A group without members and before its first generation. */
export function newClassicGroup(groupId: string, stateSinceMs: WallMs | -1): ClassicGroup {
  return {
    type: 'classic',
    groupId,
    state: 'Empty',
    stateSinceMs,
    isFirstRebalance: false,
    hasNewMember: false,
    initialDelay: undefined,
    protocolType: null,
    protocolName: null,
    generationId: 0,
    leaderId: null,
    members: new Map(),
    pendingMembers: new Map(),
    subscribedTopics: undefined,
  };
}

export function staticMember(
  group: ClassicGroup,
  groupInstanceId: string,
): ClassicMember | undefined {
  for (const member of group.members.values()) {
    if (member.groupInstanceId === groupInstanceId) return member;
  }
  return undefined;
}

/** Whether a member with these protocols can join. */
export function supportsProtocols(
  group: ClassicGroup,
  protocolType: string,
  protocols: readonly { readonly name: string }[],
  memberId = '',
): boolean {
  if (group.state === 'Empty') return protocolType !== '' && protocols.length > 0;
  if (group.protocolType !== protocolType) return false;
  if (group.members.size === 0) return protocols.length > 0;
  // The members have a protocol in common. So there is no need to check the others if one keeps its
  // protocols.
  const own = group.members.get(memberId)?.protocols;
  if (own?.every(({ name }, index) => name === protocols[index]?.name)) return true;
  const common = commonProtocols(group.members.values());
  return protocols.some(({ name }) => common.has(name));
}

/** Each member votes for the first of its protocols that all members support. */
export function selectProtocol(group: ClassicGroup): string {
  const common = commonProtocols(group.members.values());
  const votes = new Map<string, number>();
  for (const member of group.members.values()) {
    const choice = member.protocols.find(({ name }) => common.has(name));
    invariant(choice !== undefined, 'members of a group always have a protocol in common');
    votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1);
  }
  const [winner] = [...votes].sort((a, b) => b[1] - a[1]);
  invariant(winner !== undefined, 'a group without members has no protocol');
  return winner[0];
}

/** Whether the names, the metadata and the order are all the same. */
export function hasSameProtocols(
  member: ClassicMember,
  protocols: readonly { readonly name: string; readonly metadata: Uint8Array }[],
): boolean {
  return (
    member.protocols.length === protocols.length &&
    member.protocols.every((own, index) => {
      const other = protocols[index];
      return other !== undefined && own.name === other.name && own.metadata.equals(other.metadata);
    })
  );
}

/** The member's metadata for a protocol that it supports. */
export function metadataOf(member: ClassicMember, protocolName: string | null): Buffer {
  const protocol = member.protocols.find(({ name }) => name === protocolName);
  invariant(protocol !== undefined, 'a member supports the protocol of its group');
  return protocol.metadata;
}

/** How long members may take to rejoin: the longest of their rebalance timeouts. */
export function rebalanceTimeoutMs(group: ClassicGroup): number {
  let longest = 0;
  for (const member of group.members.values()) {
    longest = Math.max(longest, member.rebalanceTimeoutMs);
  }
  return longest;
}

/**
 * How long members may take to send SyncGroup. Kafka removes a slow member after the rebalance
 * timeout, which clients may set to 0. Here a member that sends heartbeats stays for at least a
 * session timeout.
 */
export function syncTimeoutMs(group: ClassicGroup): number {
  let longest = rebalanceTimeoutMs(group);
  for (const member of group.members.values()) longest = Math.max(longest, member.sessionTimeoutMs);
  return longest;
}

export function awaitingJoinCount(group: ClassicGroup): number {
  let count = 0;
  for (const member of group.members.values()) if (member.awaitingJoin !== undefined) count++;
  return count;
}

export function haveAllJoined(group: ClassicGroup): boolean {
  if (group.pendingMembers.size > 0) return false;
  for (const member of group.members.values()) if (member.awaitingJoin === undefined) return false;
  return true;
}

/** The protocol names that all members support. Members may have many, so this is linear. */
export function commonProtocols(
  members: Iterable<Pick<ClassicMember, 'protocols'>>,
): ReadonlySet<string> {
  let common: Set<string> | undefined;
  for (const { protocols } of members) {
    const names = new Set<string>();
    for (const { name } of protocols) if (common?.has(name) ?? true) names.add(name);
    common = names;
  }
  return common ?? new Set();
}
