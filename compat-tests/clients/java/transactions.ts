/**
 * Transactions of the Java client 4.4 with transaction.version 2 and 1, and the tools for
 * transactions.
 */
import { deepStrictEqual, match, ok, rejects } from 'node:assert';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runInLongLivedJvm } from '../../support/apache-kafka';
import { freePort } from '../../support/free-port';
import { startOttla, startOttlaCluster, temporaryDir } from '../../support/ottla';
import { long, type SharedBrokerCase, unique } from '../../support/suite';
import { until } from '../../support/until';
import { withKafka } from './log-dirs';
import { dumpDir, dumpLogs, tool, topics } from './tools';
import { Clients } from './transaction-steps';

/** How often the coordinator looks for expired transactions. */
const FREQUENT_TIMEOUT_CHECKS = 'transaction.abort.timed.out.transaction.cleanup.interval.ms=200';
/**
 * The exception of a producer that commits a transaction after it was aborted because of its
 * timeout.
 */
const EXCEPTION_AFTER_TIMEOUT = { 2: /InvalidTxnStateException/, 1: /ProducerFencedException/ };

type Level = 1 | 2;

const feature = (server: string, ...args: string[]): Promise<string> =>
  tool('FeatureCommand', server, ...args);

const lowered = (server: string): Promise<string> =>
  feature(server, 'downgrade', '--feature', 'transaction.version=1');

/** Kafka's `kafka-transactions`. It does not close its clients. */
const transactionsTool = (server: string, ...args: string[]): Promise<string> =>
  runInLongLivedJvm('org.apache.kafka.tools.TransactionsCommand', [
    ...['--bootstrap-server', server],
    ...args,
  ]);

/** Runs `body` with the directory and port of a new node. */
async function withNode(
  level: Level,
  body: (clients: Clients, server: string) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  const node = await startOttla(dir.path, ['--set', FREQUENT_TIMEOUT_CHECKS]);
  const clients = new Clients(node.bootstrapServers);
  try {
    if (level === 1) await lowered(node.bootstrapServers);
    await body(clients, node.bootstrapServers);
  } finally {
    await clients.close();
    await node.stop();
    dir.end();
  }
}

async function commitAndAbort(clients: Clients): Promise<void> {
  const producer = await clients.producer('payments');
  await producer.init();
  for (const [value, end] of [
    ['one', 'commit'],
    ['two', 'abort'],
    ['three', 'commit'],
  ] as const) {
    await producer.begin();
    await producer.send('t', `${value} a`, `${value} b`);
    await producer[end]();
  }
  await producer.begin();
  await producer.send('t', 'open');
  const kept = ['one a', 'one b', 'three a', 'three b'];
  const all = ['one a', 'one b', 'two a', 'two b', 'three a', 'three b', 'open'];
  const committed = await clients.reader('t', 'isolation.level=read_committed');
  const uncommitted = await clients.reader('t', 'isolation.level=read_uncommitted');
  deepStrictEqual(await committed.read(4), kept);
  deepStrictEqual(await uncommitted.read(7), all);
  await producer.send('t', 'closed');
  await producer.commit();
  deepStrictEqual(await committed.read(2), ['open', 'closed']);
}

async function fence(clients: Clients): Promise<void> {
  const first = await clients.producer('payments');
  await first.init();
  await first.begin();
  await first.send('t', 'by the first');
  const second = await clients.producer('payments');
  await second.init();
  await rejects(first.commit(), /ProducerFencedException/);
  await second.begin();
  await second.send('t', 'by the second');
  await second.commit();
  const reader = await clients.reader('t', 'isolation.level=read_committed');
  deepStrictEqual(await reader.read(1), ['by the second']);
}

async function transform(clients: Clients): Promise<void> {
  const [input, output, group] = [unique('in'), unique('out'), unique('group')];
  const inputs = ['a', 'b', 'c'];
  const member = () => clients.reader(input, 'isolation.level=read_committed', `group.id=${group}`);
  const source = await clients.producer('source');
  const sink = await clients.producer('sink');
  for (const producer of [source, sink]) await producer.init();
  await source.begin();
  await source.send(input, ...inputs);
  await source.commit();

  const first = await member();
  const read = await first.read(3);
  await sink.begin();
  await sink.send(output, 'dropped');
  await sink.offsets(first);
  await sink.abort();
  await first.leave();

  const second = await member();
  deepStrictEqual(await second.read(3), read);
  await sink.begin();
  await sink.send(output, ...read.map((value) => value.toUpperCase()));
  await sink.offsets(second);
  await sink.commit();
  await second.leave();

  await source.begin();
  await source.send(input, 'd');
  await source.commit();
  const third = await member();
  deepStrictEqual(await third.read(1), ['d']);
  await sink.begin();
  await sink.send(output, 'of a member that is gone');
  await third.leave();
  await rejects(sink.offsets(third), /CommitFailedException/);
  await sink.abort();
  const fourth = await member();
  deepStrictEqual(await fourth.read(1), ['d']);

  await source.begin();
  await source.send(output, 'end');
  await source.commit();
  const result = await clients.reader(output, 'isolation.level=read_committed');
  deepStrictEqual(await result.read(4), ['A', 'B', 'C', 'end']);
}

