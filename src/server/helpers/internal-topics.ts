/** The topics in which coordinators store their state. */
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../base/ids';

export { OFFSETS_TOPIC, TRANSACTIONS_TOPIC };

const INTERNAL_TOPICS = new Set([OFFSETS_TOPIC, TRANSACTIONS_TOPIC, '__share_group_state']);

/** Clients may read internal topics, but not write to them or delete their records. */
export const isInternalTopic = (topic: string): boolean => INTERNAL_TOPICS.has(topic);
