/** The groups that read topics, with their unread records in each. */
import { groupBy } from '../../../base/group-by';
import { isRequestError } from '../../admin/cluster-client';
import { optional, string } from '../arguments';
import { stream } from '../endpoint';
import { listAllGroups, readGroupProgress } from '../groups/progress';
import { unreadOfAll } from '../groups/summary';

const MAX_CHARACTERS = 2_000_000;
/** What a row needs in JSON besides its names. */
const ROW_CHARACTERS = 100;

/**
 * One row for each group and each topic that it subscribes to or has an offset in; with `topic`,
 * only for that one. If any line has `isComplete: false`, groups are missing.
 */
export const topicReaders = stream(
  '/topics/readers',
  async function* ({ client }, { query, signal }) {
    const only = optional(query, 'topic', string);
    const { listed, failures } = await listAllGroups(client);
    let checked = 0;
    let characters = 0;
    for await (const some of readGroupProgress(client, listed, signal)) {
      const readers = some.flatMap(({ progress }) => {
        if (progress === undefined || isRequestError(progress)) return [];
        checked++;
        const { group, state, members } = progress.description;
        const read = groupBy(progress.partitions, ({ topic }) => topic);
        const topics = new Set([...read.keys(), ...members.flatMap((one) => one.subscribedTopics)]);
        const wanted = [...topics].filter((topic) => only === undefined || topic === only);
        return wanted.flatMap((topic) => {
          characters += group.length + topic.length + ROW_CHARACTERS;
          if (characters > MAX_CHARACTERS) return [];
          return { topic, group, state, unread: unreadOfAll(read.get(topic) ?? []) };
        });
      });
      yield { readers, isComplete: characters <= MAX_CHARACTERS };
      if (characters > MAX_CHARACTERS) return;
    }
    yield { readers: [], isComplete: failures.length === 0 && checked === listed.length };
  },
);
