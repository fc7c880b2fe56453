/** Converts a time for packages that need a Date. */
import type { WallMs } from '../../base/times';

export const toDate = (timeMs: WallMs) => new Date(timeMs);
