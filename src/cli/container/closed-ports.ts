/** Warns if clients would connect to a port on which the node does not listen. */

import { isLoopback } from '../../base/addresses';
import { type NodePlan, named } from '../../broker/plan/node-plan';
import { isThisMachine } from '../../platform/network/host-names';
import type { Logger } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';
import { isForBitnami } from './variables';

/** Docker may publish a port under another number, so only the node's own addresses count. */
export async function warnOfClosedPorts(plan: NodePlan, log: Logger): Promise<void> {
  const { listeners } = plan;
  for (const advertised of plan.advertised) {
    const { name, host, port } = advertised;
    const listensOn = named(listeners, name)?.port;
    if (!listensOn || port === 0 || listeners.some((other) => other.port === port)) continue;
    if (isLoopback(host) || (host !== '' && !(await isThisMachine(host)))) continue;
    log.warn('the node advertises a port on which it does not listen', {
      advertised: hostAndPort(advertised),
      listensOn,
      fix: `use the same port for ${name} in listeners and in advertised.listeners`,
    });
  }
}

/** Without `CFG_`, a file for bitnami/kafka looks like one for cp-kafka, but it publishes 9092. */
export function warnOfBitnamiPort(plan: NodePlan, variables: NodeJS.ProcessEnv, log: Logger): void {
  const { ALLOW_PLAINTEXT_LISTENER, KAFKA_LISTENERS, KAFKA_ADVERTISED_LISTENERS } = variables;
  if (!ALLOW_PLAINTEXT_LISTENER || KAFKA_LISTENERS || isForBitnami(variables)) return;
  const { port = 9092 } = named(plan.advertised, 'PLAINTEXT') ?? {};
  if (!KAFKA_ADVERTISED_LISTENERS || plan.advertised.length > 1 || port === 9092) return;
  log.warn('the node listens on the advertised port, as cp-kafka does', {
    port,
    fix: 'for port 9092, as in bitnami/kafka, set KAFKA_LISTENERS=PLAINTEXT://:9092',
  });
}
