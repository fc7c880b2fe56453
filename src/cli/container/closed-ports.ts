/** Warns if clients would connect to a port on which the node does not listen. */

import { ANY_FREE_PORT, DEFAULT_PORT, isLoopback } from '../../base/addresses';
import { type NodePlan, named } from '../../broker/plan/node-plan';
import { isThisMachine } from '../../platform/network/host-names';
import type { Logger } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';
import type { Variables } from './container';
import { listensOnPort } from './listeners';
import { isForBitnami } from './variables';

/**
 * Warns of each advertised address of this machine whose port has no listener. It skips loopback
 * addresses and other hosts, because Docker may publish a port there under another number.
 */
export async function warnOfClosedPorts(plan: NodePlan, log: Logger): Promise<void> {
  for (const advertised of plan.advertised) {
    const { name, host, port } = advertised;
    const listenerPort = named(plan.listeners, name)?.port;
    if (listenerPort === undefined) continue;
    if (listenerPort === ANY_FREE_PORT || port === ANY_FREE_PORT) continue;
    if (listensOnPort(plan, port) || isLoopback(host)) continue;

    // In `advertised.listeners`, an empty host stands for the name of this machine.
    const isOwnHost = host === '' || (await isThisMachine(host));
    if (!isOwnHost) continue;
    log.warn('the node advertises a port on which it does not listen', {
      advertised: hostAndPort(advertised),
      listensOn: listenerPort,
      fix: `use the same port for ${name} in listeners and in advertised.listeners`,
    });
  }
}

/**
 * Warns if the variables may be meant for bitnami/kafka, but lack its `KAFKA_CFG_` prefix. ottla
 * then listens on the advertised port like cp-kafka, while the compose file publishes 9092.
 */
export function warnOfBitnamiPort(plan: NodePlan, variables: Variables, log: Logger): void {
  const { ALLOW_PLAINTEXT_LISTENER, KAFKA_LISTENERS, KAFKA_ADVERTISED_LISTENERS } = variables;
  const isImageAmbiguous = Boolean(ALLOW_PLAINTEXT_LISTENER) && !isForBitnami(variables);
  const isListenerDerived = Boolean(KAFKA_ADVERTISED_LISTENERS) && !KAFKA_LISTENERS;
  if (!isImageAmbiguous || !isListenerDerived || plan.advertised.length > 1) return;

  const port = named(plan.advertised, 'PLAINTEXT')?.port;
  if (port === undefined || port === DEFAULT_PORT) return;
  log.warn('the node listens on the advertised port, as cp-kafka does', {
    port,
    fix: 'for port 9092, as in bitnami/kafka, set KAFKA_LISTENERS=PLAINTEXT://:9092',
  });
}
