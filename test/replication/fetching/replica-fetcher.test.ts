/** Which requests a follower sends to its leaders, and when. */

import { Errors } from '../../../src/protocol/errors';
import { MAX_REUSED_RESPONSE_BYTES } from '../../../src/replication/fetching/leader-connection';
import { CorruptLogError } from '../../../src/storage/errors';
import { batchOf } from '../../storage/support';
import {
  brokerRecord,
  changeRecord,
  configRecord,
  deleted,
  NEW,
  OLD,
  partitionRecord,
  SELF,
  topicRecord,
  versionRecord,
} from '../two-dirs';
import { CLOSED, Follower, followed } from './support';

const recordAt = (baseOffset: number, valueBytes = 10) =>
  batchOf(1, 1000, { baseOffset, leaderEpoch: 0, valueBytes });
const FIRST = { records: recordAt(0) };
const THREE = { records: Buffer.concat([recordAt(0), recordAt(1), recordAt(2)]) };
const NOT_LEADER = { errorCode: Errors.NOT_LEADER_OR_FOLLOWER };
const OUT_OF_RANGE = { errorCode: Errors.OFFSET_OUT_OF_RANGE };

async function expectPause(follower: Follower, pauseMs: number, nextFetch: string): Promise<void> {
  expect(await follower.advance(pauseMs - 1)).toEqual([]);
  expect(await follower.advance(1)).toEqual([nextFetch]);
}

const warningsOf = ({ broker }: Follower) =>
  broker.machine.lines.filter(({ level }) => level === 'warn');

test.each([
  [true, 2n],
  [false, 2n ** 63n - 1n],
])(
  'a fetch has the settings and the position (high watermark: %s)',
  async (sendsHighWatermark, highWatermark) => {
    const follower = await Follower.start({ sendsHighWatermark });
    await follower.publish(changeRecord({ leader: 3 }));
    await follower.respond([
      { ...THREE, highWatermark: 2, logStartOffset: 1, lastStableOffset: 1 },
    ]);
    const position = {
      currentLeaderEpoch: 1,
      lastFetchedEpoch: 0,
      fetchOffset: 3n,
      logStartOffset: 1,
      highWatermark,
    };
    expect(follower.last()).toMatchObject({
      clientId: 'broker-1-fetcher-0',
      leaderId: 3,
      timeoutMs: 30_500,
      body: {
        maxWaitMs: 500,
        minBytes: 2,
        maxBytes: 9000,
        sessionId: 77,
        sessionEpoch: 1,
        topics: [{ topicId: OLD, partitions: [{ ...position, partitionMaxBytes: 3000 }] }],
      },
    });
  },
);

test('metadata.version decides the versions of Fetch and ListOffsets', async () => {
  const follower = await Follower.start({ metadataVersion: 8 });
  for (const [level, fetchVersion, listOffsetsVersion] of [
    [8, 13, 7],
    [9, 14, 8],
    [10, 15, 8],
    [18, 15, 8],
    [19, 16, 8],
    [20, 16, 8],
    [21, 17, 9],
    [24, 17, 9],
    [25, 17, 10],
    [26, 17, 10],
    [27, 18, 10],
    [28, 18, 10],
    [29, 18, 11],
  ] as const) {
    await follower.publish(versionRecord(level));
    await follower.respond([OUT_OF_RANGE]);
    expect(follower.offsetRequests[0]?.version).toBe(listOffsetsVersion);
    await follower.respondWithRange(0, 0);
    await follower.advance(100);
    const replicaState = { replicaId: SELF, replicaEpoch: 10 };
    const body = fetchVersion >= 15 ? { replicaState } : { replicaId: SELF };
    expect(follower.last()).toMatchObject({ version: fetchVersion, body });
  }
});

test('a fetch groups its partitions by topic', async () => {
  const follower = await Follower.start({ partitionCount: 0 });
  const other = partitionRecord({ topicId: NEW, replicas: [2, SELF] });
  await follower.publish(followed(0), followed(1), topicRecord(NEW, 'u'), other);
  expect(follower.last().body.topics).toMatchObject([
    { topicId: OLD, partitions: [{ partition: 0 }, { partition: 1 }] },
    { topicId: NEW, partitions: [{ partition: 0 }] },
  ]);
});

