/** Short runs of `npm run chaos`, and scripted faults. */
import { LocalCluster, type LocalClusterOptions } from '../../support/local-cluster';
import { temporaryDir } from '../../support/ottla';
import type { OwnBrokersSuite } from '../../support/suite';
import { FAULT_TYPES } from './faults';
import { RecordsWorkload } from './records/workload';
import { type RunOptions, runChaos, type Workload } from './run';
import { FREEZE_MS, freezeCoordinator, KILLS, killAfterCommits } from './single-node';
import { addPartitionsWhileLeaderIsSlow, SLOW_LEADER_SETTINGS } from './slow-leader';
import { CLIENTS, type TransactionalClient } from './transactions/clients';
import { TRANSACTION_SETTINGS, TransactionsWorkload } from './transactions/workload';

const SHORT_FAULTS = { down: 1, maxFaultMs: 4_000 };

const records: OwnBrokersSuite = {
  name: 'chaos',
  broker: 'own',
  missing: async () => undefined,
  cases: [
    {
      name: `every acknowledged record and commit survives ${KILLS} kills of a single node`,
      run: () =>
        expectNoViolations({
          nodes: 1,
          settings: {},
          createWorkload: (context) => new RecordsWorkload(context, {}),
          faults: killAfterCommits,
        }),
    },
    {
      name: `no member loses its session when the broker freezes for ${FREEZE_MS} ms`,
      run: () => withCluster({ nodes: 1 }, freezeCoordinator),
    },
    {
      name: 'no record is lost or duplicated while nodes are killed, frozen and disconnected',
      run: () =>
        expectNoViolations({
          nodes: 3,
          settings: {},
          createWorkload: (context) => new RecordsWorkload(context),
          // This seed begins with freezes, a cut, a kill and a clean stop.
          faults: { ...SHORT_FAULTS, seed: '36', types: FAULT_TYPES, durationMs: 30_000 },
        }),
    },
    {
      name: 'every replica stays in sync while partitions are added and a leader is slow',
      run: () =>
        withCluster({ nodes: 3, settings: SLOW_LEADER_SETTINGS }, addPartitionsWhileLeaderIsSlow),
    },
  ],
};

/** Each client has a suite of its own, because it may not be installed. */
const transactions = CLIENTS.map(
  (client): OwnBrokersSuite => ({
    name: 'chaos',
    broker: 'own',
    missing: client.missing,
    cases: client.transactionVersions.map((version) => ({
      name:
        `${client.name} with transaction.version ${version}: ` +
        'every input is processed exactly once while workers and brokers are killed',
      matrix: 'transaction.version',
      isLong: client.name !== 'kafkajs',
      run: () => runTransactions(client, version),
    })),
  }),
);

export const suites = [records, ...transactions];

function runTransactions(client: TransactionalClient, transactionVersion: 1 | 2): Promise<void> {
  // The first faults of this seed hit the active controller and a coordinator.
  const seed = '11';
  const options = { clients: [client], transactionVersion, rate: 60, seed };
  return expectNoViolations({
    nodes: 3,
    settings: TRANSACTION_SETTINGS,
    createWorkload: (context) =>
      new TransactionsWorkload(context, { ...options, groupProtocol: 'classic' }),
    faults: { ...SHORT_FAULTS, seed, types: ['kill'], durationMs: 15_000 },
  });
}

async function expectNoViolations<W extends Workload>(options: Omit<RunOptions<W>, 'dir'>) {
  const dir = temporaryDir();
  const report = await runChaos({ ...options, dir: dir.path });
  if (report.violations.length > 0) throw new Error(`${report}\nthe files are in ${dir.path}`);
  dir.end();
}

async function withCluster(
  options: LocalClusterOptions,
  test: (cluster: LocalCluster) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  const cluster = await LocalCluster.start(dir.path, options);
  try {
    await test(cluster);
  } finally {
    await cluster.stop();
    dir.end();
  }
}
