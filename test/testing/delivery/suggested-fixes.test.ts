import type { TestCluster } from '../../../src/testing/cluster';
import { CLIENTS, detectClient } from '../../../src/testing/delivery/check/clients';
import { DEFECTS, suggestFix } from '../../../src/testing/delivery/check/suggested-fixes';

jest.mock('../../../src/testing/state/coordinated-groups', () => ({ findGroup: () => undefined }));

test.each(CLIENTS)('each fix for %s has at most two sentences', (client) => {
  const fixes = DEFECTS.map((defect) => suggestFix(defect, client));
  expect(fixes.filter((fix) => fix.split(/[.;!?]\s/).length > 2)).toEqual([]);
});

test.each(CLIENTS)('the fix for a failed write of %s covers a mark that comes first', (client) => {
  expect(suggestFix('ignoredSinkError', client)).toMatch('mark each only after its write');
});

test('no fix for KafkaJS names a property of other clients', () => {
  for (const defect of DEFECTS) expect(suggestFix(defect, 'kafkajs')).not.toMatch(/\w=\w/);
});

test.each([
  { software: 'confluent-kafka-javascript', invalid: /offset\.store|send_offsets|autoCommit/ },
  { software: 'confluent-kafka-python', invalid: /eachMessage|sendOffsets|autoCommit/ },
  { software: 'apache-kafka-java', invalid: /offset\.store|send_offsets|autoCommit/ },
  { software: 'an unknown client', invalid: /\w=\w|\(\)/ },
])('no fix for $software names a setting or method that it lacks', ({ software, invalid }) => {
  const connection = {
    clientId: 'billing',
    consumer: { membership: { groupId: 'billing', memberId: 'billing-1' } },
    session: { clientSoftwareName: software },
  };
  const cluster = { traffic: { connections: new Set([connection]) } } as unknown as TestCluster;
  const client = detectClient(cluster, 'billing');
  for (const defect of DEFECTS) expect(suggestFix(defect, client)).not.toMatch(invalid);
});