test('each response is followed at once by a fetch with the positions that changed', async () => {
  const follower = await Follower.start({ partitionCount: 2 });
  expect(await follower.respond([THREE, { partitionIndex: 1 }])).toEqual(['main 0@3']);
  expect(await follower.respond([])).toEqual(['main']);
  expect(await follower.respond([{ divergingEpoch: { epoch: 0, endOffset: 1 } }])).toEqual([
    'main 0@1',
  ]);
  expect(await follower.publish(changeRecord({ isr: [2] }))).toEqual([]);
  expect(await follower.advance(1000)).toEqual([]);
});

test('responses of any size are copied out of the shared buffer', async () => {
  const { copyFrame } = (await Follower.start()).last();
  for (const text of ['ab', 'cdefghij', 'k']) {
    const shared = Buffer.from(`<${text}>`);
    const copy = copyFrame?.(shared, 1, shared.length - 1);
    shared.fill(0);
    expect(copy?.toString()).toBe(text);
  }
  const large = Buffer.alloc(MAX_REUSED_RESPONSE_BYTES + 1);
  expect(copyFrame?.(large, 0, large.length).length).toBe(large.length);
});

test.each([
  ['continues', 1],
  ['stops', 0],
])(
  'other work runs after a megabyte of a response, and then the fetcher %s',
  async (action, endOffset) => {
    const follower = await Follower.start({ partitionCount: 3 });
    const { replicas, machine } = follower.broker;
    const endOffsets = () => [...replicas.all()].map((partition) => partition.endOffset);
    let inBetween: number[] = [];
    machine.clock.nextTurn(() => {
      inBetween = endOffsets();
      if (action === 'stops') void follower.fetchers.stop();
    });
    await follower.respond([
      FIRST,
      { partitionIndex: 1, records: recordAt(0, 1 << 20) },
      { ...FIRST, partitionIndex: 2 },
    ]);
    expect(inBetween).toEqual([1, 1, 0]);
    expect(endOffsets()).toEqual([1, 1, endOffset]);
  },
);

describe('while the main request waits', () => {
  test('a new partition uses the express connection until the session has it', async () => {
    const follower = await Follower.start();
    expect(await follower.publish(followed(1))).toEqual(['express 1@0']);
    const express = follower.last('express');
    expect(express.body).toMatchObject({ sessionId: 0, maxWaitMs: 50 });
    expect(await follower.publish(followed(2))).toEqual([]);
    expect(await follower.respond([{ ...FIRST, partitionIndex: 1 }], express)).toEqual([
      'express 1@1 2@0',
    ]);
    expect(await follower.respond([])).toEqual(['main 1@1 2@0']);
    expect(await follower.respond([{ partitionIndex: 1 }], follower.last('express'))).toEqual([]);
    expect(await follower.publish(followed(3))).toEqual(['express 3@0']);
  });

  test('a new leader epoch is fetched at once, and the old response is dropped', async () => {
    const follower = await Follower.start();
    expect(await follower.publish(changeRecord({ leader: 2 }))).toEqual(['express 0@0']);
    expect(await follower.respond([FIRST])).toEqual(['main 0@0']);
    expect(follower.last().body.topics).toMatchObject([
      { partitions: [{ currentLeaderEpoch: 1 }] },
    ]);
  });

  test('an old leader epoch leaves the session even if the new one must pause', async () => {
    const follower = await Follower.start({ partitionCount: 2 });
    await follower.publish(changeRecord({ leader: 2 }));
    await follower.respond([NOT_LEADER], follower.last('express'));
    expect(await follower.respond([])).toEqual(['main -0']);
  });

  test('a partition that this broker leads gets no records and leaves the session', async () => {
    const follower = await Follower.start({ partitionCount: 2 });
    await follower.publish(changeRecord({ leader: SELF }));
    expect(await follower.respond([FIRST])).toEqual(['main -0']);
    expect(follower.broker.partition.endOffset).toBe(0);
  });
});

