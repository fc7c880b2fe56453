/** The requests of the share group `g`. */
import type {
  AssignmentTiming,
  HeartbeatResult,
  ShareHeartbeatRequest,
} from '../../../src/group/share/heartbeat';
import { beginInitialization, finishChange } from '../../../src/group/share/state-changes';
import type { ShareGroupUpdate } from '../../../src/group/share/update';
import { uuid } from '../../metadata/record-builders';
import { EpochCoordinator, type Overrides } from '../../support/epoch-coordinator';
import { testCaller } from '../../support/group-story';

export type Fields = Partial<ShareHeartbeatRequest>;

export const T = { topicId: uuid(0), topicName: 't', partitions: [0, 1] };
export const U = { topicId: uuid(1), topicName: 'u', partitions: [0, 1] };
export const JOIN = { memberEpoch: 0, subscribedTopicNames: ['t'] };
export const LEAVE = { memberEpoch: -1 };

/** By default, the member sends its current epoch and no changes. */
export function heartbeat(
  coordinator: EpochCoordinator,
  memberId: string,
  fields: Fields = {},
  timing: AssignmentTiming = 'after-interval',
) {
  const memberEpoch = coordinator.groups.share.find('g')?.assignmentOf(memberId).memberEpoch ?? 0;
  const unchanged = { rackId: null, subscribedTopicNames: null };
  const request = { groupId: 'g', memberId, memberEpoch, ...unchanged, ...fields };
  const { response, lacksState } = coordinator.request<HeartbeatResult>((groups, ticket, env) =>
    groups.share.heartbeat(request, testCaller(`client-${memberId}`, 1), timing, ticket, env),
  );
  return { ...response, lacksState };
}

export const changeState = <Result>(
  coordinator: EpochCoordinator,
  step: (update: ShareGroupUpdate) => Result,
  { groupId = 'g', mayCreate = false } = {},
): Result =>
  coordinator.request((groups, ticket, env) =>
    groups.share.changeState(groupId, step, mayCreate, ticket, env),
  );

export function initialize(coordinator: EpochCoordinator): void {
  const change = changeState(coordinator, beginInitialization);
  changeState(coordinator, (update) => finishChange(update, change, change.topics));
}

/** The member `A` has all partitions of the topics, and the epoch 2. */
export function startGroup(overrides: Overrides = {}, subscribedTopicNames = ['t']) {
  const coordinator = new EpochCoordinator(overrides);
  heartbeat(coordinator, 'A', { ...JOIN, subscribedTopicNames }, 'with-state');
  initialize(coordinator);
  heartbeat(coordinator, 'A', { ...JOIN, subscribedTopicNames }, 'now');
  return coordinator;
}
