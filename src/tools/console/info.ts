/** The endpoint that tells the page which views and actions it can offer. */
import { defineRead } from './endpoint';

export interface Info {
  /** Whether a broker serves this console, as opposed to `ottla console -b`. */
  readonly isInBroker: boolean;
  readonly isReadOnly: boolean;
  /** Whether the test controls are on, which inject faults and stop nodes. */
  readonly hasControls: boolean;
  readonly hasRegistry: boolean;
  /** The addresses for clients, comma-separated. */
  readonly bootstrapServers: string;
  /** The broker's time, in milliseconds since 1970. */
  readonly nowMs: number;
}

/** Describes this console, without sending a request to the cluster. */
export const info = defineRead(
  '/info',
  (context): Info => ({
    isInBroker: context.isInBroker,
    isReadOnly: context.isReadOnly,
    hasControls: context.controls !== undefined,
    hasRegistry: context.getRegistry() !== undefined,
    bootstrapServers: context.getBootstrapServers(),
    nowMs: context.now(),
  }),
);