describe('after an error of one partition', () => {
  test('its pause doubles up to replica.fetch.backoff.ms, until it succeeds', async () => {
    const follower = await Follower.start();
    for (const pauseMs of [20, 40, 80, 100]) {
      expect(await follower.respond([NOT_LEADER])).toEqual([]);
      await expectPause(follower, pauseMs, 'main 0@0');
    }
    await follower.respond([FIRST]);
    await follower.respond([NOT_LEADER]);
    await expectPause(follower, 20, 'main 0@1');
  });

  test('the others continue, and each paused one returns at its own time', async () => {
    const follower = await Follower.start({ partitionCount: 3 });
    expect(await follower.respond([NOT_LEADER])).toEqual(['main -0']);
    await follower.advance(10);
    expect(await follower.respond([{ ...NOT_LEADER, partitionIndex: 1 }])).toEqual(['main -1']);
    await expectPause(follower, 10, 'express 0@0');
    await follower.respond([NOT_LEADER], follower.last('express'));
    await expectPause(follower, 10, 'express 1@0');
  });

  test('a short pause does not wait for a longer one that began before it', async () => {
    const follower = await Follower.start({ partitionCount: 3 });
    await follower.respond([NOT_LEADER]);
    await follower.advance(20);
    await follower.respond([NOT_LEADER], follower.last('express'));
    await follower.respond([{ ...NOT_LEADER, partitionIndex: 1 }]);
    await expectPause(follower, 20, 'express 1@0');
  });

  test('a new leader epoch ends the pause, and stays in the session after it', async () => {
    const follower = await Follower.start();
    await follower.respond([NOT_LEADER]);
    expect(await follower.publish(changeRecord({ leader: 2 }))).toEqual(['main 0@0']);
    expect(await follower.advance(100)).toEqual([]);
    expect(await follower.respond([])).toEqual(['main']);
  });

  test.each([
    ['CORRUPT_MESSAGE', 1],
    ['FENCED_LEADER_EPOCH', 8],
  ] as const)('%s is logged from failure %i on', async (error, failureCount) => {
    const follower = await Follower.start();
    for (let count = 0; count < failureCount; count++) {
      expect(warningsOf(follower)).toEqual([]);
      await follower.respond([{ errorCode: Errors[error] }]);
      await follower.advance(100);
    }
    expect(warningsOf(follower)).toMatchObject([{ fields: { topic: 't', leaderId: 2, error } }]);
  });
});

describe.each([
  ['a lost connection', CLOSED],
  ['a rejected request', Errors.INVALID_FETCH_SESSION_EPOCH],
])('after %s', (_, error) => {
  test('the pause doubles until a success, and idle partitions then come first', async () => {
    const follower = await Follower.start({ partitionCount: 2 });
    await follower.respond([FIRST, { partitionIndex: 1 }]);
    for (const pauseMs of [20, 40, 80, 100]) {
      expect(await follower.fail(error)).toEqual([]);
      await expectPause(follower, pauseMs, 'main 1@0 0@1');
    }
    await follower.respond([]);
    await follower.fail(error);
    await expectPause(follower, 20, 'main 1@0 0@1');
  });

  test('the express connection pauses too, unless the leader changes', async () => {
    const follower = await Follower.start();
    await follower.publish(followed(1));
    expect(await follower.fail(error, follower.last('express'))).toEqual([]);
    await expectPause(follower, 20, 'express 1@0');
    await follower.fail(error, follower.last('express'));
    expect(await follower.publish(brokerRecord(2, 21))).toEqual(['express 1@0']);
  });
});

test.each([
  ['another broker registers', brokerRecord(3, 30), [], []],
  ['the leader is fenced', brokerRecord(2, 20, { fenced: true }), ['main 0@0'], []],
  ['the leader restarts', brokerRecord(2, 21), ['main 0@0'], [2, 2]],
])(
  'only a new registration of the unreachable leader ends the pause: %s',
  async (_, record, fetches, disconnectedIds) => {
    const follower = await Follower.start();
    await follower.fail(CLOSED);
    expect(warningsOf(follower)).toMatchObject([{ fields: { leaderId: 2 } }]);
    expect(await follower.publish(record)).toEqual(fetches);
    expect(follower.disconnectedIds).toEqual(disconnectedIds);
  },
);

