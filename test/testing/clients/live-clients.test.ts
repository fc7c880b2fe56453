/** Which writes of clients count as pending, so that the wait for idle includes them. */
import { sendRecord } from '../idle/scripted-producer';
import { toOutcome } from '../idle/simulated-broker';
import { startTwoNodes } from '../state/simulated-clients';

test('a write that waits for a follower is no longer pending when its client has disconnected', async () => {
  const broker = await startTwoNodes();
  const { traffic } = broker.cluster;
  await broker.moveLeader('t', 0, { to: 1 });
  broker.cluster.node(2).pause();
  const channel = await broker.connect();
  const sending = toOutcome(sendRecord(channel, broker.clock, 't'));
  await broker.clock.sleep(100);
  expect(traffic.pendingWrites.size).toBe(1);
  channel.close();
  await Promise.all([sending, broker.clock.sleep(100)]);
  expect(traffic.pendingWrites.size).toBe(0);
});
