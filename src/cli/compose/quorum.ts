/** Forms a cluster on this machine from the nodes of a compose file. */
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

export interface Resources {
  /** Returns another free port each time. */
  freePort(): number;
  /** For controllers that ottla adds. */
  readonly secret: string;
}

const CLUSTER_ID = 'ottla.format.cluster.id';

/** Returns the nodes with complete plans. Throws an OperatorError that names the service. */
export function formCluster(
  nodes: readonly PlacedNode[],
  { freePort, secret }: Resources,
): PlacedNode[] {
  const hasControllers = nodes.some(({ plan }) => isController(plan));
  const clusterId =
    nodes.map(({ plan }) => plan.settings.get(CLUSTER_ID)).find(Boolean) ?? DEFAULT_CLUSTER_ID;
  const ids = nodes.map(({ plan }) => (idOf(plan) === '-1' ? undefined : idOf(plan)));
  const plans = nodes.map(({ service, plan: given }, index) =>
    withServiceContext(service, () => {
      const id = ids[index];
      const plan = withDefaults(
        withoutSettings(given, ['node.id', 'broker.id', 'controller.quorum.auto.join.enable']),
        [[CLUSTER_ID, clusterId], ...(id === undefined ? [] : [['node.id', id] as const])],
      );
      if (plan.settings.get(CLUSTER_ID) !== clusterId) {
        throw new Error(`CLUSTER_ID must be ${clusterId}, as in the other nodes of its cluster.`);
      }
      if (id !== undefined && ids.indexOf(id) < index) {
        throw new Error(`another node has the id ${id} too: change node.id or broker.id.`);
      }
      if (isController(plan) && !named(plan.listeners, plan.controllerNames[0] ?? 'CONTROLLER')) {
        throw new Error('listeners must contain the first of controller.listener.names.');
      }
      // The first brokers replace ZooKeeper, or Redpanda's own quorum.
      return hasControllers ? plan : { ...plan, roles: [], controllerNames: ['OTTLA_CONTROLLER'] };
    }),
  );
  const completed = complete(
    plans.map((plan) => withFixedPorts(plan, freePort)),
    {
      firstId: FIRST_GENERATED_ID,
      controllerPort: freePort,
      // No client can have this name, and so become a super user.
      login: hasControllers
        ? undefined
        : { user: `ottla-${secret.slice(0, 8)}`, password: secret.slice(8) },
      // A dynamic quorum would store the ports, which change on every run.
      quorum: 'static',
    },
  );
  return completed.map((plan, index) => {
    // The nodes find the controllers on localhost.
    const advertised = plan.advertised.filter(({ name }) => !plan.controllerNames.includes(name));
    return {
      ...(nodes[index] as PlacedNode),
      plan: restrictToLoopback(withoutHostChecks({ ...plan, advertised })),
    };
  });
}

/** The nodes must know each other's ports before they start. */
function withFixedPorts(plan: NodePlan, freePort: () => number): NodePlan {
  const listeners = plan.listeners.map((at) => ({ ...at, port: at.port || freePort() }));
  const advertised = plan.advertised.map((at) => ({
    ...at,
    port: at.port || (named(listeners, at.name)?.port ?? 0),
  }));
  return { ...plan, listeners, advertised };
}

/** The certificates are for the names of the containers. The nodes still check who signed them. */
function withoutHostChecks(plan: NodePlan): NodePlan {
  if (!hasTlsListener(plan)) return plan;
  const setting = 'ssl.endpoint.identification.algorithm';
  const ofListeners = [...plan.settings.keys()].filter((name) => name.endsWith(`.${setting}`));
  return withSettings(withoutSettings(plan, ofListeners), [[setting, '']]);
}
