/** Whether clients may use the consumer group protocol (KIP-848). */
import { CONSUMER_PROTOCOL } from '../../features';
import type { Services } from '../../services';

/** Why they may not, and how to change that. Undefined if they may. */
export function consumerProtocolProblem(services: Services): string | undefined {
  const fix = CONSUMER_PROTOCOL(services);
  return fix && `The consumer group protocol is disabled: ${fix}.`;
}
