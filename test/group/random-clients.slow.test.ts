/** Checks that groups stay consistent when random clients do random things. */
import fc from 'fast-check';
import type { ClassicGroup } from '../../src/group/classic/group';
import type { JoinResponse, SyncResponse } from '../../src/group/classic/messages';
import { GroupState } from '../../src/group/state';
import { Errors } from '../../src/protocol/errors';
import { GroupStory, stepsOf, subscription, testCaller } from '../support/group-story';
import { settled } from '../support/manual-context';
import { sampleRuns } from '../support/variants';

const CLIENTS = ['A', 'B', 'C', 'D'] as const;
type Name = (typeof CLIENTS)[number];

type Action =
  | { readonly kind: 'join'; readonly who: Name; readonly topics: readonly string[] }
  | { readonly kind: 'sync' | 'beat' | 'leave' | 'commit' | 'forget'; readonly who: Name }
  | { readonly kind: 'time'; readonly ms: number }
  | { readonly kind: 'restart' | 'reject' | 'accept' | 'delete' };

const who = fc.constantFrom(...CLIENTS);
const action: fc.Arbitrary<Action> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('join' as const),
      who,
      topics: fc.constantFrom(['t'], ['t'], ['t', 'u']),
    }),
  },
  {
    weight: 12,
    arbitrary: fc.record({
      kind: fc.constantFrom('sync', 'sync', 'beat', 'leave', 'commit', 'forget'),
      who,
    }) as fc.Arbitrary<Action>,
  },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('time' as const), ms: fc.nat({ max: 8_000 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constantFrom('restart', 'reject', 'accept', 'accept', 'delete'),
    }) as fc.Arbitrary<Action>,
  },
);

interface Client {
  memberId: string;
  generation: number;
  /** The members of the generation, if this client is its leader. */
  members: readonly string[];
  isAsking: boolean;
}

/** A and C are static members. */
const instanceOf = (name: Name): string | null => (name === 'A' || name === 'C' ? name : null);

class Crowd {
  readonly story = new GroupStory();
  readonly clients = new Map<Name, Client>();
  /** The leader of each generation, for each term of a coordinator. */
  readonly leaders = new Map<string, string>();
  /** The member that got each partition, for each generation and term. */
  readonly owners = new Map<string, string>();
  readonly problems: unknown[] = [];
  term = 0;
  generation = 0;

  constructor() {
    for (const name of CLIENTS) this.clients.set(name, newClient());
  }

  async act(one: Action): Promise<void> {
    const { story } = this;
    switch (one.kind) {
      case 'join':
        this.join(one.who, one.topics);
        break;
      case 'sync':
        this.sync(one.who);
        break;
      case 'beat':
        this.ask(one.who, (groups, ticket, now) =>
          groups.classicProtocolOf('g').heartbeat({ ...this.identity(one.who) }, ticket, now),
        );
        break;
      case 'leave': {
        const { memberId, groupInstanceId } = this.identity(one.who);
        const members = [{ memberId, groupInstanceId, reason: null }];
        this.ask(one.who, (groups, ticket, now) =>
          groups.classicProtocolOf('g').leave('g', members, ticket, now),
        );
        break;
      }
      case 'commit':
        this.commit(one.who);
        break;
      case 'forget':
        this.clients.set(one.who, newClient());
        break;
      case 'time':
        await story.clock.advance(one.ms);
        break;
      case 'restart':
        story.runner.close();
        await settled();
        this.term++;
        this.generation = 0;
        story.begin();
        break;
      case 'reject':
        story.log.rejection = 'not-enough-replicas';
        break;
      case 'accept':
        story.log.rejection = undefined;
        break;
      case 'delete':
        void story.runner.request((ticket) => story.machine.decider.delete('g', ticket));
        break;
    }
    await settled();
    this.check();
  }

