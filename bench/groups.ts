/** How groups of both protocols scale with their members and partitions: `--groups`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { keysOf, type PartitionList } from '../src/group/epochs/partitions';
import { ConsumerGroupHeartbeat, CreateTopics, FindCoordinator } from '../src/protocol/apis';
import { Errors, errorName, isRetriable } from '../src/protocol/errors';
import { ClassicGroup } from './classic-group';
import { cpuSeconds } from './resource-usage';
import type { Figure, Row } from './rows';
import type { Target } from './targets';
import { WireClient } from './wire-client';

const SIZES = [
  { members: 20, partitions: 200 },
  { members: 20, partitions: 2_000 },
  { members: 200, partitions: 2_000 },
  { members: 1_000, partitions: 2_000 },
  { members: 200, partitions: 6_000 },
];
const CLASSIC_SIZES = [200, 1_000];
const TOPIC_PARTITIONS = 200;
const UNPACED_ROUNDS = 20;
const TIMEOUT_MS = 300_000;
/** The defaults of the brokers. */
const ASSIGNMENT_INTERVAL_MS = 1_000;
const HEARTBEAT_INTERVAL_MS = 5_000;

export const groupRows = (): readonly Row[] => [
  {
    name: 'heartbeats of 2000 members, each every 5 s',
    run: (target) => withGroup(target, 2_000, 2_000, measureHeartbeats),
  },
  ...SIZES.map(
    ({ members, partitions }): Row => ({
      name: `a member joins ${members} members with ${partitions} partitions`,
      run: (target) => withGroup(target, members, partitions, measureJoin),
      ...goalFor(members),
    }),
  ),
  ...CLASSIC_SIZES.map(
    (members): Row => ({
      name: `a member joins ${members} members of a classic group`,
      run: (target) => measureClassicJoin(target, members),
      ...goalFor(members),
    }),
  ),
];

const goalFor = (members: number) => (members === 200 ? { goals: { stable: 1 } } : {});

interface Group {
  readonly target: Target;
  readonly groupId: string;
  readonly topics: readonly string[];
  readonly members: Member[];
}

/** Members send heartbeats without a pause, so that the times show the work of the broker. */
async function measureJoin(group: Group): Promise<readonly Figure[]> {
  const { members, target } = group;
  const before = members.map(({ owned }) => new Set(keysOf(owned)));
  const oldEpoch = members[0]?.epoch ?? 0;
  const member = await Member.connect(group);
  await sleep(ASSIGNMENT_INTERVAL_MS);
  const [startMs, startCpu] = [performance.now(), cpuSeconds(target.pids)];
  while (member.epoch <= oldEpoch) await member.heartbeat();
  const assignedMs = performance.now() - startMs;
  await settle(group);
  const [stableMs, cpu] = [performance.now() - startMs, cpuSeconds(target.pids) - startCpu];
  const moved = members.flatMap(({ owned }, at) =>
    keysOf(owned).filter((key) => !before[at]?.has(key)),
  );
  return [
    figure('stable', 'ms', stableMs),
    figure('new target', 'ms', assignedMs),
    figure('moved', 'partitions', moved.length),
    figure('CPU', 'ms', cpu * 1_000),
  ];
}

async function measureClassicJoin(target: Target, size: number): Promise<readonly Figure[]> {
  const group = new ClassicGroup(target.port, `group-${groupCount++}`);
  try {
    await group.fill(size);
    await group.addMember();
    const [startMs, startCpu] = [performance.now(), cpuSeconds(target.pids)];
    await group.rebalance();
    const [stableMs, cpu] = [performance.now() - startMs, cpuSeconds(target.pids) - startCpu];
    return [figure('stable', 'ms', stableMs), figure('CPU', 'ms', cpu * 1_000)];
  } finally {
    group.close();
  }
}

