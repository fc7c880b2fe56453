/** Apache Kafka formats and fills a data directory. Then ottla starts on it with only `--data`. */
import { deepStrictEqual, doesNotMatch, match, strictEqual } from 'node:assert';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileCounter, missingStreams } from '../../clients/streams/counter';
import {
  compileWithKafka,
  kafkaProperties,
  kafkaTool,
  missingKafka,
  startKafka,
  waitForPort,
} from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { removeBusyMachineErrors } from '../../support/kafka-log';
import { COMMAND, startOttla, temporaryDir } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { compareDumps } from './dumps';

const TIMEOUT_MS = 400_000;
const SETTINGS = [
  'offsets.topic.num.partitions=3',
  'transaction.state.log.num.partitions=2',
  'share.coordinator.state.topic.num.partitions=1',
  'log.cleaner.backoff.ms=100',
  'log.cleaner.dedupe.buffer.size=2000000',
  'log.initial.task.delay.ms=100',
  'log.flush.start.offset.checkpoint.interval.ms=100',
  'metadata.log.max.record.bytes.between.snapshots=4000',
  'group.share.min.heartbeat.interval.ms=200',
  'group.share.heartbeat.interval.ms=200',
];

interface Scenario {
  readonly quorum: 'static' | 'dynamic';
  readonly signal: NodeJS.Signals;
  /** Adds a streams group, and gives the directory back to Kafka at the end. */
  readonly isLong: boolean;
}

async function handOver(root: string, { quorum, signal, isLong }: Scenario, servers: Server[]) {
  const [dir, file] = [join(root, 'data'), join(root, 'server.properties')];
  const [port, controllerPort] = [await freePort(), await freePort()];
  const address = `localhost:${port}`;
  // Neither the node id nor the name of the controller's listener is ottla's default.
  const properties = kafkaProperties({
    dir,
    port,
    controllerPort,
    hasStaticVoters: quorum === 'static',
  })
    .replace(/(node\.id|voters)=1/g, '$1=7')
    .replaceAll('CONTROLLER', 'QUORUM');
  writeFileSync(file, properties + SETTINGS.join('\n'));
  const format = ['format', '-t', 'vWQ2Zv5cSfyvN8x_sjnLPA', '-c', file];
  await kafkaTool(
    'kafka.tools.StorageTool',
    quorum === 'static' ? format : [...format, '--standalone'],
  );
  const java = await compileWithKafka(join(__dirname, 'History.java'), root);
  const history = async (...args: string[]): Promise<string> =>
    (await runOrThrow('java', java('History', args), { timeoutMs: TIMEOUT_MS })).stdout;
  const runKafka = async (): Promise<Server> => {
    const server = startKafka(file);
    servers.push(server);
    await waitForPort(port, server);
    return server;
  };

  const kafka = await runKafka();
  let written = await history(address, 'write', 'print');
  if (isLong) {
    const counter = new Server(
      'java',
      (await compileCounter(root))('Counter', [address, join(root, 'state'), 'streams']),
    );
    servers.push(counter);
    await counter.until(/counted/, TIMEOUT_MS);
    await counter.stop();
    written = await history(address, 'print');
    match(written, /^counter .*offset=/m);
  }
  match(written, /zstd3.*^classic [^\n]*offset=.*^consumer [^\n]*offset=/ms);
  await kafka.stop(signal);
  await inspect(dir, isLong);

  const ottla = await startOttla(dir);
  servers.push(ottla.server);
  strictEqual(await history(ottla.bootstrapServers, 'print'), written);
  const continued = await history(ottla.bootstrapServers, 'append', 'print');
  await ottla.stop();
  const warnings = ottla.server.stderr.split('\n').filter((line) => line.startsWith('{'));
  deepStrictEqual(warnings, []);
  await inspect(dir, isLong);
  if (!isLong) return;

  const again = await runKafka();
  strictEqual(await history(address, 'print'), continued);
  const groups = await kafkaTool('org.apache.kafka.tools.GroupsCommand', [
    '--bootstrap-server',
    address,
    '--list',
  ]);
  match(groups, /^share\s+Share/m);
  match(groups, /^counter\s+Streams/m);
  doesNotMatch(removeBusyMachineErrors(again.output), / ERROR |stray/);
}

/** `ottla log` accepts every file, and the records of all kinds of groups are there. */
async function inspect(dir: string, hasStreams: boolean): Promise<void> {
  await runOrThrow(process.execPath, [COMMAND, 'log', 'verify', dir]);
  const names = readdirSync(dir, { recursive: true }) as string[];
  const files = names.filter((name) => !/(-\d+|\.lock|\.tmp|\.part|\.cleaned)$/.test(name));
  const { stdout } = await runOrThrow(process.execPath, [COMMAND, 'log', 'dump', ...files], {
    cwd: dir,
  });
  const types = ['ConsumerGroupMetadata', 'ShareGroupMetadata', 'ShareSnapshot', 'TransactionLog'];
  if (hasStreams) types.push('StreamsGroupTopology');
  deepStrictEqual(
    types.filter((type) => !stdout.includes(type)),
    [],
  );
  if (hasStreams) await compareDumps(dir);
}

const caseOf = (scenario: Scenario) => ({
  name: `ottla serves all records and offsets of Kafka (${scenario.quorum} quorum, ${scenario.signal})`,
  async run() {
    const root = temporaryDir();
    const servers: Server[] = [];
    try {
      await handOver(root.path, scenario, servers);
    } finally {
      for (const server of servers) await server.stop('SIGKILL');
      root.end();
    }
  },
});

export const suites: readonly OwnBrokersSuite[] = [
  {
    name: 'kafka-log-dirs',
    broker: 'own',
    missing: missingKafka,
    cases: [caseOf({ quorum: 'static', signal: 'SIGKILL', isLong: false })],
  },
  {
    name: 'kafka-log-dirs-and-back',
    broker: 'own',
    missing: missingStreams,
    cases: [
      caseOf({ quorum: 'dynamic', signal: 'SIGKILL', isLong: true }),
      caseOf({ quorum: 'static', signal: 'SIGTERM', isLong: true }),
    ].map((variant) => ({ ...variant, isLong: true, matrix: 'quorum and signal' })),
  },
];
