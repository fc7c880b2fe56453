import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import type { Server } from '../../compat-tests/support/process';
import { eventually } from '../support/eventually';
import { sampleVariants } from '../support/variants';
import { Sandbox } from './command';

interface ReadyCluster {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly nodes: readonly { readonly nodeId: number; readonly pid: number }[];
}

let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => place.end());

const readyOf = (server: Server): ReadyCluster => JSON.parse(server.stdout) as ReadyCluster;

/** Returns the ids of the live brokers. */
async function liveBrokers(ready: ReadyCluster): Promise<readonly number[]> {
  const brokers = ready.bootstrapServers.split(',');
  const admin = new Kafka({ brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    const { brokers: found, clusterId } = await admin.describeCluster();
    expect(clusterId).toBe(ready.clusterId);
    return found.map(({ nodeId }) => nodeId).sort();
  } finally {
    await admin.disconnect();
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe('ottla cluster', () => {
  test('runs three processes, restarts a killed one, and stops all of them cleanly', async () => {
    const server = await place.cluster('--port', '0', '--json', '--data', 'c');
    const ready = readyOf(server);
    expect(await liveBrokers(ready)).toEqual([1, 2, 3]);
    const killed = ready.nodes[1]?.pid as number;
    process.kill(killed, 'SIGKILL');
    await eventually(() => server.stderr.includes('node 2 stopped unexpectedly (SIGKILL)'));
    await eventually(() => server.stderr.includes('node 2 is ready'));
    await eventually(async () => (await liveBrokers(ready)).length === 3);
    await server.stop();
    expect(server.exitCode).toBe(0);
    for (const { pid } of ready.nodes) expect(isRunning(pid)).toBe(false);
    for (const id of [1, 2, 3]) {
      expect(existsSync(place.path(`c/node-${id}/.kafka_cleanshutdown`))).toBe(true);
    }
  });

  test('stops cleanly after one Ctrl-C, which npm sends again while the nodes stop', async () => {
    const server = await place.cluster('--port', '0', '--nodes', '1', '--json', '--data', 'c');
    const { pid } = readyOf(server).nodes[0] as { pid: number };
    // The frozen node cannot finish its stop before the echo.
    process.kill(pid, 'SIGSTOP');
    for (let count = 0; count < 1000; count++) server.signal('SIGINT');
    process.kill(pid, 'SIGCONT');
    await server.ended;
    expect(server.exitCode).toBe(0);
    expect(existsSync(place.path('c/node-1/.kafka_cleanshutdown'))).toBe(true);
  });

  test('stops cleanly at the end of its standard input with --stop-at-eof', async () => {
    const args = ['--port', '0', '--nodes', '1', '--data', 'c', '--stop-at-eof'];
    // `run` closes the standard input at once.
    expect(await place.run('cluster', ...args)).toMatchObject({ exitCode: 0, stderr: '' });
    expect(existsSync(place.path('c/node-1/.kafka_cleanshutdown'))).toBe(true);
  });

  test('restarts the cluster in an existing directory', async () => {
    const first = await place.cluster('--port', '0', '--json', '--nodes', '1');
    const { clusterId, bootstrapServers } = readyOf(first);
    await first.stop();
    const failed = await place.run('cluster', '--nodes', '3');
    expect(failed).toMatchObject({ exitCode: 2, stdout: '' });
    expect(failed.stderr).toMatch(/has --nodes 1: remove --nodes, or use another directory/);
    for (const same of [['--port', '0', '--nodes', '1'], []]) {
      const restarted = await place.cluster('--json', ...same);
      expect(readyOf(restarted)).toMatchObject({ clusterId, bootstrapServers });
      await restarted.stop();
    }
  });

  test('works after its directory was moved, even if cluster.json has the old paths', async () => {
    const first = await place.cluster('--port', '0', '--json', '--nodes', '1', '--data', 'c');
    const { clusterId } = readyOf(first);
    await first.stop();
    const plan = JSON.parse(readFileSync(place.path('c/cluster.json'), 'utf8'));
    plan.nodes[0].dataDir = place.path('c/node-1');
    writeFileSync(place.path('c/cluster.json'), JSON.stringify(plan));
    renameSync(place.path('c'), place.path('prod'));
    const restarted = await place.cluster('--json', '--data', 'prod');
    expect(readyOf(restarted)).toMatchObject({
      clusterId,
      nodes: [{ dataDir: place.path('prod/node-1') }],
    });
    await restarted.stop();
    expect(existsSync(place.path('c'))).toBe(false);
  });

  test.each([
    ['a missing profile', ['--profile', 'absent'], /cannot read the properties file/],
    ['--set without a value', ['--set', 'num.partitions'], /--set needs key=value/],
    ['no node', ['--nodes', '0'], /--nodes needs a number from 1 to 100, not '0'/],
    ['no controller', ['--controllers', '0'], /--controllers needs a number from 1 to 3, not '0'/],
    ['an invalid port', ['--port', '70000'], /--port needs a number from 0 to/],
  ])('creates no directory if an option is invalid: %s', async (_what, args, message) => {
    const failed = await place.run('cluster', '--port', '0', ...args);
    expect(failed).toMatchObject({ exitCode: 2, stdout: '' });
    expect(failed.stderr).toMatch(message);
    expect(existsSync(place.path('ottla-cluster'))).toBe(false);
  });

  test.each(sampleVariants(['3', '1'], 1))(
    'uses the profile for all %s nodes, and reports why a node cannot start',
    async (nodes) => {
      place.write('fast.properties', 'num.partitions=none\n');
      const args = ['--port', '0', '--nodes', nodes, '--profile', 'fast.properties'];
      const failed = await place.run('cluster', ...args);
      expect(failed).toMatchObject({ exitCode: 2, stdout: '' });
      expect(failed.stderr).toMatch(/ottla: node \d did not start: ottla: .*num.partitions/);
    },
  );
});
