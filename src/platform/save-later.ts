/** Saves caches of compiled code at a time when no start waits for it. */
import timers from 'node:timers';

/** By then V8 has compiled all functions that a start needs. */
const SAVE_AFTER_MS = 1000;
/** The real one, even if a test fakes timers later. */
const { setTimeout } = timers;
/** The caches that are waiting to be written. One listener for `exit` serves them all. */
const unsaved = new Set<() => void>();

/** Calls `save` after a second, or when the process ends with success before that. */
export function saveLater(save: () => void): void {
  if (unsaved.size === 0) process.on('exit', saveAfterSuccess);
  unsaved.add(save);
  setTimeout(() => unsaved.has(save) && saveNow(save), SAVE_AFTER_MS).unref();
}

/** Calls `save`, and cancels `saveLater`. */
export function saveNow(save: () => void): void {
  unsaved.delete(save);
  if (unsaved.size === 0) process.off('exit', saveAfterSuccess);
  save();
}

function saveAfterSuccess(exitCode: number): void {
  if (exitCode === 0) for (const save of unsaved) save();
}
