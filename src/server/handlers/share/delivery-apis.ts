/**
 * The APIs with which a partition leader delivers records to share groups (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */
import type { AnyHandler } from '../../handler';

export const shareDeliveryApis: readonly AnyHandler[] = [];
