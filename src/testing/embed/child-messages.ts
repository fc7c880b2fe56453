/** The IPC messages between `broker-in-child.ts` and its child, `runners/broker-process.ts`. */
import type { Envelope } from '../../platform/process/child-isolation';

export type ToChild =
  | { readonly type: 'start'; readonly options: object; readonly sendsLog: boolean }
  | { readonly type: 'stop' };

export type FromChild =
  /** `fields` are those of the `RunningBroker` that are not functions. */
  | { readonly type: 'started'; readonly fields: StartedFields }
  | { readonly type: 'log'; readonly line: string }
  /** The promise `failed` has rejected. The child still runs. */
  | { readonly type: 'failed'; readonly error: SentError }
  /** The last message. It has an error if startup or shutdown failed. */
  | { readonly type: 'ending'; readonly error?: SentError };

export type ChildEnvelope = Envelope<FromChild>;

export interface StartedFields {
  readonly controlUrl: string | undefined;
  readonly controlToken: string | undefined;
}

export type SentError = Pick<Error, 'name' | 'message' | 'stack'>;
