/**
 * The APIs with which the group coordinator serves share groups (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import type { AnyHandler } from '../../handler';

export const shareGroupApis: readonly AnyHandler[] = [];
