import { MAX_RECORDS_PER_BATCH } from '../../src/controller/metadata-transactions';
import { ControllerStateMachine } from '../../src/controller/state-machine';
import { diff } from '../../src/metadata/image/diff';
import type { MetadataImage } from '../../src/metadata/image/image';
import { MetadataLoader } from '../../src/metadata/loader';
import type { MetadataRecord } from '../../src/metadata/records/metadata-record';
import { UnregisterBroker } from '../../src/protocol/apis/unregister-broker';
import { uuid } from '../metadata/record-builders';
import { ControllerHarness, SETTINGS } from './controller-harness';

/** Broker 1 leads more partitions than fit in one batch. Broker 2 has replicas of them. */
const crowded = new ControllerHarness().withBrokers(1, 2);
for (const name of ['a', 'b']) {
  crowded.createTopic(name, ...Array.from({ length: MAX_RECORDS_PER_BATCH / 2 + 1 }, () => [1, 2]));
}

/** Commits the records in batches, as the quorum does. */
function commit(loader: MetadataLoader, records: readonly MetadataRecord[], from: number): void {
  loader.handleCommit([
    {
      baseOffset: from,
      lastOffset: from + records.length - 1,
      epoch: 1,
      appendTimestampMs: 0,
      records,
    },
  ]);
}

const isSame = (one: MetadataImage, other: MetadataImage): boolean => {
  const { before: _, producerIds, ...sets } = diff(one, other);
  return !producerIds && Object.values(sets).every(({ size }) => size === 0);
};

const CHANGES: readonly [string, (harness: ControllerHarness) => void][] = [
  [
    'fencing a broker whose session expired',
    (harness) => {
      harness.advance(5_000);
      harness.heartbeat(2);
      harness.advance(4_500);
    },
  ],
  ['fencing a broker on request', (harness) => harness.heartbeat(1, { wantFence: true })],
  ['shutting a broker down', (harness) => harness.heartbeat(1, { wantShutDown: true })],
  ['unregistering a broker', (harness) => harness.request(UnregisterBroker, { brokerId: 1 })],
  [
    'registering a new incarnation of a broker',
    (harness) => harness.register(1, { incarnationId: uuid(5) }),
  ],
];

test.each(CHANGES)(
  '%s takes effect completely or not at all, even if it needs several batches',
  (_, change) => {
    const harness = crowded.newController();
    const loader = new MetadataLoader(() => undefined);
    commit(loader, harness.records, 0);
    const before = loader.image;
    let next = harness.records.length;
    change(harness);
    expect(harness.records.length - next).toBeGreaterThan(MAX_RECORDS_PER_BATCH);
    for (; next + MAX_RECORDS_PER_BATCH < harness.records.length; next += MAX_RECORDS_PER_BATCH) {
      commit(loader, harness.records.slice(next, next + MAX_RECORDS_PER_BATCH), next);
      expect(isSame(loader.image, before)).toBe(true);
      expect(isSame(takenOver(loader, harness), before)).toBe(true);
    }
    commit(loader, harness.records.slice(next), next);
    expect(isSame(loader.image, before)).toBe(false);
    expect(isSame(loader.image, harness.image)).toBe(true);
  },
);

/** The metadata image after another controller has taken over a log with these records. */
function takenOver(
  { image, hasOpenTransaction }: MetadataLoader,
  { now }: ControllerHarness,
): MetadataImage {
  const committed = { image, hasOpenTransaction, registrationOffsets: new Map() };
  const machine = new ControllerStateMachine(committed, SETTINGS, []);
  const { records } = machine.onLoaded(now);
  records.forEach((record, index) => {
    machine.state.replay(record, { offset: image.offset + 1 + index });
  });
  expect(machine.state.hasOpenTransaction).toBe(false);
  return machine.state.image;
}
