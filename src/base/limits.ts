/** The ranges of Java's integer types, which Kafka's protocol and Confluent's registry use. */

export const MAX_INT32 = 2 ** 31 - 1;

/** The protocol has an int16 for this field. */
export const MAX_REPLICATION_FACTOR = 2 ** 15 - 1;
