/** What one input changes in a classic group: the new group, records, responses and timers. */
import { invariant } from '../../base/invariant';
import type { Settings } from '../../settings/settings';
import type { Ticket } from '../../state-machine/machine';
import type { GroupDecision, GroupEnv } from '../group';
import { GroupUpdate } from '../update';
import { CopyOnWriteMap } from './copy-on-write-map';
import type { ClassicGroup, ClassicMember, ClassicState } from './group';
import type { JoinResponse, SyncResponse } from './messages';
import { progressBetween } from './timeline';

/** Copies the map of members at most once, so that a change to all members stays linear. */
export class ClassicGroupUpdate extends GroupUpdate {
  readonly #before: ClassicGroup | undefined;
  readonly #initial: ClassicGroup;
  #group: ClassicGroup;
  /** This update's own copy of the members, once it has changed one. */
  #members: CopyOnWriteMap<string, ClassicMember> | undefined;
  /** A member was added or removed. */
  #hasOtherMembers = false;

  /** `before` is undefined if this update creates the group. */
  constructor(
    before: ClassicGroup | undefined,
    group: ClassicGroup,
    env: GroupEnv,
    settings: Settings,
  ) {
    super(group.groupId, env, settings);
    this.#before = before;
    this.#initial = group;
    this.#group = group;
  }

  /** The group with all changes so far. */
  get group(): ClassicGroup {
    return this.#group;
  }

  change(change: Partial<ClassicGroup>): void {
    this.#group = { ...this.#group, ...change };
  }

  transitionTo(state: ClassicState): void {
    this.change({ state, stateSinceMs: this.env.wallMs });
  }

  member(memberId: string): ClassicMember {
    const member = this.#group.members.get(memberId);
    invariant(member !== undefined, 'the member belongs to the group');
    return member;
  }

  putMember(member: ClassicMember): void {
    this.#hasOtherMembers ||= !this.#group.members.has(member.memberId);
    this.#ownMembers().set(member.memberId, member);
  }

  changeMembers(change: (member: ClassicMember) => ClassicMember): void {
    const members = this.#ownMembers();
    for (const [id, member] of members) members.set(id, change(member));
  }

  /** If the member was the leader, the member that joined first becomes it. */
  removeMember(memberId: string): void {
    const members = this.#ownMembers();
    members.delete(memberId);
    this.#hasOtherMembers = true;
    if (this.#group.leaderId === memberId) {
      this.change({ leaderId: members.keys().next().value ?? null });
    }
  }

  addPending(memberId: string, connectionId: number): void {
    this.change({
      pendingMembers: new Map(this.#group.pendingMembers).set(memberId, connectionId),
    });
  }

  removePending(memberId: string): void {
    if (!this.#group.pendingMembers.has(memberId)) return;
    const pendingMembers = new Map(this.#group.pendingMembers);
    pendingMembers.delete(memberId);
    this.change({ pendingMembers });
  }

  respondToJoin(ticket: Ticket, response: JoinResponse): void {
    this.respond(ticket, response);
  }

  respondToSync(ticket: Ticket, response: SyncResponse): void {
    this.respond(ticket, response);
  }

  override decision(readsAt: number): GroupDecision {
    const { groupId, group } = this;
    if (group === this.#before) return super.decision(readsAt);
    this.addToTimeline(progressBetween(this.#initial, group, this.#hasOtherMembers));
    const decision = super.decision(readsAt);
    return { ...decision, soft: [...decision.soft, { kind: 'group', groupId, group }] };
  }

  #ownMembers(): CopyOnWriteMap<string, ClassicMember> {
    if (this.#members === undefined) {
      this.#members = new CopyOnWriteMap(this.#group.members);
      this.change({ members: this.#members });
    }
    return this.#members;
  }
}
