/**
 * Lists all groups and reads their progress, for the console's lists and its history of lag. It
 * works in small batches, because the console can share the event loop with a broker.
 */
import { chunksOf } from '../../../base/chunks-of';
import { groupBy } from '../../../base/group-by';
import type { NodeId } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns } from '../../../base/steps';
import { ListGroups } from '../../../protocol/apis/list-groups';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
  type RequestError,
} from '../../admin/cluster-client';
import { type GroupProgress, ProgressReader } from '../../admin/group-progress';
import {
  GROUP_DESCRIBERS,
  type GroupListing,
  type GroupType,
  toGroupListings,
} from '../../admin/groups';
import { POLLING_BUDGET, RecordCounter } from '../../admin/record-counter';
import { type NodeFailure, toFailure } from '../failures';
import { MAX_LIKELY_MARKERS } from './summary';

interface CoordinatedGroup extends GroupListing {
  readonly coordinator: NodeId;
}

export interface GroupResult extends GroupListing {
  /** Undefined if the group has a type that this console does not know. */
  readonly progress: GroupProgress | RequestError | undefined;
}

const MAX_CHECKED_GROUPS = 10_000;
const GROUPS_PER_REQUEST = 50;
/** With more groups, logs are read only to tell whether a group has caught up. */
const MAX_GROUPS_FOR_EXACT_COUNTS = 20;

/** Asks each broker for the groups that it coordinates, and reports the brokers that failed. */
export async function listAllGroups(
  client: ClusterClient,
): Promise<{ listings: CoordinatedGroup[]; failures: NodeFailure[] }> {
  const { clock } = client.platform;
  // While a group moves to another coordinator, two brokers can list it.
  const listingsByGroup = new Map<string, CoordinatedGroup>();
  const failures: NodeFailure[] = [];

  async function collectGroups(nodeId: NodeId): Promise<void> {
    const result = await catchRequestError(async () =>
      toGroupListings(await client.sendToBroker(nodeId, ListGroups, {})),
    );
    if (isRequestError(result)) {
      failures.push({ nodeId, ...toFailure(result) });
      return;
    }
    await eachInTurns(clock, result, (listing) => {
      listingsByGroup.set(listing.group, { ...listing, coordinator: nodeId });
    });
  }

  const { brokers } = await client.fetchMetadata([]);
  await Promise.all(brokers.map(({ nodeId }) => collectGroups(nodeId)));
  await nextTurn(clock);
  return { listings: [...listingsByGroup.values()], failures };
}

/**
 * Yields the progress of the first `MAX_CHECKED_GROUPS` groups, until `signal` is aborted. `budget`
 * limits how much of the logs it reads to count unread records.
 */
export async function* readProgressInBatches(
  client: ClusterClient,
  listings: readonly CoordinatedGroup[],
  signal: AbortSignal,
  budget = POLLING_BUDGET,
): AsyncGenerator<GroupResult[]> {
  // A group with a greater lag is almost certainly behind, so its logs need not be read.
  const maxOffsetsToRead =
    listings.length <= MAX_GROUPS_FOR_EXACT_COUNTS ? Infinity : MAX_LIKELY_MARKERS;
  const reader = new ProgressReader(client, new RecordCounter(client, budget), maxOffsetsToRead);

  for (const batch of splitIntoBatches(listings.slice(0, MAX_CHECKED_GROUPS))) {
    if (signal.aborted) return;
    invariant(batch[0] !== undefined, 'A batch has at least one group.');
    const { coordinator, type } = batch[0];
    const groupIds = batch.map(({ group }) => group);
    // Groups of an unknown type get no results, so their `progress` is undefined.
    const results = isKnownType(type) ? await reader.readByIds(coordinator, type, groupIds) : [];
    yield batch.map(({ coordinator: _coordinator, ...listing }, index) => ({
      ...listing,
      progress: results[index],
    }));
  }
}

/** One request can describe only groups that have the same coordinator and the same type. */
function splitIntoBatches(listings: readonly CoordinatedGroup[]): CoordinatedGroup[][] {
  const buckets = groupBy(listings, ({ coordinator, type }) => `${coordinator} ${type}`);
  return [...buckets.values()].flatMap((bucket) => chunksOf(bucket, GROUPS_PER_REQUEST));
}

function isKnownType(type: string): type is GroupType {
  return Object.hasOwn(GROUP_DESCRIBERS, type);
}
