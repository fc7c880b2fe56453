/** The harness notices how a process has ended, and says it. */
import { runOrThrow, Server } from '../../compat-tests/support/process';
import { skipOnWindows } from '../support/skip';

skipOnWindows('Windows has no signals').describe.each([
  ['exit code 3', 'process.exit(3)'],
  ['SIGKILL', "process.kill(process.pid, 'SIGKILL')"],
])('a process that ends with %s', (exit, lastStatement) => {
  const args = ['-e', `fs.writeSync(2, 'first\\nsecond\\n'); ${lastStatement}`];

  test('is reported with that and its whole output', async () => {
    await expect(runOrThrow(process.execPath, args)).rejects.toThrow(
      `ended with ${exit}:\nfirst\nsecond`,
    );
  });

  test('has ended as a server, and fails a wait for its output', async () => {
    const server = new Server(process.execPath, args);
    expect(server.hasEnded).toBe(false);
    await expect(server.until(/ready/)).rejects.toThrow(`the server ended with ${exit} before`);
    expect(server.hasEnded).toBe(true);
  });
});
