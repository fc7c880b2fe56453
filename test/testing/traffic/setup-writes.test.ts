/** When the broker warns that a setup reads a topic whose seed a reset has removed. */
import { ListOffsets } from '../../../src/protocol/apis';
import { PLUMBING } from '../../../src/testing/plumbing';
import { EARLIEST, LATEST } from '../../../src/tools/admin/partitions';
import { startOneNode } from '../state/simulated-clients';

const WARNING = expect.stringContaining('ottla: A setup reads t, but a reset has removed');

/** Starts a broker on which the setup `outer` has written to `t`. Its steps imitate a runner. */
async function startWithSeed() {
  const broker = await startOneNode();
  const plumbing = broker[PLUMBING];
  await plumbing.startSetup('outer');
  await broker.writeAsClient('t');

  async function startTest(suites = ['outer']): Promise<void> {
    await plumbing.checkSetup(suites, 'beforeEach');
    await broker.reset();
    await plumbing.startTest();
  }

  return {
    ...broker,
    startTest,
    async startSetupAfterReset(outerSuites = ['outer'], suite = 'inner'): Promise<void> {
      await startTest(outerSuites);
      await plumbing.startSetup(suite);
    },
    async read(timestamp = EARLIEST): Promise<void> {
      const channel = await broker.connect();
      const partitions = [{ partitionIndex: 0, timestamp: BigInt(timestamp) }];
      await channel.request(ListOffsets, 1, { replicaId: -1, topics: [{ name: 't', partitions }] });
    },
  };
}

test('a setup that reads the emptied topic of an outer setup gets one warning', async () => {
  const broker = await startWithSeed();
  await broker.startSetupAfterReset();
  await broker.read();
  await broker.read();
  expect(broker.warnings).toEqual([WARNING]);
});

test('a setup also gets the warning if it does not restore the outer snapshot', async () => {
  const broker = await startWithSeed();
  await broker.reset();
  await broker.write('t');
  const snapshot = await broker.snapshot();
  await broker.startTest();
  await broker.restore(snapshot);
  await broker.startSetupAfterReset();
  await broker.read();
  expect(broker.warnings).toEqual([WARNING]);
});

describe('there is no warning', () => {
  let broker: Awaited<ReturnType<typeof startWithSeed>>;
  beforeEach(async () => {
    broker = await startWithSeed();
  });

  async function readWarnings(timestamp?: number): Promise<string[]> {
    await broker.read(timestamp);
    return broker.warnings;
  }

  test('while the seed is still there', async () => {
    await broker[PLUMBING].checkSetup(['outer'], 'beforeEach');
    await broker[PLUMBING].startSetup('inner');
    expect(await readWarnings()).toEqual([]);
  });

  test('if the reading setup writes the seed again', async () => {
    await broker.startSetupAfterReset();
    await broker.writeAsClient('t');
    expect(await readWarnings()).toEqual([]);
  });

  test('if the reading setup restores a snapshot', async () => {
    const snapshot = await broker.snapshot();
    await broker.startSetupAfterReset();
    await broker.restore(snapshot);
    expect(await readWarnings()).toEqual([]);
  });

  test('if the outer setup has removed its own messages', async () => {
    await broker.reset();
    await broker.startSetupAfterReset();
    expect(await readWarnings()).toEqual([]);
  });

  test('if the outer setup has run again without writing', async () => {
    await broker.startSetupAfterReset([], 'outer');
    await broker.startSetupAfterReset();
    expect(await readWarnings()).toEqual([]);
  });

  test('if the seed belongs to another suite', async () => {
    await broker.startSetupAfterReset(['other']);
    expect(await readWarnings()).toEqual([]);
  });

  test('if the seed belongs to another file', async () => {
    await broker[PLUMBING].endSetup();
    await broker[PLUMBING].resetForReuse();
    await broker.startSetupAfterReset();
    expect(await readWarnings()).toEqual([]);
  });

  test('for the output of a service that writes at its start and in tests', async () => {
    await broker.startTest();
    await broker.writeAsClient('t');
    await broker.startSetupAfterReset();
    expect(await readWarnings()).toEqual([]);
  });

  test('for a consumer that starts at the end', async () => {
    await broker.startSetupAfterReset();
    expect(await readWarnings(LATEST)).toEqual([]);
  });

  test('for a test that reads the topic', async () => {
    await broker.startTest();
    expect(await readWarnings()).toEqual([]);
  });
});
