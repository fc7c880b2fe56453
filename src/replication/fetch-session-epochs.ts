/** Session ids and epochs of incremental fetch sessions (KIP-227), for the leader and followers. */
import { MAX_INT32 } from '../base/limits';

/** The session id for "no session". */
export const INVALID_SESSION_ID = 0;
/** A request with this epoch opens a new session. */
export const INITIAL_EPOCH = 0;
/** A request with this epoch closes the session that it names and is handled without one. */
export const FINAL_EPOCH = -1;

export const nextEpoch = (epoch: number): number => (epoch === MAX_INT32 ? 1 : epoch + 1);
