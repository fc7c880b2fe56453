/** The endpoint that tells the page which views and actions it can offer. */
import { read } from './endpoint';

export interface Info {
  readonly isInBroker: boolean;
  readonly isReadOnly: boolean;
  readonly hasControls: boolean;
  readonly hasRegistry: boolean;
  readonly bootstrapServers: string;
  /** The broker's time, in milliseconds since 1970. */
  readonly nowMs: number;
}

export const info = read(
  '/info',
  (context): Info => ({
    isInBroker: context.isInBroker,
    isReadOnly: context.isReadOnly,
    hasControls: context.controls !== undefined,
    hasRegistry: context.registry() !== undefined,
    bootstrapServers: context.bootstrapServers(),
    nowMs: context.now(),
  }),
);
