/** Whether clients may use the consumer group protocol (KIP-848). */
import { GROUP_VERSION } from '../../../metadata/features';
import type { Services } from '../../services';

/** Why they may not, and how to change that. Undefined if they may. */
export function consumerProtocolProblem(services: Services): string | undefined {
  if (!services.settings.get('group.coordinator.rebalance.protocols').includes('consumer')) {
    return disabled('add consumer to group.coordinator.rebalance.protocols');
  }
  if (services.image().featureLevel(GROUP_VERSION) < 1) {
    return disabled('run kafka-features.sh upgrade --feature group.version=1');
  }
  return undefined;
}

const disabled = (fix: string): string => `The consumer group protocol is disabled: ${fix}.`;
