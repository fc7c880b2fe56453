/**
 * IncrementalAlterConfigs 0–1 (KIP-339): changes single settings of topics, brokers, groups and
 * client-metrics subscriptions. The active controller validates and stores them. Log levels
 * (KIP-412) apply only to this node, until it restarts.
 */
import { IncrementalAlterConfigs } from '../../../protocol/apis/incremental-alter-configs';
import { serve } from '../../handler';
import { changeLoggerLevels } from './broker-loggers';
import { type ConfigResourceResult, changeConfigs } from './config-changes';

export const incrementalAlterConfigs = serve({
  api: IncrementalAlterConfigs,
  checks: {
    'ALTER_CONFIGS on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'ALTER_CONFIGS on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'ALTER_CONFIGS on the cluster, for brokers, loggers and client metrics':
      'CLUSTER_AUTHORIZATION_FAILED for the resource',
    'CLUSTER_ACTION on the cluster, for loggers on the listener of a controller':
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
          ? controller.handleLocally(IncrementalAlterConfigs, changed, context)
          : controller.send(IncrementalAlterConfigs, changed, context, services));
        return response.responses as readonly ConfigResourceResult[];
      },
      (resource) => changeLoggerLevels(resource, request.validateOnly, session, services),
    );
    return { responses };
  },
});
