/** What the server says about itself. The shell loads it before it shows a view. */
import { signal } from '@preact/signals';
import type { Info } from '../../src/tools/console/info';

export type { Info };

export const latestInfo = signal<Info | undefined>(undefined);

/** A component that calls this renders again every few seconds. */
export function info(): Info {
  if (latestInfo.value === undefined)
    throw new Error('a view was shown before /api/info responded');
  return latestInfo.value;
}
