/**
 * The endpoints of the Controls view. They call the test controls (docs/reference/control-api.md),
 * which inject faults, stop nodes and move time.
 */

import type { NodeId } from '../../base/ids';
import { HttpError } from '../http/types';
import { type Body, readEnum, readObject } from './arguments';
import type { ConsoleContext } from './context';
import { defineAction, defineRead } from './endpoint';

/** The methods of the test controls that the page may call. */
const METHODS = [
  'inject',
  'removeFaults',
  'moveLeader',
  'advanceTime',
  'reset',
  'kill',
  'restart',
  'pause',
  'resume',
] as const;
export type ControlMethod = (typeof METHODS)[number];

const MAX_EVENTS = 50;
const MAX_BODY_BYTES = 16 * 1024;

/** The brokers and the injected faults of a test cluster. Only the console can request this. */
export interface ControlStatus {
  readonly nodes: readonly {
    readonly nodeId: NodeId;
    readonly state: 'running' | 'paused' | 'stopped';
  }[];
  readonly faults: readonly {
    readonly id: number;
    readonly fault: Readonly<Record<string, unknown>>;
    /** How often the fault has affected a request. */
    readonly hits: number;
    readonly isOver: boolean;
  }[];
}

/** A request that hit a fault, or a move of a leader. */
interface ControlEvent {
  readonly timestamp: number;
  readonly description: string;
}

/** Reports the status of the test controls with their latest `events`, newest first. */
export const controls = defineRead('/controls', async (context) => {
  // Despite its name, the method `faults` returns past events. `status` has the injected faults.
  const events = await callControls<ControlEvent[]>(context, 'faults');
  const status = await fetchControlStatus(context);
  return { ...status, events: events.slice(-MAX_EVENTS).reverse() };
});

/** Calls `method` with `args`, and responds with its result or null. */
const controlCall = defineAction(
  '/controls/run',
  async (context, body) => {
    const method = readEnum(body, 'method', METHODS);
    const result = await callControls(context, method, readObject(body, 'args'));
    return result ?? null;
  },
  { maxBodyBytes: MAX_BODY_BYTES },
);

/** Fetches the state of brokers and faults. Rejects with status 404 if the controls are off. */
export function fetchControlStatus(context: ConsoleContext): Promise<ControlStatus> {
  return callControls(context, 'status');
}

async function callControls<Result>(
  context: ConsoleContext,
  method: ControlMethod | 'faults' | 'status',
  args: Body = {},
): Promise<Result> {
  const call = context.controls;
  if (call === undefined) {
    throw new HttpError(404, 'The test controls are off. Start the broker with --control.');
  }
  // The controls live in `testing/`, whose types this layer must not import.
  return call(method, args) as Promise<Result>;
}

export const CONTROL_ENDPOINTS = [controls, controlCall];
