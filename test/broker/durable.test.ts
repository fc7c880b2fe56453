/** With the setting behind `--durable`, no response is sent before the fsync. */

import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { propertiesOf } from '../cli/properties';
import { decodeRawResponse } from '../server/support/raw-client';
import { WholeNode } from '../server/support/whole-node';
import { FaultyDisk } from '../storage/faulty-disk';
import { batchOf, range } from '../storage/support';
import { TestWorld } from '../support/world';

const SETTING = 'log.flush.interval.messages';

test('--durable flushes after each record, and needs a disk', async () => {
  const { log } = new TestWorld().machine('one');
  expect((await propertiesOf({ durable: true }, {}, log)).get(SETTING)).toBe('1');
  await expect(propertiesOf({ durable: true, memory: true }, {}, log)).rejects.toThrow('--durable');
});

describe.each([1, -1])('writes with acks=%d', (acks) => {
  async function started() {
    const disk = new FaultyDisk();
    const node = await WholeNode.start({ [SETTING]: '1' }, disk);
    await node.createTopic('t');
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(1) }] }];
    const send = () => node.client.send(Produce, 7, { acks, timeoutMs: 1000, topicData });
    const results = () =>
      node.client
        .responses()
        .map(
          (raw) =>
            decodeRawResponse(Produce, 7, raw).responses[0]?.partitionResponses[0]?.errorCode,
        );
    return { disk, world: node.world, send, results };
  }

  test.each([
    ['isSyncHeld', [Errors.REQUEST_TIMED_OUT]],
    // The node stops.
    ['isSyncFailing', []],
  ] as const)('are not acknowledged without an fsync (%s)', async (fault, errors) => {
    const { disk, world, send, results } = await started();
    disk[fault] = true;
    send();
    await world.advance(acks === 1 ? 31_000 : 2000);
    expect(results()).toEqual(errors);
  });

  test('share one fsync if they arrive during another', async () => {
    const { disk, world, send, results } = await started();
    disk.isSyncHeld = true;
    range(0, 5).forEach(send);
    // The timeout of the request is only for replication.
    await world.advance(acks === 1 ? 2000 : 100);
    disk.isSyncHeld = false;
    disk.releaseSyncs();
    await world.advance(100);
    expect(results()).toEqual([0, 0, 0, 0, 0]);
    expect(disk.synced.filter((path) => /\/t-0\/\d+\.log$/.test(path))).toHaveLength(2);
  });
});
