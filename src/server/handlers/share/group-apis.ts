/**
 * The APIs with which the group coordinator serves share groups (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import { AlterShareGroupOffsets } from '../../../protocol/apis/alter-share-group-offsets';
import { DeleteShareGroupOffsets } from '../../../protocol/apis/delete-share-group-offsets';
import { DescribeShareGroupOffsets } from '../../../protocol/apis/describe-share-group-offsets';
import { ShareGroupDescribe } from '../../../protocol/apis/share-group-describe';
import { ShareGroupHeartbeat } from '../../../protocol/apis/share-group-heartbeat';
import { SHARE_GROUPS } from '../../features';
import { type AnyHandler, serve } from '../../handler';

const members = (): typeof import('./group-members') => require('./group-members');
const offsets = (): typeof import('./group-offsets') => require('./group-offsets');

export const shareGroupApis: readonly AnyHandler[] = [
  serve({
    api: ShareGroupHeartbeat,
    enabledBy: SHARE_GROUPS,
    requires: { group: 'read' },
    checks: { 'DESCRIBE on each subscribed topic': 'TOPIC_AUTHORIZATION_FAILED' },
    handle: (...args) => members().heartbeat(...args),
  }),
  serve({
    api: ShareGroupDescribe,
    enabledBy: SHARE_GROUPS,
    checks: {
      'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
      'DESCRIBE on each assigned topic': 'TOPIC_AUTHORIZATION_FAILED for the group',
    },
    handle: (...args) => members().describeGroups(...args),
  }),
  serve({
    api: DescribeShareGroupOffsets,
    enabledBy: SHARE_GROUPS,
    checks: {
      'DESCRIBE on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
      'DESCRIBE on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic, or it is not listed',
    },
    handle: (...args) => offsets().describeOffsets(...args),
  }),
  serve({
    api: AlterShareGroupOffsets,
    enabledBy: SHARE_GROUPS,
    requires: { group: 'read' },
    checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
    handle: (...args) => offsets().alterOffsets(...args),
  }),
  serve({
    api: DeleteShareGroupOffsets,
    enabledBy: SHARE_GROUPS,
    requires: { group: 'delete' },
    checks: { 'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
    handle: (...args) => offsets().deleteOffsets(...args),
  }),
];
