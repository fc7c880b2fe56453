/** The IPC messages between `broker-in-child.ts` and its child, `runners/broker-process.ts`. */
import type { Envelope } from '../../platform/process/child-isolation';
import type { StartBrokerOptions } from '../options/types';

/** What the parent sends. */
export type ParentMessage =
  /** Starts the broker. With `forwardsLog`, the child sends each log line to the parent. */
  | { readonly type: 'start'; readonly options: StartBrokerOptions; readonly forwardsLog: boolean }
  /** Stops the broker cleanly, after which the child exits. */
  | { readonly type: 'stop' };

/** What the child sends. */
export type ChildMessage =
  /** The broker accepts clients. */
  | { readonly type: 'started'; readonly fields: StartedFields }
  /** A line for the option `onLog`. */
  | { readonly type: 'log'; readonly line: string }
  /** The broker's promise `failed` has rejected. The child still runs. */
  | { readonly type: 'failed'; readonly error: SerializedError }
  | EndingMessage;

/** The last message before the child exits. */
export interface EndingMessage {
  readonly type: 'ending';
  /** Why the startup or the shutdown failed, if it did. */
  readonly error?: SerializedError;
}

/** The wrapper that distinguishes the child's messages from others on the same IPC channel. */
export type ChildEnvelope = Envelope<ChildMessage>;

/**
 * The fields of the child's `RunningBroker` that are not functions. The parent reads these two, and
 * passes the others on to the user.
 */
export interface StartedFields {
  readonly controlUrl: string | undefined;
  readonly controlToken: string | undefined;
}

/** An error as a plain object, which survives JSON. */
export type SerializedError = Pick<Error, 'name' | 'message' | 'stack'>;
