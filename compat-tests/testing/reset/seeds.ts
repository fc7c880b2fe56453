/**
 * A snapshot has a record, but no commit, because the group joins later. After each restore, the
 * group must start where its setting `auto.offset.reset` says.
 */
import { equal } from 'node:assert/strict';
import { startBroker } from '../../../src';
import { eventually } from '../../../test/support/eventually';
import type { OwnBrokersSuite } from '../../support/suite';
import { missingLibrary } from '../services/host';
import { RDKAFKA_CLASSIC, withRecorder } from './recorder';

const LONG_TIMEOUT = { timeout: 60_000 };

function check(start: 'earliest' | 'latest', expectedValues: string): Promise<void> {
  const startingBroker = startBroker({ topics: ['t'] });
  return withRecorder(startingBroker, 'confluent-kafka', async (broker, recorder) => {
    // A wait for idle would fail for the skipped seed.
    const exchange = async (value: string) => {
      await broker.waitForGroup('g', LONG_TIMEOUT);
      await broker.produce('t', [{ value }]);
      await eventually(() => recorder.read().endsWith(`${value}\n`));
    };
    await broker.produce('t', [{ value: 'seed' }]);
    const snapshot = await broker.snapshot();
    recorder.start({ settings: { ...RDKAFKA_CLASSIC, 'auto.offset.reset': start } });
    await broker.waitForGroup('g', LONG_TIMEOUT);

    for (const value of ['a', 'b']) {
      // The client receives this record in a response with the start offset of the emptied log.
      await broker.reset();
      await exchange('-');
      recorder.clear();
      await broker.restore(snapshot);
      await exchange(value);
      equal(recorder.read(), `${expectedValues}${value}\n`);
    }
  });
}

export const seedSuite: OwnBrokersSuite = {
  name: 'reset',
  broker: 'own',
  missing: () => missingLibrary('confluent-kafka'),
  cases: [
    {
      name: 'confluent-kafka rereads a restored seed if it starts at the earliest offset',
      run: () => check('earliest', 'seed\n'),
    },
    {
      name: 'confluent-kafka skips a restored seed if it starts at the latest offset',
      run: () => check('latest', ''),
    },
  ],
};
