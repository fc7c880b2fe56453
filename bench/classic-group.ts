/** Groups of the classic protocol. Their members stay for ten minutes without a heartbeat. */
import { FindCoordinator } from '../src/protocol/apis/find-coordinator';
import { Heartbeat } from '../src/protocol/apis/heartbeat';
import { JoinGroup } from '../src/protocol/apis/join-group';
import { SyncGroup } from '../src/protocol/apis/sync-group';
import { Errors, errorName } from '../src/protocol/errors';
import { WireClient } from './wire-client';

const SESSION_TIMEOUT_MS = 600_000;
/** About the size of a subscription to ten topics, and of an assignment of ten partitions. */
const PAYLOAD = Buffer.alloc(100);

export interface Member {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
}

/** Each member has its own connection. */
export class ClassicGroup {
  members: Member[] = [];
  readonly #clients: { readonly client: WireClient; readonly memberId: string }[] = [];

  constructor(
    private readonly port: number,
    private readonly groupId: string,
  ) {}

  /** Resolves when the group is stable. */
  async fill(size: number): Promise<void> {
    while (this.#clients.length < size) {
      await this.addMember();
      // Only a later rebalance waits for all members that have an id, so the first member starts
      // alone.
      if (this.#clients.length === 1 || this.#clients.length === size) await this.rebalance();
    }
  }

  /** The member gets its id, and joins in the next `rebalance`. */
  async addMember(): Promise<void> {
    const client = new WireClient([this.port], 60_000);
    this.#clients.push({ client, memberId: await newMemberId(client, this.groupId) });
  }

  /** New members join at once. The others send heartbeats until they learn of that. */
  async rebalance(): Promise<void> {
    const joining = this.#clients.map(async ({ client, memberId }, at) => {
      const known = this.members[at];
      if (known !== undefined) await untilRebalancing(client, known);
      return rejoin(client, this.groupId, memberId);
    });
    this.members = await Promise.all(joining);
  }

  close(): void {
    for (const { client } of this.#clients) client.close();
  }
}

/** Creates a stable group, and closes its connections. */
export async function classicGroup(port: number, groupId: string, size: number): Promise<Member[]> {
  const group = new ClassicGroup(port, groupId);
  await group.fill(size).finally(() => group.close());
  return group.members;
}

async function untilRebalancing(client: WireClient, member: Member): Promise<void> {
  for (;;) {
    const { errorCode } = await client.requestAny(Heartbeat, member);
    if (errorCode === Errors.REBALANCE_IN_PROGRESS) return;
    if (errorCode !== Errors.NONE) throw new Error(`Heartbeat failed: ${errorName(errorCode)}`);
  }
}

const joinGroup = (client: WireClient, groupId: string, memberId: string) =>
  client.requestAny(JoinGroup, {
    groupId,
    memberId,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
    protocolType: 'bench',
    protocols: [{ name: 'none', metadata: PAYLOAD }],
  });

/** Waits until the coordinator is ready. */
async function newMemberId(client: WireClient, groupId: string): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const { errorCode, memberId } = await joinGroup(client, groupId, '');
    if (errorCode === Errors.MEMBER_ID_REQUIRED) return memberId;
    if (attempt === 600) throw new Error(`JoinGroup failed: ${errorName(errorCode)}`);
    await client.requestAny(FindCoordinator, { coordinatorKeys: [groupId] });
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

async function rejoin(client: WireClient, groupId: string, memberId: string): Promise<Member> {
  const { generationId, protocolType, protocolName, members } = await joinGroup(
    client,
    groupId,
    memberId,
  );
  const member = { groupId, memberId, generationId };
  const assignments = members.map((one) => ({
    memberId: one.memberId,
    assignment: PAYLOAD,
  }));
  const { errorCode } = await client.requestAny(SyncGroup, {
    ...member,
    protocolType,
    protocolName,
    assignments,
  });
  if (errorCode !== Errors.NONE) throw new Error(`SyncGroup failed: ${errorName(errorCode)}`);
  return member;
}
