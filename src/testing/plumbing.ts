/**
 * The methods that only handles, presets and commands call. A broker object keeps them under a
 * symbol, so that users do not see them. The control port serves them like all others.
 */
import type { DeliveryCalls } from './delivery/types';
import type { HelperCalls } from './helpers/types';

/** Uses `Symbol.for`, because the library and the presets each have a copy of this module. */
export const PLUMBING = Symbol.for('ottla.plumbing');

export type Plumbing = HelperCalls & DeliveryCalls;

export interface WithPlumbing {
  /** Not part of the API. */
  readonly [PLUMBING]: Plumbing;
}

const IS_PLUMBING: Record<keyof Plumbing, true> = {
  faultHits: true,
  checkFaults: true,
  startTest: true,
  prepareAssertion: true,
  waitForHeld: true,
  release: true,
  startCheck: true,
  continueCheck: true,
  checkRedelivered: true,
};

/** A broker object before `hidePlumbing`, with the internal methods at its top level. */
export type FlatBroker<Broker> = Omit<Broker, typeof PLUMBING> & Plumbing;

export function hidePlumbing<Broker extends WithPlumbing>(all: FlatBroker<Broker>): Broker {
  const entries = Object.entries(all).filter(([name]) => name in IS_PLUMBING);
  const broker = { ...all, [PLUMBING]: Object.fromEntries(entries) };
  for (const [name] of entries) Reflect.deleteProperty(broker, name);
  return broker as unknown as Broker;
}
