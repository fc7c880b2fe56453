/** For long tasks, which must not block the event loop. */

/** Resolves in the next turn of the event loop, so that other requests are handled meanwhile. */
export const nextTurn = (clock: { nextTurn(callback: () => void): void }): Promise<void> =>
  new Promise((resolve) => clock.nextTurn(resolve));
