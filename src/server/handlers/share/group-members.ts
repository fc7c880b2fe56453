/** ShareGroupHeartbeat 1 and ShareGroupDescribe 1: the members of share groups (KIP-932). */
import { describeError } from '../../../group/epochs/describe-error';
import type { DescribedShareGroup } from '../../../group/share/groups';
import type { AssignmentTiming, HeartbeatResult } from '../../../group/share/heartbeat';
import type { Clock } from '../../../platform/platform';
import type { ShareGroupDescribe } from '../../../protocol/apis/share-group-describe';
import { ShareGroupHeartbeat } from '../../../protocol/apis/share-group-heartbeat';
import { Errors } from '../../../protocol/errors';
import { groupNumber } from '../../../settings/group-values';
import type { Handler } from '../../handler';
import { callerOf } from '../groups/caller';
import { describeEach } from '../groups/describe-each';
import { checkMemberId } from './member-id';

/** How long a response waits for partitions to be initialized. A later heartbeat gets the rest. */
const MAX_WAIT_MS = 3_000;

export const heartbeat: Handler<typeof ShareGroupHeartbeat>['handle'] = async (
  request,
  context,
  services,
) => {
  const { groupId, memberId, subscribedTopicNames: names } = request;
  const { groups, settings, clock } = services;
  const rejection = (code: Parameters<typeof ShareGroupHeartbeat.errorResponse>[1]) =>
    ShareGroupHeartbeat.errorResponse(request, code, context.apiVersion);
  checkMemberId(memberId);
  if (names?.some((name) => !context.session.isAllowed('describe', { type: 'topic', name }))) {
    return rejection(Errors.TOPIC_AUTHORIZATION_FAILED);
  }
  const send = (timing: AssignmentTiming) =>
    groups.handle<HeartbeatResult>(
      groupId,
      (all, ticket, now) => all.share.heartbeat(request, callerOf(context), timing, ticket, now),
      (code) => ({ response: rejection(code) }),
    );
  const isUrgent = names !== null && settings.isLenient('share-assignment-at-once');
  const { response, lacksState } = await send(isUrgent ? 'with-state' : 'after-interval');
  if (!lacksState) return response;
  const initialized = services.share.groupStates.initialize(groupId);
  if (response !== undefined) return response;
  // The member's session must not end while it waits.
  const own = services.image().configOf({ type: 'group', name: groupId });
  const sessionMs = groupNumber(own, 'share.session.timeout.ms', settings);
  await atMost(Math.min(MAX_WAIT_MS, sessionMs / 2), initialized, clock);
  const repeated = await send('now');
  if (repeated.lacksState) void services.share.groupStates.initialize(groupId);
  return repeated.response;
};

/** Resolves when `work` does, or on timeout. */
function atMost(timeMs: number, work: Promise<void>, clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(timeMs, resolve);
    void work.then(() => {
      timer.cancel();
      resolve();
    });
  });
}

export const describeGroups: Handler<typeof ShareGroupDescribe>['handle'] = async (
  request,
  context,
  services,
) => ({
  groups: await describeEach<DescribedShareGroup>(request, context, services, {
    describe: (groupId) =>
      services.groups.request(groupId, (all, ticket, now) =>
        all.share.describe(groupId, ticket, now),
      ),
    describeError,
    topicsOf: ({ members }) =>
      members.flatMap(({ assignment }) => assignment.topicPartitions.map((one) => one.topicName)),
  }),
});
