/**
 * Limits the work that one request can cause. The decoder charges everything that it reads, and
 * stops before a handler sees a request that is too costly. See docs/decisions/request-budget.md.
 */
import { MalformedFrameError } from '../errors';

/** The default of `ottla.request.max.items`. */
export const DEFAULT_MAX_ITEMS = 50_000;

/** Strings and bytes may take this much for each item that is allowed, but at least 16 MiB. */
const BYTES_PER_ITEM = 320;
const MIN_BYTES = 16 * 1024 * 1024;

/**
 * V8 hashes a string of more than 16,383 characters by its length alone, so a Map with n such keys
 * takes n² comparisons. Keys often join several names. So a name costs `length² / 2048` bytes in
 * addition to its length: almost nothing for a topic name, and at most 64 KiB.
 */
export const nameCost = (length: number): number =>
  length + Math.min((length * length) >> 11, 64 * 1024);

export const maxBytesFor = (maxItems: number): number =>
  Math.max(MIN_BYTES, BYTES_PER_ITEM * maxItems);

/** A well-formed message that exceeds its budget. The message says which part of it. */
export class OverBudgetError extends MalformedFrameError {}
