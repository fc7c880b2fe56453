/** For long tasks, which must not keep the event loop to themselves. */

/** Resolves in the next turn of the event loop, so that other requests are handled meanwhile. */
export const nextTurn = (clock: { nextTurn(callback: () => void): void }): Promise<void> =>
  new Promise((resolve) => clock.nextTurn(resolve));
