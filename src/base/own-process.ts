/**
 * Tells ottla's own processes from a program that embeds a broker. Only in its own may ottla change
 * what affects the whole process, such as V8's flags.
 */

let isClaimed = false;

/** Declares that only ottla runs in this process. Each thread has to declare that for itself. */
export function claimProcess(): void {
  isClaimed = true;
}

/** Whether this thread has called `claimProcess`. */
export function isOwnProcess(): boolean {
  return isClaimed;
}
