/**
 * Runs the nodes of one worker, because a process for each node would cost more than most tests.
 * The worker's JVM sends one command per connection, as a line of JSON, to the Unix socket that the
 * first argument names. The other arguments are options of `ottla start` for all nodes.
 * A failed node or any unexpected error ends this process, which fails the suite.
 */
import { ok } from 'node:assert';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { OperatorError } from '../../../src/base/operator-error';
import type { KafkaNode } from '../../../src/broker/node';
import { workerFile } from '../../../src/broker/worker-file';
import { parseStartArgs, toNodeOptions } from '../../../src/cli/commands/start-options';
import { ExitError, reportCrash } from '../../../src/cli/shared/output';
import { runNodes } from '../../../src/cli/start/run';
import { planClusters } from '../../../src/cli/start/sources';
import { nodePlatform } from '../../../src/platform/node';
import type { Platform } from '../../../src/platform/platform';

type UsersByListener = Readonly<Record<string, string>>;

const [socketPath, ...startArgs] = process.argv.slice(2);
const nodes = new Map<string, { node: KafkaNode; platform: Platform }>();
const users = new Map<string, UsersByListener>();

/** The JVM chooses a `key` for each node. */
const COMMANDS = {
  setUsers(key: string, usersByListener: UsersByListener): void {
    users.set(key, usersByListener);
  },

  /** Does what `ottla start FILE` does, except for printing and handling signals. */
  async start(key: string, file: string, jaasFile: string | null): Promise<void> {
    const flags = parseStartArgs([file, ...startArgs, ...(jaasFile ? ['--env'] : [])]);
    ok(flags);
    const options = toNodeOptions(flags);
    const variables = jaasFile
      ? { KAFKA_OPTS: `-Djava.security.auth.login.config=${jaasFile}` }
      : {};
    const platform: Platform = {
      ...nodePlatform({ level: 'info', workerFile }),
      variables,
      getDefaultUser: (listener) => users.get(key)?.[listener],
    };
    const setups = await planClusters(options, platform);
    const { clusters, failed } = await runNodes(setups, options, platform);
    failed.catch(crash);
    const node = clusters[0]?.[0]?.host.node;
    ok(node);
    nodes.set(key, { node, platform });
  },

  async stop(key: string, isControlled: boolean): Promise<void> {
    const { node, platform } = findNode(key);
    await (isControlled ? node.stop() : node.close()).catch(crash);
    await platform.offload.close();
    nodes.delete(key);
    users.delete(key);
  },

  async closeAll(): Promise<void> {
    for (const key of nodes.keys()) await COMMANDS.stop(key, false);
  },

  describeQuorum(key: string) {
    const { controller, metadata, raftClient, uncleanElections } = findNode(key).node.quorum;
    return {
      isActiveController: controller?.isActive === true,
      leaderId: raftClient.election.leaderId ?? -1,
      epoch: raftClient.election.epoch,
      appliedOffset: metadata.image.offset,
      endOffset: raftClient.endOffset,
      uncleanElections,
    };
  },

  getStartOffset(key: string, topic: string, partition: number): number {
    return findLog(key, topic, partition).startOffset;
  },

  roll(key: string, topic: string, partition: number): void {
    findLog(key, topic, partition).roll();
  },

  compact(key: string, topic: string, partition: number): Promise<void> {
    return findNode(key).node.logs.compactNow([findLog(key, topic, partition)]);
  },
};

function findNode(key: string) {
  const entry = nodes.get(key);
  if (entry === undefined) throw new OperatorError('The node is not running.');
  return entry;
}

function findLog(key: string, topic: string, partition: number) {
  const log = findNode(key).node.logs.get(topic, partition);
  if (log === undefined) throw new OperatorError(`The node has no log of ${topic}-${partition}.`);
  return log;
}

function crash(error: unknown): never {
  process.exit(reportCrash(error));
}

async function respond(socket: Socket, line: string): Promise<void> {
  const { command, args }: { command: keyof typeof COMMANDS; args: unknown[] } = JSON.parse(line);
  try {
    const result = await Reflect.apply(COMMANDS[command], undefined, args);
    socket.end(JSON.stringify({ result }));
  } catch (error) {
    // Some tests expect that a node refuses its settings.
    if (!(error instanceof OperatorError || error instanceof ExitError)) crash(error);
    socket.end(JSON.stringify({ error: error.message }));
  }
}

function accept(socket: Socket): void {
  // A thread of the JVM closes its connection when a test interrupts it.
  const report = (error: Error) => process.stderr.write(`node server: ${error.message}\n`);
  socket.on('error', report);
  createInterface({ input: socket })
    .on('error', report)
    .once('line', (line) => void respond(socket, line));
}

async function main(): Promise<void> {
  // The input also ends if the driver is killed.
  process.stdin.on('end', () => process.exit()).resume();
  await once(createServer(accept).listen(socketPath), 'listening');
  process.stdout.write('ready\n');
}

void main();
