/**
 * Hides the methods that only ottla itself calls: the handles of faults, the presets for test
 * runners, and commands. A broker object keeps them under a symbol, so that editors do not offer
 * them to users. The control port serves them like all others.
 */
import type { DeliveryCalls } from './delivery/types';
import type { HelperCalls } from './helpers/types';

/** The key is a global symbol, because the library and the presets each copy this module. */
export const PLUMBING = Symbol.for('ottla.plumbing');

/** The internal methods. */
export type Plumbing = HelperCalls & DeliveryCalls;

/** The part of a broker object that holds the internal methods. */
export interface WithPlumbing {
  /** Not part of the public API. */
  readonly [PLUMBING]: Plumbing;
}
