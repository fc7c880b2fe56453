/**
 * AlterConfigs 0–2 (KIP-133): replaces all settings of topics, brokers, groups and client-metrics
 * subscriptions. The active controller validates and stores them.
 */
import { AlterConfigs } from '../../../protocol/apis/alter-configs';
import { serve } from '../../handler';
import { type ConfigResourceResult, changeConfigs } from './config-changes';

export const alterConfigs = serve({
  api: AlterConfigs,
  checks: {
    'ALTER_CONFIGS on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'ALTER_CONFIGS on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'ALTER_CONFIGS on the cluster, for brokers and client metrics':
      'CLUSTER_AUTHORIZATION_FAILED for the resource',
  },
  async handle(request, context, services) {
    const { controller } = services;
    const { session } = context;
    const responses = await changeConfigs(
      request.resources,
      session,
      services,
      async (resources) => {
        const changed = { ...request, resources };
        const response = await (session.listenerType === 'controller'
          ? controller.handleLocally(AlterConfigs, changed, context)
          : controller.send(AlterConfigs, changed, context, services));
        return response.responses as readonly ConfigResourceResult[];
      },
    );
    return { responses };
  },
});
