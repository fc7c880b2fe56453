/**
 * The APIs of streams groups (KIP-1071).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import { StreamsGroupDescribe } from '../../../protocol/apis/streams-group-describe';
import { StreamsGroupHeartbeat } from '../../../protocol/apis/streams-group-heartbeat';
import * as update from '../../../protocol/apis/streams-group-topology-description-update';
import { Errors } from '../../../protocol/errors';
import { STREAMS_GROUPS } from '../../features';
import { type AnyHandler, serve } from '../../handler';

const heartbeats = (): typeof import('./heartbeat') => require('./heartbeat');
const describing = (): typeof import('./describe') => require('./describe');

export const streamsApis: readonly AnyHandler[] = [
  serve({
    api: StreamsGroupHeartbeat,
    enabledBy: STREAMS_GROUPS,
    requires: { group: 'read' },
    checks: {
      'DESCRIBE on each topic of the topology': 'TOPIC_AUTHORIZATION_FAILED',
      'CREATE on the cluster, or on all missing internal topics': 'they are not created',
    },
    handle: (...args) => heartbeats().streamsGroupHeartbeat(...args),
  }),
  serve({
    api: StreamsGroupDescribe,
    enabledBy: STREAMS_GROUPS,
    checks: {
      'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
      'DESCRIBE on each topic of the topology': 'TOPIC_AUTHORIZATION_FAILED for the group',
    },
    handle: (...args) => describing().streamsGroupDescribe(...args),
  }),
  // Kafka stores descriptions only with a Java plug-in (KIP-1331), and has none by default. Clients
  // send one only if a heartbeat asks for it.
  serve({
    api: update.StreamsGroupTopologyDescriptionUpdate,
    enabledBy: STREAMS_GROUPS,
    requires: { group: 'read' },
    handle: () => ({
      errorCode: Errors.UNSUPPORTED_VERSION,
      // Kafka's StreamsGroupTopologyDescriptionNoPluginRequestTest compares this message.
      errorMessage: 'The broker has no streams group topology description plugin configured.',
    }),
  }),
];
