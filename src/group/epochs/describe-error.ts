/** Describes a group with an error. Handlers use this without loading the group coordinator. */

/** A consumer group or a share group that cannot be described. Both responses have these fields. */
export const describeError = (
  groupId: string,
  errorCode: number,
  errorMessage: string | null = null,
) => ({
  errorCode,
  errorMessage,
  groupId,
  groupState: '',
  groupEpoch: 0,
  assignmentEpoch: 0,
  assignorName: '',
  members: [],
});
