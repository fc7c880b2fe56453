/** Runs jobs in the load process. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import type { AnyJob, JobReport } from './job';

export class LoadProcess {
  readonly #child: ChildProcess = fork(join(__dirname, 'load-process.ts'), {
    execArgv: ['-r', 'ts-node/register'],
    env: { ...process.env, KAFKAJS_NO_PARTITIONER_WARNING: '1' },
  });
  #onReady = (): void => undefined;

  /** Runs one job at a time. Rejects if a response contained an error, or if the job threw one. */
  async run(job: AnyJob): Promise<JobReport> {
    const report = await new Promise<JobReport>((resolve, reject) => {
      this.#child.removeAllListeners('message').removeAllListeners('exit');
      this.#child.once('exit', (code) => {
        if (code !== 0) reject(new Error('the load process failed'));
      });
      this.#child.on('message', (message: JobReport | 'ready') =>
        message === 'ready' ? this.#onReady() : resolve(message),
      );
      this.#child.send(job);
    });
    const errors = Object.keys(report.errors);
    if (errors.length > 0) throw new Error(`responses with errors ${errors.join(', ')}`);
    if (report.requests === 0) throw new Error('no request got a response');
    return report;
  }

  /** Resolves when the consumer of the current job waits for records. */
  ready(): Promise<void> {
    return new Promise((resolve) => {
      this.#onReady = resolve;
    });
  }

  /** Ends the current job with prepared frames before its time is up. */
  finish(): void {
    this.#child.send('finish');
  }

  stop(): void {
    if (this.#child.connected) this.#child.disconnect();
  }
}
