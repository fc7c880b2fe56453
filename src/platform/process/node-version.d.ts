/** The types of `node-version.js`. */
export function checkNodeVersion(): void;
export function exitIfNodeIsTooOld(): void;