async function takeTooLong(clients: Clients, server: string, level: Level): Promise<void> {
  const late = async (transactionalId: string) => {
    const producer = await clients.producer(transactionalId, 'transaction.timeout.ms=300');
    await producer.init();
    await producer.begin();
    await producer.send('t', 'late');
    const aborted = new RegExp(`^${transactionalId}\\s.*CompleteAbort`, 'm');
    await until(async () => aborted.test(await transactionsTool(server, 'list')));
    return producer;
  };
  await rejects((await late('committing')).commit(), EXCEPTION_AFTER_TIMEOUT[level]);
  const aborting = await late('aborting');
  if (level === 1) await rejects(aborting.abort(), EXCEPTION_AFTER_TIMEOUT[level]);
  else await aborting.abort();
  const next = level === 1 ? await clients.producer('aborting') : aborting;
  if (level === 1) await next.init();
  await next.begin();
  await next.send('t', 'in time');
  await next.commit();
  const reader = await clients.reader('t', 'isolation.level=read_committed');
  deepStrictEqual(await reader.read(1), ['in time']);
}

const casesAt = (level: 1 | 2): SharedBrokerCase[] => [
  {
    name: `transaction.version ${level}: what is committed is read, what is aborted or open is not`,
    run: () => withNode(level, commitAndAbort),
  },
  {
    name: `transaction.version ${level}: a second producer with the same id fences the first`,
    run: () => withNode(level, fence),
  },
  {
    name: `transaction.version ${level}: offsets move with the transaction, or not at all`,
    run: () => withNode(level, transform),
  },
  {
    name:
      level === 1
        ? 'transaction.version 1: a producer whose transaction times out is fenced'
        : 'transaction.version 2: a transaction that times out is aborted, and its producer can continue',
    run: () => withNode(level, (clients, server) => takeTooLong(clients, server, level)),
  },
];

/**
 * A hanging transaction: its records are in the partition, but the coordinator does not know it.
 */
async function hang(): Promise<void> {
  const dir = temporaryDir();
  const port = await freePort();
  const server = `localhost:${port}`;
  const clients = new Clients(server);
  try {
    const before = await startOttla(dir.path, [], port);
    const producer = await clients.producer('payments');
    await producer.init();
    await producer.begin();
    await producer.send('t', 'kept open');
    match(await transactionsTool(server, 'list'), /payments\s+1\s+\d+\s+Ongoing/);
    match(
      await transactionsTool(server, 'describe', '--transactional-id', 'payments'),
      /Ongoing.*t-0/,
    );
    const about = ['--topic', 't', '--partition', '0'];
    const find = () =>
      transactionsTool(server, 'find-hanging', ...about, '--max-transaction-timeout', '0').then(
        (printed) => /^t\s+0\s+\d+/m.exec(printed)?.[0],
      );
    deepStrictEqual(await find(), undefined);
    await producer.close();
    await before.stop();
    for (const name of readdirSync(dir.path)) {
      if (name.startsWith('__transaction_state-')) rmSync(join(dir.path, name), RECURSIVE);
    }

    const after = await startOttla(dir.path, ['--set', 'ottla.lost.log.dirs=*'], port);
    try {
      ok((await find()) !== undefined);
      match(await transactionsTool(server, 'describe-producers', ...about), /\s0\s*$/m);
      await transactionsTool(server, 'abort', ...about, '--start-offset', '0');
      deepStrictEqual(await find(), undefined);
      const next = await clients.producer('orders');
      await next.init();
      await next.begin();
      await next.send('t', 'after');
      await next.commit();
      const reader = await clients.reader('t', 'isolation.level=read_committed');
      deepStrictEqual(await reader.read(1), ['after']);
      await clients.close();
    } finally {
      await after.stop();
    }
  } finally {
    await clients.close();
    dir.end();
  }
}

const RECURSIVE = { recursive: true } as const;