test('a corrupt log stops only its own partition, until the next leader epoch', async () => {
  const follower = await Follower.start({ partitionCount: 2 });
  jest.spyOn(follower.broker.log, 'appendAsFollower').mockImplementationOnce(() => {
    throw new CorruptLogError('no batch');
  });
  expect(await follower.respond([FIRST, { ...FIRST, partitionIndex: 1 }])).toEqual(['main 1@1 -0']);
  expect(await follower.advance(1000)).toEqual([]);
  expect(await follower.publish(changeRecord({ leader: 2 }))).toEqual(['express 0@0']);
  const errors = follower.broker.machine.lines.filter(({ level }) => level === 'error');
  expect(errors).toMatchObject([{ fields: { topic: 't', partition: 0 } }]);
});

test('a bug is reported and stops the fetcher', async () => {
  const follower = await Follower.start();
  const bug = new TypeError('a bug');
  expect(await follower.fail(bug)).toEqual([]);
  expect(await follower.advance(1000)).toEqual([]);
  expect(follower.bugs).toEqual([bug]);
});

describe('if the fetch offset 3 is out of range', () => {
  async function start(): Promise<Follower> {
    const follower = await Follower.start();
    await follower.respond([THREE]);
    expect(await follower.respond([OUT_OF_RANGE])).toEqual([]);
    return follower;
  }

  test('the follower asks for the range as a replica in its leader epoch', async () => {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, currentLeaderEpoch: 0 }] }];
    const request = { body: { replicaId: SELF, isolationLevel: 0, topics } };
    expect((await start()).offsetRequests).toMatchObject([request, request]);
  });

  test.each([
    [0, 2, 2],
    [3, 9, 3],
    [4, 9, 4],
    [-Errors.FENCED_LEADER_EPOCH, 2, 3],
    [4, -Errors.FENCED_LEADER_EPOCH, 3],
  ])(
    'and the leader responds with %i and %i, it continues at %i',
    async (startOffset, endOffset, next) => {
      const follower = await start();
      expect(await follower.respondWithRange(startOffset, endOffset)).toEqual([]);
      await expectPause(follower, 20, `main 0@${next}`);
    },
  );

  test('and the connection is lost, it fetches again after a pause', async () => {
    const follower = await start();
    follower.offsetRequests[0]?.reject(CLOSED);
    await expectPause(follower, 20, 'main 0@3');
    expect(follower.bugs).toEqual([]);
  });

  test('a bug in the request for the range is reported', async () => {
    const follower = await start();
    follower.offsetRequests[0]?.reject(new TypeError('a bug'));
    await follower.advance();
    expect(follower.bugs).toHaveLength(1);
  });

  test('the range of an earlier leader epoch truncates nothing', async () => {
    const follower = await start();
    await follower.publish(changeRecord({ leader: 2 }));
    await follower.respondWithRange(0, 1);
    expect(follower.broker.partition.endOffset).toBe(3);
  });
});

describe('with flush.messages=1', () => {
  async function holdFlush() {
    const follower = await Follower.start({
      partitionCount: 2,
      topicSettings: { 'flush.messages': '1' },
    });
    follower.disk.isSyncHeld = true;
    expect(await follower.respond([FIRST])).toEqual([]);
    const endFlush = () => {
      follower.disk.isSyncHeld = false;
      follower.disk.releaseSyncs();
      return follower.advance();
    };
    return { follower, endFlush };
  }

  test('the next fetch waits for a short flush', async () => {
    const { endFlush } = await holdFlush();
    expect(await endFlush()).toEqual(['main 0@1']);
  });

  test('a long flush delays only its own partition', async () => {
    const { follower, endFlush } = await holdFlush();
    await expectPause(follower, 20, 'main -0');
    expect(await endFlush()).toEqual(['express 0@1']);
  });

  test('the flush of a partition that is no longer followed delays nothing', async () => {
    const { follower } = await holdFlush();
    expect(await follower.publish(changeRecord({ leader: SELF }), followed(2))).toEqual([
      'main 2@0 -0',
    ]);
  });
});

