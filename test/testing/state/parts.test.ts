/** The parts with state, and how `advanceTime` drives them. */

import { wallMs } from '../../../src/base/times';
import { nodePlatform } from '../../../src/platform/node';
import { AlterClientQuotas } from '../../../src/protocol/apis/alter-client-quotas';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Produce } from '../../../src/protocol/apis/produce';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { advanceTime } from '../../../src/testing/state/advance-time';
import type { StatePart } from '../../../src/testing/state/part';
import { RunningNodes } from '../../../src/testing/state/running-nodes';
import { ask } from '../embed/cluster-requests';
import { oneBroker } from './support';

test('time stops at the deadline of each part, and tasks run when all parts have advanced', async () => {
  const events: string[] = [];
  const partWith = (name: string, deadlineMs: number): StatePart<undefined> => {
    let nowMs = 0;
    return {
      initial: undefined,
      save: () => undefined,
      restore: () => undefined,
      listDeadlines: () => (nowMs < deadlineMs ? [deadlineMs - nowMs] : []),
      async advance(stepMs) {
        await Promise.resolve();
        nowMs += stepMs;
      },
      runDueTasks: () => void events.push(`${name} ${nowMs}`),
    };
  };
  const nodes = new RunningNodes(() => [], nodePlatform({}).clock);
  await advanceTime(nodes, [partWith('a', 70), partWith('b', 30)], 100, { endsSessions: false });
  expect(events).toEqual([0, 30, 70, 100].flatMap((atMs) => [`a ${atMs}`, `b ${atMs}`]));
});

describe('what a client has used of its quota does not count after a reset', () => {
  /** Each sends a large or a small request, and returns whether the broker has throttled it. */
  const REQUESTS = {
    async producer_byte_rate(port: number, isLarge: boolean) {
      const value = Buffer.alloc(isLarge ? 900_000 : 1);
      const records = buildBatch([{ timestamp: wallMs(Date.now()), key: null, value }], {});
      const [topic] = (await ask(port, Metadata, { topics: [{ name: 't' }] })).topics;
      const partitionData = [{ index: 0, records }];
      const topicData = [{ topicId: topic?.topicId, partitionData }];
      const response = await ask(port, Produce, { acks: 1, timeoutMs: 30_000, topicData });
      return response.throttleTimeMs > 0;
    },
    async controller_mutation_rate(port: number, isLarge: boolean) {
      const create = (name: string, numPartitions: number) => {
        const topic = { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] };
        return ask(port, CreateTopics, { topics: [topic], timeoutMs: 30_000 });
      };
      // The request that exceeds this quota succeeds. Only the next one has to wait.
      if (isLarge) await create('large', 30);
      const response = await create('small', 1);
      return response.throttleTimeMs > 0;
    },
  };

  test.each([
    ['producer_byte_rate', 1000],
    ['controller_mutation_rate', 0.1],
  ] as const)('%s', async (key, value) => {
    const broker = await oneBroker();
    const setQuota = async () => {
      const entity = [{ entityType: 'client-id', entityName: 'me' }];
      const entries = [{ entity, ops: [{ key, value, remove: false }] }];
      const response = await ask(broker.port, AlterClientQuotas, { entries, validateOnly: false });
      expect(response.entries.map(({ errorCode }) => errorName(errorCode))).toEqual(['NONE']);
    };
    await setQuota();
    expect(await REQUESTS[key](broker.port, true)).toBe(true);
    await broker.reset();
    await setQuota();
    expect(await REQUESTS[key](broker.port, false)).toBe(false);
  });
});