async function measureHeartbeats({ members, target }: Group): Promise<readonly Figure[]> {
  const delayMs = (at: number): number => (at / members.length) * HEARTBEAT_INTERVAL_MS;
  // At 400 heartbeats a second, a JVM would need many minutes to find its hot code.
  for (let round = 0; round < UNPACED_ROUNDS; round++) {
    await Promise.all(members.map((member) => member.heartbeat()));
  }
  const [startMs, startCpu] = [performance.now(), cpuSeconds(target.pids)];
  for (let round = 0; round < 2; round++) {
    await Promise.all(members.map((one, at) => sleep(delayMs(at)).then(() => one.heartbeat())));
  }
  const seconds = (performance.now() - startMs) / 1_000;
  return [figure('CPU', '% of a core', (100 * (cpuSeconds(target.pids) - startCpu)) / seconds)];
}

const figure = (name: string, unit: string, value: number): Figure => ({
  name,
  unit,
  value,
  isBetterWhen: 'less',
});

let groupCount = 0;

/** The topics remain, so that later rows need not create them again. */
async function withGroup<T>(
  target: Target,
  memberCount: number,
  partitions: number,
  body: (group: Group) => Promise<T>,
): Promise<T> {
  const topics = Array.from({ length: partitions / TOPIC_PARTITIONS }, (_, at) => `read-${at}`);
  const admin = new WireClient([target.port], TIMEOUT_MS);
  for (const name of topics) {
    const topic = {
      name,
      numPartitions: TOPIC_PARTITIONS,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    };
    const created = await admin.requestAny(CreateTopics, {
      topics: [topic],
      timeoutMs: TIMEOUT_MS,
    });
    const code = created.topics[0]?.errorCode;
    if (code && code !== Errors.TOPIC_ALREADY_EXISTS) throw new Error(errorName(code));
  }
  admin.close();
  const group: Group = { target, groupId: `group-${groupCount++}`, topics, members: [] };
  try {
    while (group.members.length < memberCount) await Member.connect(group);
    await Promise.all(group.members.map((member) => member.heartbeat()));
    await sleep(ASSIGNMENT_INTERVAL_MS);
    await settle(group);
    return await body(group);
  } finally {
    await Promise.all(group.members.map((member) => member.leave()));
  }
}

/** Ends when all members have the same epoch, and the partitions are evenly assigned. */
async function settle({ members, topics }: Group): Promise<void> {
  for (;;) {
    await Promise.all(members.map((member) => member.heartbeat()));
    const counts = members.map(({ owned }) => keysOf(owned).length);
    const isComplete = counts.reduce((sum, one) => sum + one) === topics.length * TOPIC_PARTITIONS;
    const isEven = Math.max(...counts) - Math.min(...counts) <= 1;
    if (isComplete && isEven && members.every(({ epoch }) => epoch === members[0]?.epoch)) return;
  }
}

/** Each member has its own connection. */
class Member {
  epoch = 0;
  owned: PartitionList = [];
  #mustConfirm = true;

  private constructor(
    private readonly group: Group,
    private readonly client: WireClient,
    private readonly memberId: string,
  ) {}

  static async connect(group: Group): Promise<Member> {
    const client = new WireClient([group.target.port], TIMEOUT_MS);
    await client.requestAny(FindCoordinator, { coordinatorKeys: [group.groupId] });
    const member = new Member(group, client, `member-${group.members.length}`);
    group.members.push(member);
    return member;
  }

  async heartbeat(): Promise<void> {
    const { groupId, topics } = this.group;
    const { errorCode, memberEpoch, assignment } = await this.client.requestAny(
      ConsumerGroupHeartbeat,
      {
        groupId,
        memberId: this.memberId,
        memberEpoch: this.epoch,
        rebalanceTimeoutMs: this.epoch === 0 ? TIMEOUT_MS : -1,
        subscribedTopicNames: this.epoch === 0 ? topics : null,
        topicPartitions: this.#mustConfirm ? this.owned : null,
      },
    );
    if (errorCode !== Errors.NONE) {
      if (this.epoch !== 0 || !isRetriable(errorCode)) throw new Error(errorName(errorCode));
      // The coordinator is still starting.
      await sleep(1_000);
      return this.heartbeat();
    }
    this.epoch = memberEpoch;
    this.owned = assignment?.topicPartitions ?? this.owned;
    this.#mustConfirm = assignment !== null;
  }

  async leave(): Promise<void> {
    const request = { groupId: this.group.groupId, memberId: this.memberId, memberEpoch: -1 };
    await this.client.requestAny(ConsumerGroupHeartbeat, request);
    this.client.close();
  }
}
