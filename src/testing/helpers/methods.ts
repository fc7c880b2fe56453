/** The helpers' part of `METHODS` in `control/methods.ts`, which a plain start does not load. */
import type { Delivery } from '../delivery/delivery';
import type { LocalHelpers } from './local-helpers';

/** Stands for an object with all remaining fields of a request. */
export const OPTIONS = '...';

/** The names of each method's arguments. */
export const HELPER_METHODS = {
  produce: ['topic', 'messages', OPTIONS],
  registerSchema: ['subject', 'schema', OPTIONS],
  messages: ['topic', OPTIONS],
  waitForMessages: ['topic', 'count', OPTIONS],
  expectMessages: ['topic', 'count', OPTIONS],
  groups: [OPTIONS],
  waitForGroup: ['group', OPTIONS],
  waitForIdle: [OPTIONS],
  prepareAssertion: ['call', OPTIONS],
  explain: ['group', OPTIONS],
  requests: [OPTIONS],
  inject: [OPTIONS],
  faultHits: ['id'],
  checkFaults: ['id'],
  startTest: [],
  removeFaults: ['id'],
  faults: [],
  moveLeader: ['topic', 'partition', OPTIONS],
  moveCoordinator: [OPTIONS],
  hold: [OPTIONS],
  waitForHeld: ['id', 'count', OPTIONS],
  release: ['id', OPTIONS],
  rebalance: ['group', OPTIONS],
  redeliver: ['group', OPTIONS],
  checkRedelivered: ['group'],
  startCheck: [OPTIONS],
  continueCheck: ['id', OPTIONS],
} satisfies Partial<Record<keyof LocalHelpers | keyof Delivery, string[]>>;
