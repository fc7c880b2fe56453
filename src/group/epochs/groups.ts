/** The behaviour that all epoch-based group types share. */
import { invariant } from '../../base/invariant';
import { ApiError, type ErrorCode } from '../../protocol/errors';
import type { Settings } from '../../settings/settings';
import type { Effect, SendResult, Ticket } from '../../state-machine/machine';
import type { GroupDecision, GroupEnv } from '../group';
import type { GroupState, LiveGroups } from '../state';
import { combine } from '../update';
import type { EpochGroup, EpochRecord } from './group';
import { completeJob, updateEpoch } from './target-assignment';
import type { EpochGroupUpdate } from './update';

/** Implements part of `GroupTypeHandler`. Subclasses add heartbeats, timers and offset rules. */
export abstract class EpochGroups<Update extends EpochGroupUpdate> {
  constructor(
    protected readonly state: GroupState,
    protected readonly live: LiveGroups,
    protected readonly settings: Settings,
  ) {}

  protected abstract readonly type: EpochGroup['type'];
  /** The records that remove a group without members. */
  protected abstract readonly tombstones: (groupId: string) => readonly EpochRecord[];
  /** Starts with an empty group if there is none of this type yet. */
  protected abstract update(groupId: string, env: GroupEnv): Update;
  protected abstract startTimers(update: Update): void;

  /** Undefined if there is no group of this type with the id. */
  find(groupId: string): Update['group'] | undefined {
    const group = this.state.epochGroup(groupId);
    return group?.type === this.type ? group : undefined;
  }

  /** Only heartbeats extend a session. */
  onCommit(): readonly Effect[] {
    return [];
  }

  isUnused(groupId: string): boolean {
    return this.find(groupId)?.members.size === 0;
  }

  remove(groupId: string, event: string, fields: Readonly<Record<string, unknown>>): GroupDecision {
    invariant(this.find(groupId)?.members.size === 0, 'only a group without members is removed');
    return {
      records: this.tombstones(groupId),
      soft: [{ kind: 'group', groupId, group: undefined }],
      effects: [{ kind: 'log', level: 'info', event, fields: { group: groupId, ...fields } }],
    };
  }

  /** All timeouts start again: members may be late only because there was no coordinator. */
  onLoaded(env: GroupEnv): GroupDecision {
    const decisions: GroupDecision[] = [];
    for (const groupId of this.state.groupIds()) {
      if (this.find(groupId) === undefined) continue;
      const update = this.update(groupId, env);
      this.startTimers(update);
      decisions.push(update.decision(-1));
    }
    return combine(decisions);
  }

  /** The worker thread has computed a target assignment, or has failed. */
  onAssigned(groupId: string, jobId: string, result: SendResult, env: GroupEnv): GroupDecision {
    const update = this.update(groupId, env);
    completeJob(update, jobId, result);
    return this.finish(update);
  }

  /** If `handle` throws an ApiError, its changes are dropped, and `reject` gives the response. */
  protected request<Response>(
    groupId: string,
    ticket: Ticket,
    env: GroupEnv,
    handle: (update: Update) => Response,
    reject: (code: ErrorCode, message: string, update: Update) => Response,
  ): GroupDecision {
    const update = this.update(groupId, env);
    try {
      update.respond(ticket, handle(update));
      return this.finish(update);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const rejection = this.update(groupId, env);
      rejection.log('debug', 'request of member rejected', { reason: error.message });
      rejection.respond(ticket, reject(error.code, error.message, rejection));
      return this.finish(rejection);
    }
  }

  /** Ends each request or event. Raises the group epoch if the update has a cause for that. */
  protected finish(update: Update): GroupDecision {
    if (update.cause !== undefined) updateEpoch(update);
    if (update.hasRecords) update.reportProgress();
    return update.decision(this.state.metadataOffsetOf(update.groupId));
  }

  protected notFoundMessage(groupId: string): string {
    const problem = this.state.has(groupId) ? `is not a ${this.type} group` : 'not found';
    return `Group ${groupId} ${problem}.`;
  }
}
