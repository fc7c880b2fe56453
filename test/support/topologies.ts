/** A short notation for Kafka Streams topologies. */
import type { TopologyValue } from '../../src/group/streams/record';

/**
 * `|` separates the subtopologies, whose ids are 0, 1 and so on. In each, `t` reads a source topic,
 * `>r` writes a repartition topic, `<r` reads one, `<r:3` also fixes its size, and `+s` is a
 * changelog. `&` says that all its inputs are joined.
 */
export function topologyOf(text: string, epoch = 0): TopologyValue {
  const subtopologies = text.split('|').map((part, id) => {
    const words = part.split(',');
    const after = (sign: string) =>
      words.flatMap((word) => (word[0] === sign ? word.slice(1) : []));
    const internal = (sign: string) =>
      after(sign).map((word) => {
        const [name = '', size = 0] = word.split(':');
        return { name, partitions: Number(size), replicationFactor: 0, topicConfigs: [] };
      });
    const sourceTopics = words.filter((word) => /^\w/.test(word));
    const joined = {
      sourceTopics: [...sourceTopics.keys()],
      sourceTopicRegex: [],
      repartitionSourceTopics: [...after('<').keys()],
    };
    return {
      subtopologyId: String(id),
      sourceTopics,
      sourceTopicRegex: [],
      stateChangelogTopics: internal('+'),
      repartitionSinkTopics: after('>'),
      repartitionSourceTopics: internal('<'),
      copartitionGroups: words.includes('&') ? [joined] : [],
    };
  });
  return { epoch, subtopologies };
}

/** The first StreamsGroupHeartbeat of a member of the group `g`. */
export const streamsJoin = (topology: string, memberId = 'A') => ({
  groupId: 'g',
  memberId,
  memberEpoch: 0,
  endpointInformationEpoch: 0,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: 30_000,
  topology: topologyOf(topology),
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  processId: memberId,
  userEndpoint: null,
  clientTags: null,
  taskOffsets: null,
  taskEndOffsets: null,
  shutdownApplication: false,
});
