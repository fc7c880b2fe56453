/** The one place that adds ids, roles, listeners for controllers, and the defaults of a cluster. */

import { jaasSetting } from '../../security/sasl/jaas';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Address } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { nodeJaasConfig, plainLoginModule } from './client-access';
import {
  clientListeners,
  idOf,
  isBroker,
  isController,
  type NodePlan,
  named,
  protocolOf,
  toSettings,
  withDefaults,
  withProtocol,
  withSettings,
} from './node-plan';

/** What the caller knows about the cluster, besides the plans. */
export interface ClusterLayout {
  /** The id of the first node that has none. 1 by default. */
  readonly firstId?: number;
  /** How many nodes without roles become controllers, if the cluster has none. */
  readonly controllers?: number;
  /** The host of the listeners for controllers that are added. `localhost` by default. */
  readonly host?: string;
  /** Their ports, by the index of the plan. By default 0, which takes a free one. */
  readonly controllerPort?: (index: number) => number;
  /** With this, nodes log in at the controllers. */
  readonly login?: { readonly user: string; readonly password: string } | undefined;
  /** Tells each node where the controllers are: at `host`. For nodes that start together. */
  readonly quorum?: 'static' | 'dynamic';
  /** The cluster has an unknown number of other brokers, so Kafka's defaults apply. */
  readonly hasOthers?: boolean;
}

/** The first id that ZooKeeper gave to a broker without one. */
export const FIRST_GENERATED_ID = 1001;

/** Three controllers tolerate the failure of one. */
export const defaultControllerCount = (brokers: number): number => (brokers >= 3 ? 3 : 1);

/** Kafka's usual replication, limited by the number of brokers. */
export const replicationFor = (brokers: number) => ({
  factor: String(Math.min(3, brokers)),
  minIsr: brokers >= 3 ? '2' : '1',
});

/** The settings of the internal topics that need several brokers by default. */
export const INTERNAL_TOPIC_SETTINGS = internalTopics(new Map(), 1).map(([setting]) => setting);

/** Fills in what the plans of one cluster leave unspecified. Returns them in the same order. */
export function complete(given: readonly NodePlan[], layout: ClusterLayout = {}): NodePlan[] {
  const { host = 'localhost', quorum } = layout;
  const brokers = Math.max(1, given.filter(isBroker).length);
  const { controllers = given.some(isController) ? 0 : defaultControllerCount(brokers) } = layout;
  const plans = withIds(given, layout.firstId ?? 1).map((open, index) => {
    const roles = index < controllers ? ['broker', 'controller'] : ['broker'];
    const plan = withControllerListener(
      withDefaults(open, [
        ['process.roles', roles.join()],
        ['controller.listener.names', 'CONTROLLER'],
        ...(layout.hasOthers ? [] : internalTopics(open.settings, brokers)),
      ]),
      () => ({ host, port: layout.controllerPort?.(index) ?? 0 }),
      layout.login,
      given.length === 1 && !layout.hasOthers,
    );
    const names = clientListeners(plan).map(({ name }) => name);
    const [first = 'PLAINTEXT'] = names;
    if (!isBroker(plan) || [first, ...names].includes('PLAINTEXT')) return plan;
    return withDefaults(plan, [['inter.broker.listener.name', first]]);
  });
  if (quorum === undefined) return plans;
  const voters = plans.filter(isController).map((plan) => {
    const { port = 0 } = named(plan.listeners, plan.controllerNames[0]) ?? {};
    return { id: Number(idOf(plan)), host, port };
  });
  return plans.map((plan) => ({
    // All nodes start at the same time, so the first election can be quick.
    ...withDefaults(plan, [['controller.quorum.election.timeout.ms', '250']]),
    voters: quorum === 'static' ? voters : [],
    bootstrapServers: quorum === 'static' ? [] : voters.map(({ port }) => ({ host, port })),
  }));
}

export const completeSingleNode = (plan: NodePlan, layout?: ClusterLayout): NodePlan =>
  complete([plan], layout)[0] as NodePlan;

/** If no listeners are specified, the node gets one for clients at `address`. */
export const withDefaultListener = (plan: NodePlan, address: Address): NodePlan =>
  toSettings(plan).has('listeners')
    ? plan
    : { ...plan, listeners: [{ name: 'PLAINTEXT', ...address }] };

function withIds(plans: readonly NodePlan[], firstId: number): NodePlan[] {
  const taken = plans.map(idOf);
  let next = firstId;
  return plans.map((plan) => {
    if (idOf(plan) !== undefined) return plan;
    while (taken.includes(String(next))) next += 1;
    return withSettings(plan, [['node.id', String(next++)]]);
  });
}

function internalTopics(settings: Properties, brokers: number): (readonly [string, string])[] {
  const { factor } = replicationFor(brokers);
  return [
    ['offsets.topic.replication.factor', factor],
    ...['transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => {
      const setting = `${topic}.replication.factor`;
      const { minIsr } = replicationFor(Math.min(brokers, Number(settings.get(setting) ?? factor)));
      return [[setting, factor] as const, [`${topic}.min.isr`, minIsr] as const];
    }),
  ];
}

/** A controller can create users and delete topics, so it must not be a way around security. */
function withControllerListener(
  given: NodePlan,
  address: () => Address,
  login: ClusterLayout['login'],
  isAlone: boolean,
) {
  const { listeners, controllerNames, protocols } = given;
  const [name = ''] = controllerNames;
  const isAdded = isController(given) && listeners.length === clientListeners(given).length;
  const plan = isAdded ? { ...given, listeners: [...listeners, { name, ...address() }] } : given;
  if (login !== undefined) return withLogin(plan, name, login);
  // Without any protocols, Kafka uses PLAINTEXT for a listener that the user has named. If other
  // nodes connect to that listener, only the user can choose its protocol.
  const isLeftOut = isAdded || (isAlone && isController(plan) && protocols.length > 0);
  if (!isLeftOut || protocolOf(plan, name) !== undefined) return plan;
  if (!clientListeners(plan).some((other) => protocolOf(plan, other.name) === 'PLAINTEXT')) {
    return withLogin(plan, name, undefined);
  }
  return protocols.length > 0 ? withProtocol(plan, name, 'PLAINTEXT') : plan;
}

/** Without a login, nobody can use the listener. */
function withLogin(plan: NodePlan, name: string, login: ClusterLayout['login']): NodePlan {
  const settings = new Map([[`${listenerPrefix(name)}sasl.enabled.mechanisms`, 'PLAIN']]);
  const jaasConfig = login ? nodeJaasConfig(login.user, login.password) : plainLoginModule([]);
  settings.set(jaasSetting(name, 'PLAIN'), jaasConfig);
  if (login !== undefined) settings.set('sasl.mechanism.controller.protocol', 'PLAIN');
  if (login !== undefined && plan.settings.get('authorizer.class.name')) {
    const users = [plan.settings.get('super.users') || [], `User:${login.user}`];
    settings.set('super.users', users.flat().join(';'));
  }
  return withSettings(withProtocol(plan, name, 'SASL_PLAINTEXT'), settings);
}
