/** Reads the progress of all groups, a few at a time. */
import { chunksOf } from '../../../base/chunks-of';
import { groupBy } from '../../../base/group-by';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns } from '../../../base/steps';
import { ListGroups } from '../../../protocol/apis/list-groups';
import { type ClusterClient, isRequestError, orError } from '../../admin/cluster-client';
import { ProgressReader } from '../../admin/group-progress';
import { DESCRIBE, type GroupType, groupsIn } from '../../admin/groups';
import { POLLING_BUDGET, RecordCounter } from '../../admin/record-counter';
import { type Failure, failureOf } from '../failures';
import { MAX_MARKERS } from './summary';

type Listed = ReturnType<typeof groupsIn>[number] & { readonly nodeId: number };

const MAX_CHECKED = 10_000;
const GROUPS_PER_REQUEST = 50;
/** With more groups, logs are read only to tell whether a group has caught up. */
const FEW_GROUPS = 20;

/** Yields a few groups at a time, up to a limit. `progress` is undefined if the type is unknown. */
export async function* readGroupProgress(
  client: ClusterClient,
  listed: readonly Listed[],
  signal: AbortSignal,
  budget = POLLING_BUDGET,
) {
  const maxOffsets = listed.length <= FEW_GROUPS ? Infinity : MAX_MARKERS;
  const reader = new ProgressReader(client, new RecordCounter(client, budget), maxOffsets);
  const batches = groupBy(listed.slice(0, MAX_CHECKED), (one) => `${one.nodeId} ${one.type}`);
  for (const some of [...batches.values()].flatMap((all) => chunksOf(all, GROUPS_PER_REQUEST))) {
    if (signal.aborted) return;
    const { nodeId, type } = some[0] as (typeof some)[number];
    const ids = some.map(({ group }) => group);
    const found = Object.hasOwn(DESCRIBE, type)
      ? await reader.ofGroups(nodeId, type as GroupType, ids)
      : [];
    yield some.map(({ nodeId: _, ...row }, index) => ({ ...row, progress: found[index] }));
  }
}

/** Each broker lists the groups that it coordinates. While one moves, two can list it. */
export async function listAllGroups(client: ClusterClient) {
  const { brokers } = await client.metadata([]);
  const listed = new Map<string, Listed>();
  const failures: (Failure & { readonly nodeId: number })[] = [];
  await Promise.all(
    brokers.map(async ({ nodeId }) => {
      const found = await orError(async () =>
        groupsIn(await client.toBroker(nodeId, ListGroups, {})),
      );
      if (isRequestError(found)) failures.push({ nodeId, ...failureOf(found) });
      else
        await eachInTurns(client.platform.clock, found, (one) =>
          listed.set(one.group, { ...one, nodeId }),
        );
    }),
  );
  await nextTurn(client.platform.clock);
  return { listed: [...listed.values()], failures };
}
