/** Events between the start of the nodes and that of the helpers cause ordinary errors. */
import { planOf } from '../../../src/broker/plan/node-plan';
import { workerFile } from '../../../src/broker/worker-file';
import { runEmbedded } from '../../../src/cli/start/run-embedded';
import { nodePlatform } from '../../../src/platform/node';
import { openControlPort } from '../../../src/testing/control/server';
import { toClientSecurity } from '../../../src/testing/embed/client-security';
import { EmbeddedCluster } from '../../../src/testing/embed/embedded-cluster';
import { EmbeddedNode } from '../../../src/testing/embed/embedded-node';
import { type NodeSetup, toTestOptions } from '../../../src/testing/embed/node-setup';
import { VirtualProcess } from '../../../src/testing/embed/process/virtual-process';
import { withHelpers } from '../../../src/testing/with-helpers';

const platform = nodePlatform({ level: 'error', write: () => undefined, workerFile });
const broker = { bootstrapServers: '', security: toClientSecurity(undefined) };

afterEach(() => jest.restoreAllMocks());

test('a command names the node that is no longer running', async () => {
  jest.spyOn(EmbeddedNode.prototype, 'start').mockResolvedValue();
  jest.spyOn(EmbeddedCluster.prototype, 'start').mockResolvedValue();
  const setup = { plan: planOf(new Map([['node.id', '2']])) } as NodeSetup;
  const starting = runEmbedded([[setup]], toTestOptions({}), platform);
  await expect(starting).rejects.toThrow('Node 2 has stopped during startup.');
});

test('a start waits for the pending listens of all killed processes', async () => {
  const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
  const format = jest.fn(() => Promise.reject(new Error('The start got as far as formatting.')));
  const setup = { plan: planOf(new Map([['node.id', '2']])), localHost: () => 'localhost', format };
  const node = new EmbeddedCluster(platform, [setup]).node(2);
  let finishListen = (): void => undefined;
  const listening = new Promise<void>((resolve) => {
    finishListen = resolve;
  });
  jest.spyOn(VirtualProcess.prototype, 'waitForPendingListens').mockReturnValueOnce(listening);
  for (let kills = 0; kills < 2; kills++) {
    const cancelledStart = node.start();
    node.kill();
    await expect(cancelledStart).rejects.toThrow('stopped before it had started');
  }

  const starting = node.start();
  await nextTurn();
  expect(format).not.toHaveBeenCalled();
  finishListen();
  await expect(starting).rejects.toThrow('as far as formatting');
  expect(format).toHaveBeenCalledTimes(1);
});

test('the helpers need a running broker', async () => {
  const starting = withHelpers(new EmbeddedCluster(platform, []), {}, broker);
  await expect(starting).rejects.toMatchObject({ name: 'OperatorError' });
});

test('a call from the console fails with 409 until the helpers are attached', async () => {
  const cluster = new EmbeddedCluster(platform, []);
  const port = await openControlPort(cluster, broker);
  try {
    await expect(cluster.callControlMethod?.('reset', {})).rejects.toMatchObject({ status: 409 });
  } finally {
    await port.close();
  }
});
