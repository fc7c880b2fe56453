/**
 * Forms a cluster on this machine from the nodes of a compose file: gives them a common cluster id,
 * fixed ports and a quorum of controllers, also if the file uses ZooKeeper or Redpanda.
 */

import { ANY_FREE_PORT } from '../../base/addresses';
import { invariant } from '../../base/invariant';
import { complete, FIRST_GENERATED_ID } from '../../broker/plan/complete-plans';
import {
  hasTlsListener,
  idOf,
  isController,
  type NodePlan,
  named,
  withDefaults,
  withoutSettings,
  withSettings,
} from '../../broker/plan/node-plan';
import { DEFAULT_CLUSTER_ID } from '../container/translate';
import { type PlacedNode, restrictToLoopback } from './addresses';
import { withServiceContext } from './validation';

interface ClusterResources {
  /** Returns another free port each time. */
  takeFreePort(): number;
  /** Random text for the user name and password of the controllers that ottla adds. */
  readonly secret: string;
}

const CLUSTER_ID_SETTING = 'ottla.format.cluster.id';
/** This value of `broker.id` asks Kafka to generate an id. */
const UNASSIGNED_ID = '-1';
const USER_SUFFIX_LENGTH = 8;

/** Returns the nodes with complete plans. Throws an OperatorError that names the service. */
export function formCluster(
  nodes: readonly PlacedNode[],
  { takeFreePort, secret }: ClusterResources,
): PlacedNode[] {
  const hasControllers = nodes.some(({ plan }) => isController(plan));
  const plans = assignClusterId(nodes)
    .map((plan) => (hasControllers ? plan : clearRoles(plan)))
    .map((plan) => assignPorts(plan, takeFreePort));

  const completePlans = complete(plans, {
    firstId: FIRST_GENERATED_ID,
    controllerPort: takeFreePort,
    login: hasControllers ? undefined : createControllerLogin(secret),
    // A dynamic quorum would store the ports, which change on every run.
    quorum: 'static',
  });

  return nodes.map((node, index) => {
    const plan = completePlans[index];
    invariant(plan !== undefined, 'Each node has a complete plan.');
    // The nodes find the controllers on localhost, so controller listeners are not advertised.
    const advertised = plan.advertised.filter(({ name }) => !plan.controllerNames.includes(name));
    return { ...node, plan: restrictToLoopback(disableHostnameChecks({ ...plan, advertised })) };
  });
}

/** Returns the plans with the id of their cluster. Throws if a node cannot be a member of it. */
function assignClusterId(nodes: readonly PlacedNode[]): NodePlan[] {
  const clusterIds = nodes.map(({ plan }) => plan.settings.get(CLUSTER_ID_SETTING));
  const clusterId = clusterIds.find(Boolean) ?? DEFAULT_CLUSTER_ID;

  const plans: NodePlan[] = [];
  for (const node of nodes) {
    withServiceContext(node.service, () => {
      const plan = normalizeIdentity(node.plan, clusterId);
      checkMember(plan, clusterId, plans);
      plans.push(plan);
    });
  }
  return plans;
}

/** Keeps the node's id only as `node.id`, and drops auto-join, since the quorum is static. */
function normalizeIdentity(plan: NodePlan, clusterId: string): NodePlan {
  const defaults = new Map([[CLUSTER_ID_SETTING, clusterId]]);
  const nodeId = idOf(plan);
  if (nodeId !== undefined && nodeId !== UNASSIGNED_ID) defaults.set('node.id', nodeId);

  const droppedSettings = ['node.id', 'broker.id', 'controller.quorum.auto.join.enable'];
  return withDefaults(withoutSettings(plan, droppedSettings), defaults);
}

function checkMember(plan: NodePlan, clusterId: string, otherPlans: readonly NodePlan[]): void {
  if (plan.settings.get(CLUSTER_ID_SETTING) !== clusterId) {
    throw new Error(`CLUSTER_ID must be ${clusterId}, as in the other nodes of its cluster.`);
  }
  const nodeId = idOf(plan);
  if (nodeId !== undefined && otherPlans.some((other) => idOf(other) === nodeId)) {
    throw new Error(`another node has the id ${nodeId} too: change node.id or broker.id.`);
  }
  const [controllerName = 'CONTROLLER'] = plan.controllerNames;
  if (isController(plan) && named(plan.listeners, controllerName) === undefined) {
    throw new Error('listeners must contain the first of controller.listener.names.');
  }
}

/** Lets `complete` choose the controllers, which replace ZooKeeper or Redpanda's quorum. */
function clearRoles(plan: NodePlan): NodePlan {
  return { ...plan, roles: [], controllerNames: ['OTTLA_CONTROLLER'] };
}

/** The user is a super user. Its name is random, so that no client can have the same one. */
function createControllerLogin(secret: string): { user: string; password: string } {
  return {
    user: `ottla-${secret.slice(0, USER_SUFFIX_LENGTH)}`,
    password: secret.slice(USER_SUFFIX_LENGTH),
  };
}

/** Chooses the free ports, because the nodes must know each other's ports before they start. */
function assignPorts(plan: NodePlan, takeFreePort: () => number): NodePlan {
  const listeners = plan.listeners.map((listener) => ({
    ...listener,
    port: listener.port === ANY_FREE_PORT ? takeFreePort() : listener.port,
  }));
  const advertised = plan.advertised.map((endpoint) => {
    const listener = named(listeners, endpoint.name);
    if (endpoint.port !== ANY_FREE_PORT || listener === undefined) return endpoint;
    return { ...endpoint, port: listener.port };
  });
  return { ...plan, listeners, advertised };
}

/** The certificates name the containers, not localhost. The nodes still check who signed them. */
function disableHostnameChecks(plan: NodePlan): NodePlan {
  if (!hasTlsListener(plan)) return plan;
  const setting = 'ssl.endpoint.identification.algorithm';
  const listenerOverrides = [...plan.settings.keys()].filter((name) =>
    name.endsWith(`.${setting}`),
  );
  return withSettings(withoutSettings(plan, listenerOverrides), [[setting, '']]);
}
