/**
 * Each helper is declared once, as a documented method of one of the interfaces below. From them,
 * `npm run docs` generates `method-table.ts` and the description of the control API. The broker
 * objects, the control port and its client all get their methods from that table.
 */
import type { DeliveryCalls, DeliveryHelpers } from './delivery/types';
import type { HelperCalls, TestHelpers } from './helpers/types';
import { METHODS } from './method-table';
import type { StateHelpers } from './state/types';
import type { BrokerControls } from './types';

/** The interfaces that declare helpers, by name. */
export interface Declarations {
  TestHelpers: TestHelpers;
  HelperCalls: HelperCalls;
  /** `checkGuarantee` takes functions, so it runs in the test's process and calls other helpers. */
  DeliveryHelpers: Omit<DeliveryHelpers, 'checkGuarantee'>;
  DeliveryCalls: DeliveryCalls;
  StateHelpers: StateHelpers;
  BrokerControls: BrokerControls;
}

export type MethodName = keyof typeof METHODS;

/** Performs a call of any method. */
export type Dispatch = (method: MethodName, args: unknown[]) => unknown;

export const METHOD_NAMES = Object.keys(METHODS) as MethodName[];

/** Creates an object with the methods of an interface, each of which calls `dispatch`. */
export function createMethods<Name extends keyof Declarations>(
  interfaceName: Name,
  dispatch: Dispatch,
): Declarations[Name] {
  const names = METHOD_NAMES.filter((name) => METHODS[name].declaredIn === interfaceName);
  // The table is generated from the interface, so it has exactly the methods that the cast claims.
  return Object.fromEntries(
    names.map((name) => [name, (...args: unknown[]) => dispatch(name, args)]),
  ) as unknown as Declarations[Name];
}

/** Calls a method by name. Its implementation validates the arguments. */
export function callMethod(target: object, method: MethodName, args: unknown[]): Promise<unknown> {
  return Reflect.apply(Reflect.get(target, method), target, args);
}
