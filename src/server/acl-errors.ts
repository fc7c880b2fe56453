/** The authorization error for each resource type, as in Kafka. */
import { Errors } from '../protocol/errors';

export const ACL_ERRORS = {
  topic: {
    errorCode: Errors.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: 'Topic authorization failed.',
  },
  group: {
    errorCode: Errors.GROUP_AUTHORIZATION_FAILED,
    errorMessage: 'Group authorization failed.',
  },
  cluster: {
    errorCode: Errors.CLUSTER_AUTHORIZATION_FAILED,
    errorMessage: 'Cluster authorization failed.',
  },
  transactionalId: {
    errorCode: Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    errorMessage: 'Transactional Id authorization failed.',
  },
} as const;
