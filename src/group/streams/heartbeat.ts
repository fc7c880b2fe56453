/** StreamsGroupHeartbeat: a member joins, gets tasks and leaves. */
import type { ResponseDraft } from '../../protocol/api';
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import {
  checkEpoch,
  identify,
  JOIN_EPOCH,
  LEAVE_STATIC_MEMBER_EPOCH,
  restartSession,
} from '../epochs/sessions';
import { updateEpoch, updateTargets } from '../epochs/target-assignment';
import type { Caller } from '../group';
import { endpointsOf } from './description';
import { areSameTasks, hasTask, type Member, type Tasks } from './member';
import { admit, leaveTemporarily, removeMember, updateMember } from './membership';
import { dropTasksOfOtherThreads, reconcile } from './reconciliation';
import { topologyRecord } from './record';
import { type StreamsHeartbeatRequest, UNCHANGED_TIMEOUT } from './request';
import { type Status, StatusCode, statusOf } from './status';
import { listsOf, taskOf, tasksOf } from './tasks';
import { NO_TOPOLOGY, topologyFrom } from './topology';
import type { StreamsGroupUpdate } from './update';

export type StreamsHeartbeatResponse = ResponseDraft<typeof StreamsGroupHeartbeat>;

const KAFKA_HEARTBEAT_INTERVAL_MS = 5_000;
/** The limit for all members together. Each rebalance copies them to the worker thread. */
const MAX_GROUP_OFFSETS = 50_000;

/** The request has passed `checkHeartbeat`. Throws an ApiError if the group rejects the member. */
export function heartbeat(
  update: StreamsGroupUpdate,
  request: StreamsHeartbeatRequest,
  caller: Caller,
): StreamsHeartbeatResponse {
  const { memberId } = request;
  recordShutdownRequest(update, request);
  if (request.memberEpoch < JOIN_EPOCH) return leave(update, request);
  const isJoin = request.memberEpoch === JOIN_EPOCH;
  const owned = ownedTasksOf(request);
  const known = senderOf(update, request, owned);
  const before = update.group.assignmentOf(memberId);
  const member = withChanges(known, request, caller);
  updateMember(update, known, member);
  if (isJoin && member.processId !== known.processId) dropTasksOfOtherThreads(update, member);
  acceptTopology(update, request);
  checkOwnedTasks(update, request);
  storeOffsets(update, request);
  restartSession(update, memberId);

  updateEpoch(update);
  if (!update.soft.isDelayed) updateTargets(update);
  reconcile(update, member, owned);

  const { memberEpoch, assigned } = update.group.assignmentOf(memberId);
  const hasChanged = !areSameTasks(before.assigned, assigned);
  if (hasChanged && member.userEndpoint !== null) update.raiseEndpointEpoch();
  const isNews = isJoin || hasChanged || request.memberEpoch !== before.memberEpoch;
  const needsTasks = mustSendTasks(update, memberId, owned, isNews);
  const status = statusesOf(update, member, caller.apiVersion);
  return {
    errorCode: Errors.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: intervalOf(update, status),
    acceptableRecoveryLagLegacy: 0,
    taskOffsetIntervalMs: update.number('streams.task.offset.interval.ms'),
    acceptableRecoveryLag: Math.min(update.number('streams.acceptable.recovery.lag'), 2 ** 53 - 1),
    status,
    ...(needsTasks ? listsOf(assigned.active.keys(), assigned.standby) : {}),
    endpointInformationEpoch: update.soft.endpointEpoch,
    partitionsByUserEndpoint: newEndpoints(update, request),
  };
}

/** From now on, all members are told to shut down, if the request asks for that. */
export function recordShutdownRequest(
  update: StreamsGroupUpdate,
  { memberId, shutdownApplication }: StreamsHeartbeatRequest,
): void {
  if (!shutdownApplication || update.soft.shutdownRequester !== undefined) return;
  update.changeSoft({ shutdownRequester: memberId });
  update.log('info', 'member asks the application to shut down', { memberId });
}

/** Null if the client does not list them. It does not know their epochs. */
function ownedTasksOf({ activeTasks, standbyTasks }: StreamsHeartbeatRequest): Tasks | null {
  if (activeTasks === null || standbyTasks === null) return null;
  const active = new Map(tasksOf(activeTasks).map((task) => [task, JOIN_EPOCH]));
  return { active, standby: new Set(tasksOf(standbyTasks)) };
}

