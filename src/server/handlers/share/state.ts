/** The requests of the share coordinator, APIs 83 to 87. They differ only in their fields. */
import type { Uuid } from '../../../base/ids';
import { whenReady } from '../../../base/when-ready';
import { Errors } from '../../../protocol/errors';
import type { FieldsOf, Operation } from '../../../share/coordinator/coordinator';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';

export interface StateRequest<Name extends Operation> {
  readonly groupId: string;
  readonly topics: readonly {
    readonly topicId: Uuid;
    readonly partitions: readonly (FieldsOf<Name> & { readonly partition: number })[];
  }[];
}

/** The result of the coordinator replaces some of these. Each API sends the fields that it has. */
const DEFAULTS = {
  errorCode: Errors.NONE,
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: 0,
  stateBatches: [],
};

export async function handleStateRequest<Name extends Operation>(
  operation: Name,
  { groupId, topics }: StateRequest<Name>,
  { clock, share }: Services,
) {
  // Kafka has no error code for such a request either.
  if (groupId === '' || topics.some(({ partitions }) => partitions.length === 0)) {
    return { results: [] };
  }
  const items = topics.flatMap(({ topicId, partitions }) =>
    partitions.map((fields) => ({ topicId, fields })),
  );
  // As in Kafka, a partition that is named twice has one result. A result can be large.
  const results = new Map<Uuid, Map<number, typeof DEFAULTS & { partition: number }>>();
  await mapInTurns(items, clock, ({ topicId, fields }) => {
    const { partition } = fields;
    const ofTopic = results.get(topicId) ?? new Map();
    results.set(topicId, ofTopic);
    const result = share.coordinator.call(operation, { groupId, topicId, partition }, fields);
    return whenReady(result, (found) =>
      ofTopic.set(partition, { partition, ...DEFAULTS, ...found }),
    );
  });
  return {
    results: [...results].map(([topicId, all]) => ({ topicId, partitions: [...all.values()] })),
  };
}
