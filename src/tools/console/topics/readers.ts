/** The endpoint that tells the Topics view which groups read a topic, and how far they lag. */
import { groupBy } from '../../../base/group-by';
import { isRequestError } from '../../admin/cluster-client';
import type { GroupProgress } from '../../admin/group-progress';
import type { Count } from '../../admin/lag';
import { readOptional, readString } from '../arguments';
import { defineStream } from '../endpoint';
import { listAllGroups, readProgressInBatches } from '../groups/progress';
import { sumUnread } from '../groups/summary';

interface ReaderRow {
  readonly topic: string;
  readonly group: string;
  readonly state: string;
  /** The records of the topic that the group has not read. Null if that is unknown. */
  readonly unread: Count | null;
}

const MAX_RESPONSE_CHARACTERS = 2_000_000;
/** The approximate length of a row in JSON, without the names of its topic and its group. */
const ROW_OVERHEAD_CHARACTERS = 100;

/**
 * Lists a row for each group and each topic that it subscribes to or has an offset in. The argument
 * `topic` selects one topic. If any line has `isComplete: false`, groups are missing.
 */
export const topicReaders = defineStream('/topics/readers', async function* (context, request) {
  const { client } = context;
  const topicFilter = readOptional(request.query, 'topic', readString);
  const { listings, failures } = await listAllGroups(client);

  let checkedGroupCount = 0;
  let responseCharacters = 0;
  for await (const batch of readProgressInBatches(client, listings, request.signal)) {
    const readers: ReaderRow[] = [];
    for (const { progress } of batch) {
      if (progress === undefined || isRequestError(progress)) continue;
      checkedGroupCount++;
      for (const row of generateRows(progress, topicFilter)) {
        responseCharacters += row.group.length + row.topic.length + ROW_OVERHEAD_CHARACTERS;
        if (responseCharacters > MAX_RESPONSE_CHARACTERS) {
          yield { readers, isComplete: false };
          return;
        }
        readers.push(row);
      }
    }
    yield { readers, isComplete: true };
  }

  yield { readers: [], isComplete: failures.length === 0 && checkedGroupCount === listings.length };
});

function* generateRows(
  progress: GroupProgress,
  topicFilter: string | undefined,
): Generator<ReaderRow> {
  const { group, state, members } = progress.description;
  const partitionsByTopic = groupBy(progress.partitions, ({ topic }) => topic);
  const subscribedTopics = members.flatMap((member) => member.subscribedTopics);
  for (const topic of new Set([...partitionsByTopic.keys(), ...subscribedTopics])) {
    if (topicFilter !== undefined && topic !== topicFilter) continue;
    yield { topic, group, state, unread: sumUnread(partitionsByTopic.get(topic) ?? []) };
  }
}
