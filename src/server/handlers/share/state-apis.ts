/**
 * The APIs of the share coordinator, which stores the states of records (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import type { AnyHandler } from '../../handler';

export const shareStateApis: readonly AnyHandler[] = [];
