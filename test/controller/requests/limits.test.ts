import { checkRecordCount } from '../../../src/controller/rejections';
import { RESOURCE_TYPES } from '../../../src/metadata/image/config-resources';
import type { RequestDraft } from '../../../src/protocol/api';
import { AlterConfigs } from '../../../src/protocol/apis/alter-configs';
import { AlterPartitionReassignments } from '../../../src/protocol/apis/alter-partition-reassignments';
import { AlterUserScramCredentials } from '../../../src/protocol/apis/alter-user-scram-credentials';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { ControllerHarness, names } from '../controller-harness';

const newTopic = (name: string, numPartitions: number) => ({
  name,
  numPartitions,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});

const create = (
  harness: ControllerHarness,
  ...topics: RequestDraft<typeof CreateTopics>['topics']
) => harness.request(CreateTopics, { topics }).topics;

/** Sets the number of partitions of each topic. */
function grow(harness: ControllerHarness, counts: Record<string, number>) {
  const topics = Object.entries(counts).map(([name, count]) => ({
    name,
    count,
    assignments: null,
  }));
  return harness.request(CreatePartitions, { topics, timeoutMs: 1, validateOnly: false }).results;
}

function setUp(): ControllerHarness {
  const harness = new ControllerHarness().withBrokers(1);
  create(harness, newTopic('a', 3), newTopic('b', 2));
  return harness.withBrokers(2);
}

type Send = (harness: ControllerHarness) => readonly { readonly errorCode: number }[];

test.each<[string, Send, number]>([
  ['CreateTopics', (harness) => create(harness, newTopic('c', 3), newTopic('d', 2)), 3],
  ['CreatePartitions', (harness) => grow(harness, { a: 6, b: 4 }), 2],
  [
    'DeleteTopics',
    (harness) =>
      harness.request(DeleteTopics, { topicNames: ['a', 'b'], timeoutMs: 1 }, 5).responses,
    1,
  ],
])(
  '%s counts changed partitions, and skips a topic that exceeds the quota',
  (_, send, recordCount) => {
    const harness = setUp();
    const allows = jest.fn((partitions: number) => partitions < 3);
    harness.client = { partitionQuota: { allows } };
    const before = harness.records.length;
    expect(names(send(harness))).toEqual(['THROTTLING_QUOTA_EXCEEDED', 'NONE']);
    expect(allows.mock.calls).toEqual([[3], [2]]);
    expect(harness.records).toHaveLength(before + recordCount);
  },
);

test.each([
  [9998, false],
  [9999, true],
])(
  'CreateTopics counts default and assigned partitions before all else (%d + 2)',
  (numPartitions, isTooLarge) => {
    const assignments = [0, 1].map((partitionIndex) => ({ partitionIndex, brokerIds: [1] }));
    const topics = [newTopic('a', -1), { ...newTopic('b', -1), assignments }, newTopic('c', -5)];
    const results = create(new ControllerHarness({ numPartitions }), ...topics);
    expect(names(results).includes('POLICY_VIOLATION')).toBe(isTooLarge);
  },
);

describe('the limit of records per request', () => {
  test('is 10,000', () => {
    expect(() => checkRecordCount(10_000)).not.toThrow();
    expect(() => checkRecordCount(10_001)).toThrow(/at most 10000 metadata records/);
  });

  const NAMES = Array.from({ length: 10_001 }, (_, index) => `name${index}`);

  test.each<[string, Send]>([
    ['CreateTopics', (harness) => create(harness, newTopic('c', 10_000))],
    ['CreatePartitions', (harness) => grow(harness, { a: 5003, b: 5003 })],
    [
      'AlterConfigs',
      (harness) => {
        const configs = NAMES.map((name) => ({ name, value: '1' }));
        const resources = [{ resourceType: RESOURCE_TYPES.broker, resourceName: '', configs }];
        return harness.request(AlterConfigs, { resources, validateOnly: false }).responses;
      },
    ],
    [
      'AlterPartitionReassignments',
      (harness) => {
        const partitions = NAMES.map(() => ({ partitionIndex: 0, replicas: [2] }));
        return [
          harness.request(AlterPartitionReassignments, { topics: [{ name: 'a', partitions }] }),
        ];
      },
    ],
    [
      'AlterUserScramCredentials',
      (harness) => {
        const deletions = NAMES.slice(1).map((name) => ({ name, mechanism: 1 }));
        const salt = Buffer.alloc(1);
        const upsertions = [
          { name: 'a', mechanism: 1, iterations: 4096, salt, saltedPassword: salt },
        ];
        return harness.request(AlterUserScramCredentials, { deletions, upsertions }).results;
      },
    ],
  ])('rejects all of a larger %s', (_, send) => {
    const harness = setUp();
    const before = harness.records.length;
    expect(new Set(names(send(harness)))).toEqual(new Set(['POLICY_VIOLATION']));
    expect(harness.records.length).toBe(before);
  });
});
