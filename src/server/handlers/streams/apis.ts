/**
 * The APIs of streams groups (KIP-1071).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import type { AnyHandler } from '../../handler';

export const streamsApis: readonly AnyHandler[] = [];
