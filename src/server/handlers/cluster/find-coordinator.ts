/**
 * FindCoordinator 0–6: the broker that coordinates a group or a transactional id, or several of
 * them from version 4 on (KIP-699). The first request creates the internal topic. Not supported:
 * share groups.
 */
import type { Topic } from '../../../metadata/image/topics';
import { FindCoordinator } from '../../../protocol/apis/find-coordinator';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import { ACL_ERRORS } from '../../acl-errors';
import type { RequestContext } from '../../context';
import type { GroupCoordinator, TransactionCoordinator } from '../../coordinators';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';
import { coordinatorTopic } from '../topics/auto-topic-creation';

const GROUP = 0;
const TRANSACTION = 1;

export const findCoordinator = serve({
  api: FindCoordinator,
  checks: {
    'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED',
    'DESCRIBE on the transactional id': 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  },
  async handle(request, context, services) {
    const { apiVersion } = context;
    const coordinator = coordinatorFor(request.keyType, services);
    if (coordinator === undefined) {
      const message = 'Only groups and transactional ids have coordinators.';
      return FindCoordinator.errorResponse(request, Errors.INVALID_REQUEST, apiVersion, message);
    }
    const type = request.keyType === GROUP ? 'group' : 'transactionalId';
    const isAllowed = (name: string) => context.session.isAllowed('describe', { type, name });
    const keys = apiVersion < 4 ? [request.key] : request.coordinatorKeys;
    const isMissing = services.image().topicByName(coordinator.topic.name) === undefined;
    // Looking must not create the topic. Without it, there is no group or transaction to look at.
    if (isMissing && context.session.isConsole) {
      const code = type === 'group' ? Errors.GROUP_ID_NOT_FOUND : Errors.TRANSACTIONAL_ID_NOT_FOUND;
      return FindCoordinator.errorResponse(request, code, apiVersion, 'It does not exist.');
    }
    const isTooEarly = isMissing && !services.settings.forgives('coordinator-at-once');
    const topic = keys.some(isAllowed)
      ? await coordinatorTopic(coordinator.topic.name, services)
      : undefined;
    const find = (key: string): CoordinatorNode => {
      if (!isAllowed(key)) return { ...NOT_AVAILABLE, ...ACL_ERRORS[type] };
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

function coordinatorFor(
  keyType: number,
  { groups, transactions }: Services,
): GroupCoordinator | TransactionCoordinator | undefined {
  if (keyType === GROUP) return groups;
  return keyType === TRANSACTION ? transactions.coordinator : undefined;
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
