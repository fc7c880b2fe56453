/** Captures the warnings that a test provokes, so that a green run prints only its results. */

/** Runs `action`, and returns what it has written to standard error. */
export async function captureWarnings(action: () => unknown): Promise<string> {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    await action();
    return write.mock.calls.map(([text]) => text).join('');
  } finally {
    write.mockRestore();
  }
}
