/**
 * The APIs with which a partition leader delivers records to share groups (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import { ShareAcknowledge } from '../../../protocol/apis/share-acknowledge';
import { ShareFetch } from '../../../protocol/apis/share-fetch';
import { SHARE_GROUPS } from '../../features';
import { type AnyHandler, serve } from '../../handler';

const fetching = (): typeof import('./share-fetch') => require('./share-fetch');
const acknowledging = (): typeof import('./share-acknowledge') => require('./share-acknowledge');

// The group id can be null, so the handlers check it before its ACL.
const checks = {
  'READ on the group': 'GROUP_AUTHORIZATION_FAILED',
  'READ on the topic': 'TOPIC_AUTHORIZATION_FAILED for the partition',
};

export const shareDeliveryApis: readonly AnyHandler[] = [
  serve({
    api: ShareFetch,
    enabledBy: SHARE_GROUPS,
    checks,
    handle: (...args) => fetching().shareFetch(...args),
  }),
  serve({
    api: ShareAcknowledge,
    enabledBy: SHARE_GROUPS,
    checks,
    handle: (...args) => acknowledging().shareAcknowledge(...args),
  }),
];