async function changeLevels(clients: Clients, server: string): Promise<void> {
  const producer = await clients.producer('payments');
  await producer.init();
  for (const [value, change, level] of [
    ['begun at 2', 'downgrade', 1],
    ['begun at 1', 'upgrade', 2],
    ['at 2 again', undefined, 2],
  ] as const) {
    await producer.begin();
    await producer.send('t', value);
    if (change !== undefined) {
      await feature(server, change, '--feature', `transaction.version=${level}`);
    }
    await producer.send('t', `${value}, ended at ${level}`);
    await producer.commit();
  }
  const reader = await clients.reader('t', 'isolation.level=read_committed');
  deepStrictEqual(await reader.read(6), [
    'begun at 2',
    'begun at 2, ended at 1',
    'begun at 1',
    'begun at 1, ended at 2',
    'at 2 again',
    'at 2 again, ended at 2',
  ]);
}

async function dumpTransactions(): Promise<void> {
  const dir = temporaryDir();
  try {
    const node = await startOttla(dir.path);
    const clients = new Clients(node.bootstrapServers);
    try {
      await commitAndAbort(clients);
      await transform(clients);
    } finally {
      await clients.close();
      await node.stop();
    }
    ok((await dumpDir(dir.path)) > 50);
    const coordinated = await dumpLogs(
      dir.path,
      /^__transaction_state-/,
      '--transaction-log-decoder',
    );
    match(coordinated, /"transactionalId":"payments"/);
    for (const status of ['Ongoing', 'PrepareCommit', 'CompleteCommit', 'CompleteAbort']) {
      match(coordinated, new RegExp(`"transactionStatus":"${status}"`));
    }
    const written = await dumpLogs(dir.path, /^t-0$/, '--print-data-log');
    match(written, /isTransactional: true.*\n.*payload: one a/);
    for (const marker of ['COMMIT', 'ABORT']) match(written, new RegExp(`endTxnMarker: ${marker}`));
    const offsets = await dumpLogs(dir.path, /^__consumer_offsets-/, '--offsets-decoder');
    match(offsets, /isTransactional: true.*endTxnMarker: COMMIT/s);
  } finally {
    dir.end();
  }
}

/**
 * Kafka and ottla take turns with the same directory while a producer keeps its transaction open.
 * Each begins transactions that the other one commits.
 */
async function handOver(): Promise<void> {
  const dir = temporaryDir();
  const port = await freePort();
  const clients = new Clients(`localhost:${port}`);
  try {
    const before = await startOttla(dir.path, [], port);
    const producer = await clients.producer('payments');
    await producer.init();
    await producer.begin();
    await producer.send('t', 'begun by ottla');
    await before.stop();
    await withKafka(
      dir.path,
      async () => {
        await producer.send('t', 'ended by Kafka');
        await producer.commit();
        await producer.begin();
        await producer.send('t', 'begun by Kafka');
      },
      { port, topic: 't' },
    );
    const after = await startOttla(dir.path, [], port);
    try {
      await producer.send('t', 'ended by ottla');
      await producer.commit();
      const reader = await clients.reader('t', 'isolation.level=read_committed');
      deepStrictEqual(await reader.read(4), [
        'begun by ottla',
        'ended by Kafka',
        'begun by Kafka',
        'ended by ottla',
      ]);
      await clients.close();
    } finally {
      await after.stop();
    }
  } finally {
    await clients.close();
    dir.end();
  }
}

async function onThreeNodes(): Promise<void> {
  const dir = temporaryDir();
  const cluster = await startOttlaCluster(join(dir.path, 'cluster'));
  const clients = new Clients(cluster.servers.join(','));
  try {
    const [one = '', two = '', three = ''] = cluster.servers;
    await topics(one, '--create', '--topic', 't', '--replication-factor', '3');
    await commitAndAbort(clients);
    await transform(clients);
    for (const server of [one, two, three]) {
      match(await transactionsTool(server, 'list'), /payments\s+\d\s+\d+\s+CompleteCommit/);
    }
    await lowered(two);
    await transform(clients);
  } finally {
    await clients.close();
    await cluster.stop();
    dir.end();
  }
}

export const transactionCases: readonly SharedBrokerCase[] = [
  ...casesAt(2),
  ...casesAt(1).map(long),
  {
    name: 'transaction.version is lowered and raised within open transactions',
    run: () => withNode(2, changeLevels),
  },
  {
    name: 'transactions are listed and described, those that hang are found and aborted',
    run: hang,
  },
  {
    name: 'DumpLogSegments reads the state, the records and the offsets of transactions',
    run: dumpTransactions,
  },
  {
    name: 'an open transaction moves from ottla to Apache Kafka on the same directory, and back',
    isLong: true,
    run: handOver,
  },
  { name: 'transactions work the same on three nodes', run: onThreeNodes },
];
