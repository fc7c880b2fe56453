/**
 * A snapshot has a record, but no commit, because the group joins later. After each restore, the
 * group must start where its setting `auto.offset.reset` says.
 */
import { equal } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBroker } from '../../../src';
import { eventually } from '../../../test/support/eventually';
import { temporaryDir } from '../../support/ottla';
import type { OwnBrokersSuite } from '../../support/suite';
import { Host, missingLibrary } from '../services/host';

const LONG_TIMEOUT = { timeout: 60_000 };
const SETTINGS = {
  'auto.commit.interval.ms': 50,
  'enable.auto.offset.store': false,
  'heartbeat.interval.ms': 100,
};

async function check(start: 'earliest' | 'latest', expectedValues: string): Promise<void> {
  const dir = temporaryDir();
  const path = join(dir.path, 'seen');
  const [broker, host] = await Promise.all([
    startBroker({ topics: ['t'] }),
    Host.start('confluent-kafka'),
  ]);
  const readValues = () => readFileSync(path, 'utf8');
  // A wait for idle would fail for the skipped seed.
  const exchange = async (value: string) => {
    await broker.waitForGroup('g', LONG_TIMEOUT);
    await broker.produce('t', [{ value }]);
    await eventually(() => readValues().endsWith(`${value}\n`));
  };
  try {
    await broker.produce('t', [{ value: 'seed' }]);
    const snapshot = await broker.snapshot();
    writeFileSync(path, '');
    const settings = { ...SETTINGS, 'auto.offset.reset': start };
    const servers = broker.bootstrapServers;
    host.run('recorder', { servers, group: 'g', topics: ['t'], settings, path });
    await broker.waitForGroup('g', LONG_TIMEOUT);

    for (const value of ['a', 'b']) {
      // The client receives this record in a response with the start offset of the emptied log.
      await broker.reset();
      await exchange('-');
      writeFileSync(path, '');
      await broker.restore(snapshot);
      await exchange(value);
      equal(readValues(), `${expectedValues}${value}\n`);
    }
  } catch (error) {
    throw new Error(`${error}\nThe service printed:\n${host.tail}`, { cause: error });
  } finally {
    await host.kill();
    await broker.stop();
    dir.end();
  }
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
