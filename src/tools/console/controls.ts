/** The endpoints of the Controls view. They pass some methods on to the test controls. */
import { HttpError } from '../http/types';
import { object, oneOf } from './arguments';
import type { ConsoleContext } from './context';
import { action, read } from './endpoint';

const METHODS = [
  ...(['inject', 'removeFaults', 'moveLeader', 'advanceTime', 'reset'] as const),
  ...(['kill', 'restart', 'pause', 'resume'] as const),
];
export type ControlMethod = (typeof METHODS)[number];
const MAX_EVENTS = 50;

/** The result of `status`, a method that only the console has. All these nodes are brokers. */
export interface ControlStatus {
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly state: 'running' | 'paused' | 'stopped';
  }[];
  readonly faults: readonly {
    readonly id: number;
    readonly fault: Readonly<Record<string, unknown>>;
    readonly hits: number;
    readonly isOver: boolean;
  }[];
}

function call({ controls }: ConsoleContext, method: string, args: object = {}): Promise<unknown> {
  if (controls !== undefined) return controls(method, args);
  throw new HttpError(404, 'The test controls are off. Start the broker with --control.');
}

export const controlStatus = (context: ConsoleContext) =>
  call(context, 'status') as Promise<ControlStatus>;

/** `events` has the latest hits of faults and moves of leaders, newest first. */
export const controls = read('/controls', async (context) => {
  const events = (await call(context, 'faults')) as { timestamp: number; description: string }[];
  return { ...(await controlStatus(context)), events: events.slice(-MAX_EVENTS).reverse() };
});

const run = action(
  '/controls/run',
  async (context, body) =>
    (await call(context, oneOf(body, 'method', METHODS), object(body, 'args'))) ?? null,
  { maxBodyBytes: 16 * 1024 },
);

export const CONTROLS = [controls, run];
