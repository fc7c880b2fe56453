/**
 * FindCoordinator 0–6: the broker that coordinates a group, a transactional id or a share partition
 * (KIP-932), or several of them from version 4 on (KIP-699). The first request creates the internal
 * topic.
 */
import type { Topic } from '../../../metadata/image/topics';
import { FindCoordinator } from '../../../protocol/apis/find-coordinator';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { ACL_ERRORS } from '../../acl-errors';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';
import { coordinatorTopic } from '../topics/auto-topic-creation';

/** By their numbers in the request. */
const KEY_TYPES = ['group', 'transactionalId', 'share'] as const;
const FIRST_WITH_SHARE_KEYS = 6;
/** The group id may contain colons, but not only white space. */
const SHARE_KEY = /^\s*\S.*:[\w-]{22}:-?\d{1,10}$/s;
const INVALID_SHARE_KEY = {
  errorCode: Errors.INVALID_REQUEST,
  errorMessage: 'The key must be groupId:topicId:partition.',
};

export const findCoordinator = serve({
  api: FindCoordinator,
  checks: {
    'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED',
    'DESCRIBE on the transactional id': 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'CLUSTER_ACTION on the cluster, for a share partition': 'CLUSTER_AUTHORIZATION_FAILED',
  },
  async handle(request, context, services) {
    const { apiVersion, session } = context;
    const reject = (errorCode: ErrorCode, message: string) =>
      FindCoordinator.errorResponse(request, errorCode, apiVersion, message);
    const type = KEY_TYPES[request.keyType];
    if (type === undefined || (type === 'share' && apiVersion < FIRST_WITH_SHARE_KEYS)) {
      return reject(Errors.INVALID_REQUEST, 'This version does not support the coordinator type.');
    }
    if (type === 'share' && !session.isAllowed('clusterAction', CLUSTER)) {
      return reject(ACL_ERRORS.cluster.errorCode, ACL_ERRORS.cluster.errorMessage);
    }
    const problemOf = (name: string) => {
      if (type === 'share') return SHARE_KEY.test(name) ? undefined : INVALID_SHARE_KEY;
      return session.isAllowed('describe', { type, name }) ? undefined : ACL_ERRORS[type];
    };
    const coordinator = coordinatorFor(type, services);
    const keys = apiVersion < 4 ? [request.key] : request.coordinatorKeys;
    const isMissing = services.image().topicByName(coordinator.topic.name) === undefined;
    // The console must not create the topic. Without it there are no groups or transactions.
    if (isMissing && session.isConsole) {
      const code = type === 'group' ? Errors.GROUP_ID_NOT_FOUND : Errors.TRANSACTIONAL_ID_NOT_FOUND;
      return reject(code, 'The group or transactional id does not exist.');
    }
    const isTooEarly = isMissing && !services.settings.isLenient('coordinator-at-once');
    const topic = keys.some((key) => problemOf(key) === undefined)
      ? await coordinatorTopic(coordinator.topic.name, services)
      : undefined;
    const find = (key: string): CoordinatorNode => {
      const problem = problemOf(key);
      if (problem !== undefined) return { ...NOT_AVAILABLE, ...problem };
      if (topic === undefined || isTooEarly) return NOT_AVAILABLE;
      return leaderOf(topic, coordinator.partitionFor(key), context, services);
    };
    if (apiVersion < 4) {
      const node = find(request.key);
      return { errorMessage: 'NONE', ...node };
    }
    const coordinators = await mapInTurns(keys, services.clock, (key) => {
      const node = find(key);
      return { key, errorMessage: '', ...node };
    });
    return { coordinators };
  },
});

function coordinatorFor(type: (typeof KEY_TYPES)[number], services: Services) {
  if (type === 'group') return services.groups;
  return type === 'share' ? services.share.coordinator : services.transactions.coordinator;
}

interface CoordinatorNode {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

const NOT_AVAILABLE: CoordinatorNode = {
  errorCode: Errors.COORDINATOR_NOT_AVAILABLE,
  errorMessage: 'The coordinator is not available.',
  nodeId: -1,
  host: '',
  port: -1,
};

function leaderOf(
  topic: Topic,
  partition: number | undefined,
  { session }: RequestContext,
  services: Services,
): CoordinatorNode {
  const leader = partition === undefined ? undefined : topic.partitions.get(partition)?.leader;
  const broker = leader === undefined ? undefined : services.image().broker(leader);
  if (broker === undefined || broker.isFenced) return NOT_AVAILABLE;
  const endpoint = session.endpointOf(broker);
  if (endpoint === undefined) return NOT_AVAILABLE;
  const { host, port } = endpoint;
  return { errorCode: Errors.NONE, nodeId: broker.id, host, port };
}