/**
 * After a lost response, the client lists its tasks once. If they differ from its assignment, the
 * assignment is resent, or it might never start them. That can wait while a new assignment is due.
 */
function mustSendTasks(
  update: StreamsGroupUpdate,
  memberId: string,
  owned: Tasks | null,
  isNews: boolean,
): boolean {
  const { group, settings } = update;
  if (!settings.isLenient('tasks-again')) return isNews;
  const report = update.reportOf(memberId);
  const { assigned } = group.assignmentOf(memberId);
  const differs = owned === null ? report.isOutOfDate : !areSameTasks(owned, assigned);
  const mustSend = isNews || (differs && group.epoch === group.assignmentEpoch);
  const isOutOfDate = differs && !mustSend;
  if (isOutOfDate !== report.isOutOfDate) update.setReport(memberId, { ...report, isOutOfDate });
  return mustSend;
}

function senderOf(
  update: StreamsGroupUpdate,
  { memberId, instanceId, memberEpoch, warmupTasks }: StreamsHeartbeatRequest,
  owned: Tasks | null,
): Member {
  if (memberEpoch === JOIN_EPOCH) return admit(update, memberId, instanceId);
  const member = identify(update.group, memberId, instanceId);
  const current = update.group.assignmentOf(memberId);
  const ownsOnlyAssigned = (): boolean =>
    owned !== null &&
    [...owned.active.keys()].every((task) => current.assigned.active.has(task)) &&
    [...owned.standby].every((task) => current.assigned.standby.has(task)) &&
    tasksOf(warmupTasks ?? []).length === 0;
  checkEpoch(current, memberEpoch, ownsOnlyAssigned, 'streams');
  return member;
}

/** Clients omit the fields that have not changed. Only a join can remove the endpoint. */
function withChanges(member: Member, request: StreamsHeartbeatRequest, caller: Caller): Member {
  const { rebalanceTimeoutMs: timeoutMs, memberEpoch, userEndpoint } = request;
  return {
    memberId: member.memberId,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    rebalanceTimeoutMs: timeoutMs === UNCHANGED_TIMEOUT ? member.rebalanceTimeoutMs : timeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    userEndpoint: memberEpoch === JOIN_EPOCH ? userEndpoint : (userEndpoint ?? member.userEndpoint),
    clientTags: request.clientTags ?? member.clientTags,
  };
}

/** Stores the topology of the first member. Later ones must have the same, or an older one. */
function acceptTopology(update: StreamsGroupUpdate, { topology }: StreamsHeartbeatRequest): void {
  const stored = update.group.topology;
  if (topology !== null && stored === NO_TOPOLOGY) {
    update.write(topologyRecord(update.groupId, topology));
  } else if (
    topology &&
    topology.epoch >= stored.epoch &&
    topologyFrom(topology).hash() !== stored.hash()
  ) {
    throw new ApiError(
      Errors.INVALID_REQUEST,
      'Topology updates are not supported yet. Use another application.id, or stop all instances ' +
        'and delete the group. That also deletes its committed offsets.',
    );
  }
  const { problem } = update.layout;
  if (problem instanceof ApiError) throw problem;
}

/** An assigned task stays valid, even if its topic was recreated with fewer partitions. */
function checkOwnedTasks(update: StreamsGroupUpdate, request: StreamsHeartbeatRequest): void {
  const { problem, taskCounts } = update.layout;
  if (problem !== undefined) return;
  const { assigned, revoking } = update.group.assignmentOf(request.memberId);
  const lists = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  for (const { subtopologyId: id, partitions } of lists.flatMap((list) => list ?? [])) {
    const count = taskCounts.get(id);
    if (count === undefined) {
      const message = `The member reports tasks of the unknown subtopology ${id}.`;
      throw new ApiError(Errors.INVALID_REQUEST, message);
    }
    for (const partition of partitions) {
      if (partition >= 0 && partition < count) continue;
      if ([assigned, revoking].some((tasks) => hasTask(tasks, taskOf(id, partition)))) continue;
      throw new ApiError(
        Errors.INVALID_REQUEST,
        `Subtopology ${id} has the tasks 0 to ${count - 1}, but the member reports ${partition}.`,
      );
    }
  }
}

/**
 * A state directory can have tasks of an earlier topology. They are of no use. Offsets only help
 * the assignor, so a report that exceeds the group's limit counts as empty.
 */
