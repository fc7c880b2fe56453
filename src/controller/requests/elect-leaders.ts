/** Leader elections: requested with ElectLeaders (KIP-183, KIP-460), or periodic. */
import { NO_LEADER, type Topic } from '../../metadata/image/topics';
import type { MetadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ElectLeaders } from '../../protocol/apis/elect-leaders';
import { Errors } from '../../protocol/errors';
import type { ControllerContext, ControllerResult } from '../context';
import { partitionChangeRecord } from '../partitions/partition-change';
import { checkRecordCount, isRejected, type Rejected, reject, rejected } from '../rejections';

type Response = ResponseDraft<typeof ElectLeaders>;
type TopicResult = Response['replicaElectionResults'][number];
type PartitionResult = TopicResult['partitionResult'][number];
type Election = 'preferred' | 'unclean';

/** The maximum number of elections in one periodic check. */
const MAX_ELECTIONS_PER_CHECK = 1000;

export function electLeaders(
  context: ControllerContext,
  request: RequestOf<typeof ElectLeaders>,
): ControllerResult<Response> {
  const election = electionOf(request.electionType);
  const records: MetadataRecord[] = [];
  const elect = (name: string, partitionId: number): PartitionResult => {
    const elected = electLeader(context, name, partitionId, election);
    if (!isRejected(elected)) records.push(elected);
    return { partitionId, ...(isRejected(elected) ? elected : rejected('NONE')) };
  };
  const results: TopicResult[] =
    request.topicPartitions === null
      ? [...context.image.topics()].map((topic) => electAll(topic, elect))
      : request.topicPartitions.map(({ topic, partitions }) => ({
          topic,
          partitionResult: partitions.map((partition) => elect(topic, partition)),
        }));
  checkRecordCount(records.length);
  return { records, response: { errorCode: Errors.NONE, replicaElectionResults: results } };
}

/** Elects the preferred leaders that are alive and in sync again. */
export function balanceLeaders(context: ControllerContext): readonly MetadataRecord[] {
  const records: MetadataRecord[] = [];
  for (const { topicId, index } of context.indexes.imbalanced) {
    if (records.length >= MAX_ELECTIONS_PER_CHECK) break;
    const name = context.image.topicById(topicId)?.name;
    const elected = name === undefined ? undefined : electLeader(context, name, index, 'preferred');
    if (elected !== undefined && !isRejected(elected)) records.push(elected);
  }
  return records;
}

/** Elects unclean leaders for partitions without a leader, if the topic allows it. */
export function electUncleanLeaders(context: ControllerContext): readonly MetadataRecord[] {
  const records: MetadataRecord[] = [];
  for (const { topicId, index } of context.indexes.leaderless) {
    if (records.length >= MAX_ELECTIONS_PER_CHECK) break;
    const name = context.image.topicById(topicId)?.name;
    if (name === undefined || !context.allowsUncleanElection(name)) continue;
    const elected = electLeader(context, name, index, 'unclean');
    if (!isRejected(elected)) records.push(elected);
  }
  return records;
}

/** Elects leaders for all partitions of a topic. The response omits those that need no election. */
function electAll(
  topic: Topic,
  elect: (name: string, partitionId: number) => PartitionResult,
): TopicResult {
  const partitionResult: PartitionResult[] = [];
  for (const [partitionId] of topic.partitions.entries()) {
    const result = elect(topic.name, partitionId);
    if (result.errorCode !== Errors.ELECTION_NOT_NEEDED) partitionResult.push(result);
  }
  return { topic: topic.name, partitionResult };
}

function electLeader(
  context: ControllerContext,
  name: string,
  index: number,
  election: Election,
): MetadataRecord | Rejected {
  const topic = context.image.topicByName(name);
  if (topic === undefined) {
    return rejected('UNKNOWN_TOPIC_OR_PARTITION', `No such topic as ${name}`);
  }
  const partition = topic.partitions.get(index);
  if (partition === undefined) {
    return rejected('UNKNOWN_TOPIC_OR_PARTITION', `No such partition as ${name}-${index}`);
  }
  const isMet =
    election === 'preferred'
      ? partition.leader === partition.replicas[0]
      : partition.leader !== NO_LEADER;
  if (isMet) return rejected('ELECTION_NOT_NEEDED', 'The partition already has this leader.');
  const record = partitionChangeRecord(context, topic, index, { election });
  if (record !== undefined) return record;
  return election === 'preferred'
    ? rejected('PREFERRED_LEADER_NOT_AVAILABLE', 'The preferred leader is not in sync.')
    : rejected('ELIGIBLE_LEADERS_NOT_AVAILABLE', 'No replica is available.');
}

function electionOf(type: number): Election {
  if (type === 0) return 'preferred';
  if (type === 1) return 'unclean';
  return reject('INVALID_REQUEST', `Unknown election type ${type}`);
}
