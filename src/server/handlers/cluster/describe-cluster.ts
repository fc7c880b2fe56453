/**
 * DescribeCluster 0–2 (KIP-700, KIP-919): the brokers, or the controllers if it is sent to a
 * controller's listener.
 */
import { supports } from '../../../metadata/features';
import type { Broker, Controller } from '../../../metadata/image/brokers';
import type { ResponseDraft } from '../../../protocol/api';
import { DescribeCluster } from '../../../protocol/apis/describe-cluster';
import { ApiError, type ErrorName, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { clusterOperations } from './cluster-operations';
import { controllerFor } from './partition-metadata';

type Response = ResponseDraft<typeof DescribeCluster>;
type Node = Response['brokers'][number];

const ENDPOINT_TYPES = { broker: 1, controller: 2 } as const;

export const describeCluster = serve({
  api: DescribeCluster,
  checks: {
    'DESCRIBE on the cluster, for the operations that the client may use on it':
      'the response contains no operations',
    'ALTER on the cluster, on the listener of a controller': 'CLUSTER_AUTHORIZATION_FAILED',
  },
  handle(request, context, services) {
    const { session } = context;
    const { listenerType } = session;
    if (request.inspection && listenerType === 'broker') {
      return handleInspection(request.inspection, context, services);
    }
    const { metadataVersion } = services.image();
    if (listenerType === 'controller' && !supports.controllerRegistration(metadataVersion)) {
      const message = 'Controllers serve admin clients only from metadata.version 3.7 on.';
      throw new ApiError(Errors.UNSUPPORTED_VERSION, message);
    }
    if (listenerType === 'controller' && !session.isAllowed('alter', CLUSTER)) {
      throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
    const { endpointType } = request;
    if (endpointType !== ENDPOINT_TYPES.broker && endpointType !== ENDPOINT_TYPES.controller) {
      const message = `Unsupported endpoint type ${endpointType}`;
      return rejected(context, 'UNSUPPORTED_ENDPOINT_TYPE', message);
    }
    if (endpointType !== ENDPOINT_TYPES[listenerType]) {
      const [wanted, actual] =
        listenerType === 'broker' ? ['CONTROLLER', 'BROKER'] : ['BROKER', 'CONTROLLER'];
      // Kafka's BootstrapControllersIntegrationTest compares the whole message.
      const message =
        `The request was sent to an endpoint of type ${actual}, ` +
        `but we wanted an endpoint of type ${wanted}`;
      return rejected(context, 'MISMATCHED_ENDPOINT_TYPE', message);
    }
    const nodes =
      listenerType === 'broker'
        ? brokers(context, services, request.includeFencedBrokers)
        : controllers(context, services);
    const controllerId = controllerIdFor(context, services);
    return {
      errorCode: Errors.NONE,
      endpointType,
      clusterId: services.clusterId,
      controllerId: nodes.some(({ brokerId }) => brokerId === controllerId) ? controllerId : -1,
      brokers: nodes,
      ...(request.includeClusterAuthorizedOperations
        ? { clusterAuthorizedOperations: clusterOperations(session) }
        : {}),
    };
  },
});

/** The response to a query of ottla's own tools. They do not need the list of brokers. */
async function handleInspection(
  query: Uint8Array,
  context: RequestContext,
  services: Services,
): Promise<Response> {
  const inspection = (await services.observer?.inspect(query, context.session)) ?? null;
  return { errorCode: Errors.NONE, clusterId: services.clusterId, brokers: [], inspection };
}

/** Clients of version 0 do not know the error codes for endpoint types. */
function rejected({ apiVersion }: RequestContext, name: ErrorName, errorMessage: string): Response {
  const errorCode = apiVersion === 0 ? Errors.INVALID_REQUEST : Errors[name];
  return { errorCode, errorMessage, clusterId: '', brokers: [] };
}

function brokers(
  context: RequestContext,
  services: Services,
  includesFenced: boolean,
): readonly Node[] {
  return [...services.image().brokers.values()].flatMap((broker) =>
    broker.isFenced && !includesFenced ? [] : nodeOf(broker, context, broker.rack, broker.isFenced),
  );
}

function controllers(context: RequestContext, services: Services): readonly Node[] {
  return [...services.image().controllers.values()].flatMap((controller) =>
    nodeOf(controller, context, null, false),
  );
}

/** Empty if the node does not have the client's listener. */
function nodeOf(
  node: Broker | Controller,
  { session }: RequestContext,
  rack: string | null,
  isFenced: boolean,
): readonly Node[] {
  const endpoint = session.endpointOf(node);
  if (endpoint === undefined) return [];
  return [{ brokerId: node.id, host: endpoint.host, port: endpoint.port, rack, isFenced }];
}

const controllerIdFor = ({ session }: RequestContext, services: Services): number =>
  session.listenerType === 'broker'
    ? controllerFor(services.image(), services.nodeId)
    : (services.controller.leaderId ?? -1);