describe('the replication quota', () => {
  const LAGGING = { ...FIRST, highWatermark: 2 };

  /** Partition 0 is throttled, and one record uses the quota of two seconds. */
  async function throttle(): Promise<Follower> {
    const topicSettings = { 'follower.replication.throttled.replicas': '0:1,1:2' };
    const follower = await Follower.start({ partitionCount: 2, topicSettings });
    follower.broker.bytesPerSecond = FIRST.records.length / 2;
    return follower;
  }

  test('delays only a throttled replica, and counts only its bytes', async () => {
    const follower = await throttle();
    expect(await follower.respond([LAGGING, { ...LAGGING, partitionIndex: 1 }])).toEqual([
      'main 1@1 -0',
    ]);
    await expectPause(follower, 2000, 'express 0@1');
  });

  test('does not delay a replica that has all committed records', async () => {
    const follower = await throttle();
    expect(await follower.respond([{ ...FIRST, highWatermark: 1 }])).toEqual(['main 0@1']);
  });

  test('takes effect at once when it is raised', async () => {
    const follower = await throttle();
    await follower.respond([LAGGING]);
    follower.broker.bytesPerSecond = 1000;
    expect(await follower.publish(configRecord('broker', '1'))).toEqual(['express 0@1']);
  });
});

test('a lasting lag is logged for the partitions that are still followed', async () => {
  const follower = await Follower.start({ partitionCount: 2 });
  await follower.respond([{ highWatermark: 4 }, { partitionIndex: 1, highWatermark: 9 }]);
  await follower.publish(changeRecord({ leader: SELF }));
  await follower.advance(5000);
  await follower.respond([]);
  expect(follower.broker.machine.lines.at(-1)?.fields).toMatchObject({ recordsBehind: 9 });
});

describe('fetchers', () => {
  test('have two connections to a leader as long as it has partitions', async () => {
    const follower = await Follower.start({ partitionCount: 2 });
    const changeLeader = (partitionId: number, leader: number) =>
      follower.publish(changeRecord({ partitionId, leader }));
    expect(await changeLeader(0, 3)).toEqual(['main 0@0']);
    expect([follower.last().leaderId, follower.openClientCount]).toEqual([3, 4]);
    await changeLeader(1, -1);
    expect(follower.openClientCount).toBe(2);
    expect(await changeLeader(1, 2)).toEqual(['main 1@0']);
    await follower.publish(...deleted(OLD));
    expect([follower.openClientCount, warningsOf(follower)]).toEqual([0, []]);
  });

  test('share the partitions again when num.replica.fetchers changes', async () => {
    const follower = await Follower.start({ partitionCount: 4 });
    follower.fetchersPerLeader = 2;
    expect(await follower.publish(configRecord('broker', '1'))).toEqual(['main 1@0 3@0']);
    expect(follower.last().clientId).toBe('broker-1-fetcher-1');
    follower.fetchersPerLeader = 1;
    expect(await follower.publish(configRecord('broker', ''))).toEqual(['express 1@0 3@0']);
    expect(follower.openClientCount).toBe(2);
  });

  test('select their partitions only when they have connected', async () => {
    const follower = await Follower.start({ partitionCount: 0 });
    follower.connectDelayMs = 50;
    await follower.publish(followed(0));
    follower.connectDelayMs = 0;
    expect(await follower.publish(followed(1))).toEqual([]);
    await expectPause(follower, 50, 'main 0@0 1@0');
  });

  test('do not use the express connection while the main one reconnects', async () => {
    const follower = await Follower.start();
    follower.connectDelayMs = 50;
    await follower.respond([]);
    follower.connectDelayMs = 0;
    expect(await follower.publish(followed(1))).toEqual([]);
  });

  test('have stopped only when nothing runs, and send nothing more', async () => {
    const follower = await Follower.start();
    follower.connectDelayMs = 50;
    await follower.publish(followed(1, 3));
    const stopped = jest.fn();
    void follower.fetchers.stop().then(stopped);
    await follower.publish(followed(2));
    expect(stopped).not.toHaveBeenCalled();
    expect(await follower.advance(1000)).toEqual([]);
    expect(stopped).toHaveBeenCalled();
    expect(follower.openClientCount).toBe(0);
  });
});
