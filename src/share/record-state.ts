/**
 * The states of a record in a share group, and the events that change them (KIP-932).
 *
 * | from      | event                                    | to                                   |
 * | --------- | ---------------------------------------- | ------------------------------------ |
 * | available | acquire: the delivery count rises by one | acquired                             |
 * | acquired  | accept                                   | acknowledged                         |
 * | acquired  | release, lock timeout or end of session  | available, or failed at the limit    |
 * | acquired  | reject                                   | failed                               |
 * | acquired  | gap: the offset has no record            | archived, never with a dead letter   |
 * | acquired  | renew: the lock starts again             | acquired                             |
 * | archiving | its dead letter is written               | archived                             |
 *
 * A failed record is `archiving` if the group has dead letters, and otherwise `archived`.
 */

/** The numbers are those that the share coordinator stores. It never stores `acquired`. */
export const RecordState = {
  available: 0,
  acquired: 1,
  acknowledged: 2,
  /** The record has failed, and its dead letter is not written yet (KIP-1191). */
  archiving: 3,
  archived: 4,
} as const;
export type RecordState = (typeof RecordState)[keyof typeof RecordState];

/** How a member can acknowledge a record, indexed by the numbers in requests. */
export const ACKNOWLEDGE_TYPES = ['gap', 'accept', 'release', 'reject', 'renew'] as const;
export type AcknowledgeType = (typeof ACKNOWLEDGE_TYPES)[number];

export interface DeliveryRules {
  readonly deliveryCountLimit: number;
  readonly hasDeadLetters: boolean;
}

/** The start offset passes a record when it is finished. */
export const isFinished = (state: RecordState): boolean =>
  state === RecordState.acknowledged || state === RecordState.archived;

/**
 * The next state of an acquired record. An expired lock and the end of the member's session count
 * as `release`. No event here changes the delivery count: only acquiring a record raises it.
 */
export function stateAfter(
  event: AcknowledgeType,
  deliveryCount: number,
  { deliveryCountLimit, hasDeadLetters }: DeliveryRules,
): RecordState {
  const givenUp = hasDeadLetters ? RecordState.archiving : RecordState.archived;
  switch (event) {
    case 'accept':
      return RecordState.acknowledged;
    case 'release':
      return deliveryCount < deliveryCountLimit ? RecordState.available : givenUp;
    case 'reject':
      return givenUp;
    case 'gap':
      return RecordState.archived;
    case 'renew':
      return RecordState.acquired;
  }
}

/** Whether the next delivery of a record is its last one, and must contain no other record. */
export const mustDeliverAlone = (
  deliveryCount: number,
  { deliveryCountLimit }: DeliveryRules,
): boolean => deliveryCountLimit > 2 && deliveryCount >= deliveryCountLimit - 1;

/**
 * One bad record can make a member fail with all records of a response. So once records have used
 * half of their attempts, they are redelivered in ever smaller fractions of their original
 * delivery's `size`. Returns how many records such a response may have, or Infinity if the record
 * is not failing.
 */
export function isolationLimit(deliveryCount: number, size: number, rules: DeliveryRules): number {
  const halvings = deliveryCount - Math.max(2, Math.ceil(rules.deliveryCountLimit / 2)) + 1;
  if (halvings <= 0) return Infinity;
  return mustDeliverAlone(deliveryCount, rules) ? 1 : Math.max(1, Math.floor(size / 2 ** halvings));
}