  join(name: Name, topics: readonly string[]): void {
    const client = this.client(name);
    const request = {
      groupId: 'g',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: name === 'D' ? 0 : 5_000,
      memberId: client.memberId,
      groupInstanceId: instanceOf(name),
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: subscription(topics) }],
      reason: null,
    };
    const caller = testCaller(name, name === 'B' ? 3 : 9);
    this.ask<JoinResponse>(
      name,
      (groups, ticket, now) => groups.classicProtocolOf('g').join(request, caller, ticket, now),
      (response) => {
        if (response.errorCode === Errors.MEMBER_ID_REQUIRED) client.memberId = response.memberId;
        if (response.errorCode !== Errors.NONE) return;
        client.memberId = response.memberId;
        client.generation = response.generationId ?? -1;
        client.members = (response.members ?? []).map((member) => member.memberId);
        this.noteLeader(name, response);
      },
    );
  }

  sync(name: Name): void {
    const client = this.client(name);
    const request = {
      ...this.identity(name),
      protocolType: null,
      protocolName: null,
      assignments: client.members.map((memberId, index) => ({
        memberId,
        assignment: Buffer.from(`p${index}`),
      })),
    };
    const term = this.term;
    this.ask<SyncResponse>(
      name,
      (groups, ticket, now) => groups.classicProtocolOf('g').sync(request, ticket, now),
      (response) => {
        if (response.errorCode !== Errors.NONE || response.assignment.length === 0) return;
        const key = `${term}/${request.generationId}/${response.assignment}`;
        // A static member that restarts gets the partitions that it had before.
        const owner = instanceOf(name) ?? request.memberId;
        expect(this.owners.get(key) ?? owner).toBe(owner);
        this.owners.set(key, owner);
      },
    );
  }

  commit(name: Name): void {
    const { memberId, groupInstanceId, generationId } = this.identity(name);
    const partition = {
      partitionIndex: 0,
      committedOffset: 1n,
      committedLeaderEpoch: -1,
      commitTimestamp: -1n,
      committedMetadata: null,
    };
    const request = {
      groupId: 'g',
      memberId,
      groupInstanceId,
      generationIdOrMemberEpoch: generationId,
      retentionTimeMs: -1n,
      topics: [{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAA', partitions: [partition] }],
    };
    const caller = testCaller(name, 9);
    this.ask(name, (groups, ticket, now) => groups.commitOffsets(request, caller, ticket, now));
  }

  ask<Response>(
    name: Name,
    decide: Parameters<GroupStory['request']>[0],
    seen: (response: Response) => void = () => {},
  ): void {
    const client = this.client(name);
    client.isAsking = true;
    void this.story.request<Response>(decide).then((result) => {
      client.isAsking = false;
      if (result.kind !== 'response') return;
      try {
        seen(result.response);
      } catch (problem) {
        this.problems.push(problem);
      }
    });
  }

  identity(name: Name) {
    const { memberId, generation } = this.client(name);
    return { groupId: 'g', memberId, generationId: generation, groupInstanceId: instanceOf(name) };
  }

  client(name: Name): Client {
    return this.clients.get(name) as Client;
  }

  noteLeader(name: Name, response: JoinResponse): void {
    const key = `${this.term}/${response.generationId}`;
    const isLeader = (response.members?.length ?? 0) > 0;
    if (!isLeader) return;
    const known = this.leaders.get(key);
    // A leader can learn it twice: if a response was lost, or if it is static and has restarted.
    const leader = instanceOf(name) ?? response.memberId;
    expect(known ?? leader).toBe(leader);
    this.leaders.set(key, leader);
  }

  check(): void {
    const { story } = this;
    expect([...story.context.failures, ...this.problems]).toEqual([]);
    const group = story.machine.soft.find('g') as ClassicGroup | undefined;
    const generation = group?.generationId ?? 0;
    // A group that was deleted starts again at 0.
    if (group !== undefined && generation !== 0) {
      expect(generation).toBeGreaterThanOrEqual(this.generation);
    }
    this.generation = generation;
    if (group === undefined) this.term++;
    const members = [...(group?.members.values() ?? [])];
    if (group !== undefined && group.state !== 'Empty' && members.length > 0) {
      expect(group.leaderId).not.toBeNull();
      expect(members.some((member) => member.memberId === group.leaderId)).toBe(true);
    }
    if (group?.state === 'Empty') expect(members).toEqual([]);
    const names = members.flatMap((member) => member.groupInstanceId ?? []);
    expect(new Set(names).size).toBe(names.length);
    expect(replayed(story)).toEqual(stored(story.machine.state));
  }
}

const newClient = (): Client => ({ memberId: '', generation: -1, members: [], isAsking: false });

function replayed(story: GroupStory): unknown {
  const state = new GroupState();
  for (const step of stepsOf(story.log)) {
    if (step.kind !== 'records') continue;
    for (const { record } of step.records) state.replay(record, { offset: step.baseOffset });
  }
  return stored(state);
}

function stored(state: GroupState): unknown {
  return [...state.groupIds()]
    .sort()
    .map((id) => [id, state.group(id), state.offsets.ofGroup(id), state.lastOffsetOf(id)]);
}

test('with random clients, each generation has one leader and each partition one owner, and the log contains the state', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(action, { minLength: 5, maxLength: 60 }), async (actions) => {
      const crowd = new Crowd();
      for (const one of actions) await crowd.act(one);
      // When all clients have stopped, the group becomes empty and no request still waits.
      crowd.story.log.rejection = undefined;
      await crowd.story.clock.advance(900_000);
      crowd.check();
      for (const client of crowd.clients.values()) expect(client.isAsking).toBe(false);
      const group = crowd.story.machine.soft.find('g');
      expect(group?.state ?? 'Empty').toBe('Empty');
      expect(crowd.story.runner.waitingCount).toBe(0);
    }),
    { numRuns: sampleRuns(150) },
  );
});
