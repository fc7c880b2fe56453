/** Gives all views the response of `/api/info`: the server's address, clock and capabilities. */
import { signal } from '@preact/signals';
import { invariant } from '../../src/base/invariant';
import type { Info } from '../../src/tools/console/info';

export type { Info };

/** The shell polls the endpoint and stores each response here. */
export const latestInfo = signal<Info | undefined>(undefined);

/** Returns the latest response. A component that calls this re-renders after every poll. */
export function getServerInfo(): Info {
  invariant(latestInfo.value !== undefined, 'the shell loads /api/info before it shows a view');
  return latestInfo.value;
}
