/**
 * A broker that has started alone empties its directories to join others, but only if it is unused.
 */

import { join } from 'node:path';
import { planOf } from '../../../src/broker/plan/node-plan';
import { startNode } from '../../../src/broker/start-node';
import { ZooKeeperBroker } from '../../../src/cli/container/zookeeper/broker';
import { parseConnect, sendRequest } from '../../../src/cli/container/zookeeper/messages';
import { buildBatch } from '../../../src/protocol/records/builder';
import { createTopics } from '../../../src/testing/embed/topics';
import { eventually } from '../../support/eventually';
import { connect, dir, events, NO_WAIT, platform, running, substitute } from './zookeeper-setup';

test('a broker keeps its records, even if its metadata has not changed since its start', async () => {
  const own = platform();
  const { servers, chroot } = parseConnect(connect);
  const broker = await ZooKeeperBroker.start({
    isZooKeeperSecured: false,
    connect,
    userPlan: planOf(
      new Map([
        ['listeners', 'PLAINTEXT://127.0.0.1:0'],
        ['controlled.shutdown.enable', 'false'],
        ['log.dirs', join(dir, 'data')],
      ]),
    ),
    platform: own,
    timeouts: NO_WAIT,
    // The port opens before the start ends, so a fast client can do all this.
    async start(properties) {
      const node = await startNode({ platform: own, properties, localHost: () => '127.0.0.1' });
      await createTopics(node, ['orders']);
      const records = buildBatch([{ timestamp: Date.now(), value: 'kept' }]);
      node.services.replicas.get('orders', 0)?.appendAsLeader(records, false);
      await substitute();
      const self = { id: 2, address: 'other:9092', isAlone: true, listeners: [] };
      for (const server of servers) await sendRequest(server, 'list', { chroot, self }, undefined);
      return node;
    },
  });
  running.push(broker);
  const decision = await eventually(() => events.find((event) => /join|same cluster/.test(event)));
  expect(decision).toBe('brokers are not in the same cluster');
  expect(broker.node.services.replicas.get('orders', 0)?.endOffset).toBe(1);
});
