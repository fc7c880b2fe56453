/**
 * DeleteRecords 0–2 (KIP-107): increases the log start offset of partitions, and responds when all
 * live replicas have done so. Returns POLICY_VIOLATION for topics that are compacted but not
 * deleted, except to the broker's own console, which then need not change their settings.
 */
import { isInternalTopic } from '../../../base/ids';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DeleteRecords } from '../../../protocol/apis/delete-records';
import { Errors } from '../../../protocol/errors';
import type { Partition } from '../../../replication/partition/partition';
import { Change } from '../../../replication/purgatory';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapPartitionsInTurns } from '../../turns';

type Response = ResponseDraft<typeof DeleteRecords>;

/**
 * A partition whose replicas have to follow. It is finished when `lowWatermark` reaches `required`
 * or there is an error.
 */
interface Deletion {
  readonly partitionIndex: number;
  readonly partition: Partition | undefined;
  readonly required: number;
  lowWatermark: number;
  errorCode: number;
}

export const deleteRecords = serve({
  api: DeleteRecords,
  checks: { 'DELETE on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  async handle(request, context, services) {
    const topics = await mapPartitionsInTurns(request.topics, services.clock, (name, requested) =>
      begin(name, requested, context, services),
    );
    const all = topics.flatMap(({ partitions }) => partitions);
    const respond = (): Response => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, lowWatermark, errorCode }) => ({
          partitionIndex,
          lowWatermark,
          errorCode,
        })),
      })),
    });
    if (all.every(isDone)) return respond();
    return wait(all, request.timeoutMs, context, services).then(respond);
  },
});

type RequestedPartition = RequestOf<typeof DeleteRecords>['topics'][number]['partitions'][number];

function begin(
  topic: string,
  requested: RequestedPartition,
  { session }: RequestContext,
  { replicas, image }: Services,
): Deletion {
  const { partitionIndex, offset } = requested;
  const failed = (errorCode: number): Deletion => ({
    partitionIndex,
    partition: undefined,
    required: -1,
    lowWatermark: -1,
    errorCode,
  });
  if (!session.isAllowed('delete', { type: 'topic', name: topic })) {
    return failed(Errors.TOPIC_AUTHORIZATION_FAILED);
  }
  if (image().topicByName(topic)?.partitions.get(partitionIndex) === undefined) {
    return failed(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }
  if (isInternalTopic(topic)) return failed(Errors.INVALID_TOPIC_EXCEPTION);
  const partition = replicas.get(topic, partitionIndex);
  if (partition === undefined) return failed(replicas.missingPartitionError(topic, partitionIndex));
  const result = partition.deleteRecords(offset, session.isConsole);
  if (result.kind === 'rejected') return failed(result.errorCode);
  const { lowWatermark, required } = result.value;
  return { partitionIndex, partition, required, lowWatermark, errorCode: Errors.NONE };
}

const isDone = ({ errorCode, lowWatermark, required }: Deletion): boolean =>
  errorCode !== Errors.NONE || lowWatermark >= required;

function wait(
  all: readonly Deletion[],
  timeoutMs: number,
  context: RequestContext,
  services: Services,
): Promise<void> {
  const open = all.filter((deletion) => !isDone(deletion));
  return new Promise((resolve) => {
    const waiter = services.purgatory.newOperation(open.length, timeoutMs, () => {
      settled();
      for (const deletion of open) {
        if (!isDone(deletion)) deletion.errorCode = Errors.REQUEST_TIMED_OUT;
      }
      resolve();
    });
    const settled = context.onClosed(() => waiter.cancel());
    for (const deletion of open) {
      const { partition } = deletion;
      if (partition === undefined) continue;
      waiter.watch(partition.watchers, Change.logStart | Change.role, () => {
        deletion.lowWatermark = partition.lowWatermark;
        const errorCode = partition.checkLeaderEpoch({ leaderEpoch: -1, isLeaderRequired: true });
        deletion.errorCode = services.replicas.errorAfterWait(partition, errorCode);
        if (deletion.errorCode !== Errors.NONE) deletion.lowWatermark = -1;
        return isDone(deletion) ? 1 : 0;
      });
    }
    waiter.start();
  });
}