function storeOffsets(update: StreamsGroupUpdate, request: StreamsHeartbeatRequest): void {
  const { memberId } = request;
  const { subtopologies } = update.group.topology;
  for (const field of ['taskOffsets', 'taskEndOffsets'] as const) {
    const known = request[field]?.filter((one) => subtopologies.has(one.subtopologyId));
    if (known === undefined) continue;
    let count = known.length;
    for (const [id, report] of update.soft.reports)
      if (id !== memberId) count += report[field].size;
    const kept = count > MAX_GROUP_OFFSETS ? [] : known;
    const offsets = new Map(kept.map((one) => [taskOf(one.subtopologyId, one.partition), one]));
    update.setReport(memberId, { ...update.reportOf(memberId), [field]: offsets });
  }
}

/** In Kafka's order. The list is never null, because the client would keep the previous one. */
function statusesOf(update: StreamsGroupUpdate, member: Member, apiVersion: number): Status[] {
  const { group, soft, layout } = update;
  const statuses: Status[] = [];
  const add = (...status: Parameters<typeof statusOf>) => statuses.push(statusOf(...status));
  if (member.topologyEpoch < group.topology.epoch) {
    add(
      'staleTopology',
      `This member runs an outdated topology (epoch ${member.topologyEpoch}). ` +
        `Deploy the version of the application that has epoch ${group.topology.epoch}.`,
    );
  }
  if (group.assignmentEpoch < group.epoch && soft.job === undefined) {
    const setting = soft.isDelayed ? 'initial rebalance delay' : 'assignment interval';
    // Kafka's AuthorizerIntegrationTest compares this text.
    add('assignmentDelayed', `Assignment delayed due to the configured ${setting}.`);
  }
  if (layout.problem && !(layout.problem instanceof ApiError)) statuses.push(layout.problem);
  if (soft.shutdownRequester !== undefined) {
    add(
      'shutdownApplication',
      `Member ${soft.shutdownRequester} has asked all instances to stop. Its log has the cause.`,
    );
  }
  const missing = update.requiredTags.filter(
    (tag) => !member.clientTags.some(({ key }) => key === tag),
  );
  if (missing.length > 0 && apiVersion >= 1) {
    const names = missing.map((tag) => `client.tag.${tag}`).join(', ');
    add('missingClientTags', `Set ${names} in the application: the group requires these tags.`);
  }
  return statuses;
}

/**
 * The Java client fails if a source topic is missing for two heartbeat intervals. A broker with a
 * short interval must not fail an application whose topics would come in time on Kafka.
 */
function intervalOf({ config, own, settings }: StreamsGroupUpdate, statuses: Status[]): number {
  const { heartbeatIntervalMs, sessionTimeoutMs } = config;
  const isPatient =
    statuses.some(({ statusCode }) => statusCode === StatusCode.missingSourceTopics) &&
    !own.has('streams.heartbeat.interval.ms') &&
    settings.isLenient('late-source-topics');
  const longestMs = Math.min(KAFKA_HEARTBEAT_INTERVAL_MS, Math.floor(sessionTimeoutMs / 3));
  return isPatient ? Math.max(heartbeatIntervalMs, longestMs) : heartbeatIntervalMs;
}

/**
 * Null if the client's list of endpoints is up to date. A client that joins can have an old list
 * whose epoch equals the current one by chance.
 */
function newEndpoints({ group, soft, env }: StreamsGroupUpdate, request: StreamsHeartbeatRequest) {
  const isKnown = request.endpointInformationEpoch === soft.endpointEpoch;
  if (isKnown && request.memberEpoch !== JOIN_EPOCH) return null;
  const endpoints = endpointsOf(group, env.image);
  return isKnown && endpoints.length === 0 ? null : endpoints;
}

function leave(
  update: StreamsGroupUpdate,
  { memberId, instanceId, memberEpoch }: StreamsHeartbeatRequest,
): StreamsHeartbeatResponse {
  const member = identify(update.group, memberId, instanceId);
  if (memberEpoch === LEAVE_STATIC_MEMBER_EPOCH) leaveTemporarily(update, member);
  else removeMember(update, member, { kind: 'member_left', reason: 'member left' });
  return {
    errorCode: Errors.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: 0,
    acceptableRecoveryLagLegacy: 0,
    taskOffsetIntervalMs: 0,
    status: [],
    endpointInformationEpoch: 0,
  };
}
