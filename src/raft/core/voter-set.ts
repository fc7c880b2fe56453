/** The voters of a quorum with their endpoints and supported kraft.version levels (KIP-853). */
import type { NodeId, Uuid } from '../../base/ids';

/** A replica of the metadata log: a node and the id of the log directory it uses. */
export interface ReplicaKey {
  readonly id: NodeId;
  /** Undefined in static quorums, which know the voters by node id only. */
  readonly directoryId: Uuid | undefined;
}

/** An advertised listener. */
export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Voter {
  readonly key: ReplicaKey;
  /** One for each controller listener, in the configured order. */
  readonly endpoints: readonly Endpoint[];
  /** The supported levels of kraft.version, both inclusive. */
  readonly minKraftVersion: number;
  readonly maxKraftVersion: number;
}

/** By node id. Immutable. */
export type VoterSet = ReadonlyMap<NodeId, Voter>;

/** The recipient of a request. The ids of bootstrap servers are unknown and count down from -2. */
export interface Destination {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
}

export function voterSet(voters: Iterable<Voter>): VoterSet {
  return new Map([...voters].map((voter) => [voter.key.id, voter]));
}

/** The voters of `controller.quorum.voters`, which have one endpoint and no directory id. */
export function staticVoterSet(listenerName: string, servers: readonly Destination[]): VoterSet {
  return voterSet(
    servers.map(({ id, host, port }) => ({
      key: { id, directoryId: undefined },
      endpoints: [{ name: listenerName, host, port }],
      minKraftVersion: 0,
      maxKraftVersion: 0,
    })),
  );
}

const sameReplica = (one: ReplicaKey, other: ReplicaKey): boolean =>
  one.id === other.id && one.directoryId === other.directoryId;

/** Whether `known` and `replica` are the same; an undefined directory in `known` matches any. */
export const matchesReplica = (known: ReplicaKey, replica: ReplicaKey): boolean =>
  known.id === replica.id &&
  (known.directoryId === undefined || known.directoryId === replica.directoryId);

export function isVoter(voters: VoterSet, replica: ReplicaKey): boolean {
  const voter = voters.get(replica.id);
  return voter !== undefined && matchesReplica(voter.key, replica);
}

export const isOnlyVoter = (voters: VoterSet, replica: ReplicaKey): boolean =>
  voters.size === 1 && isVoter(voters, replica);

export const majority = (voters: { readonly size: number }): number =>
  Math.floor(voters.size / 2) + 1;

/** Undefined if there is a voter with this id already. */
export function withVoter(voters: VoterSet, voter: Voter): VoterSet | undefined {
  if (voters.has(voter.key.id)) return undefined;
  return new Map(voters).set(voter.key.id, voter);
}

/** Undefined if no voter has this id and directory, or if it is the only voter. */
export function withoutVoter(voters: VoterSet, replica: ReplicaKey): VoterSet | undefined {
  const voter = voters.get(replica.id);
  if (voter === undefined || !sameReplica(voter.key, replica) || voters.size === 1)
    return undefined;
  const rest = new Map(voters);
  rest.delete(replica.id);
  return rest;
}

/** Undefined if it is not a voter. `ignoringDirectory`: compare node ids only (kraft.version 0). */
export function withUpdatedVoter(
  voters: VoterSet,
  voter: Voter,
  ignoringDirectory = false,
): VoterSet | undefined {
  const known = voters.get(voter.key.id);
  if (known === undefined) return undefined;
  if (!ignoringDirectory && !matchesReplica(known.key, voter.key)) return undefined;
  return new Map(voters).set(voter.key.id, voter);
}

/** Whether the set contains this voter with different endpoints, levels or directory. */
export function voterNeedsUpdate(voters: VoterSet, voter: Voter): boolean {
  const known = voters.get(voter.key.id);
  return known !== undefined && matchesReplica(known.key, voter.key) && !sameVoter(known, voter);
}

function sameVoter(one: Voter, other: Voter): boolean {
  return (
    sameReplica(one.key, other.key) &&
    one.minKraftVersion === other.minKraftVersion &&
    one.maxKraftVersion === other.maxKraftVersion &&
    sameEndpoints(one.endpoints, other.endpoints)
  );
}

export function sameVoters(one: VoterSet, other: VoterSet): boolean {
  if (one.size !== other.size) return false;
  for (const voter of one.values()) {
    const counterpart = other.get(voter.key.id);
    if (counterpart === undefined || !sameVoter(voter, counterpart)) return false;
  }
  return true;
}

export const endpointsOf = (voters: VoterSet, id: NodeId): readonly Endpoint[] =>
  voters.get(id)?.endpoints ?? [];

/** Undefined if the node has no endpoint for this listener. */
export function destinationOf(
  id: NodeId,
  endpoints: readonly Endpoint[],
  listenerName: string,
): Destination | undefined {
  const endpoint = endpoints.find(({ name }) => name === listenerName);
  return endpoint && { id, host: endpoint.host, port: endpoint.port };
}

/** By node id, then by directory id, as Kafka sorts replicas. */
export function compareReplicas(one: ReplicaKey, other: ReplicaKey): number {
  if (one.id !== other.id) return one.id - other.id;
  const oneDirectory = one.directoryId ?? '';
  const otherDirectory = other.directoryId ?? '';
  return oneDirectory < otherDirectory ? -1 : oneDirectory > otherDirectory ? 1 : 0;
}

/** For log lines and error messages. */
export const describeReplica = ({ id, directoryId }: ReplicaKey): string =>
  directoryId === undefined ? `${id}` : `${id}/${directoryId}`;

function sameEndpoints(one: readonly Endpoint[], other: readonly Endpoint[]): boolean {
  if (one.length !== other.length) return false;
  const inOrder = (endpoints: readonly Endpoint[]) =>
    endpoints.map(({ name, host, port }) => `${name}://${host}:${port}`).sort();
  const others = inOrder(other);
  return inOrder(one).every((endpoint, index) => endpoint === others[index]);
}
