/** What a scrape of many partitions costs, and how long it keeps other clients waiting. */
import { setTimeout as sleep } from 'node:timers/promises';
import { startOttla, temporaryDir } from '../compat-tests/support/ottla';
import { runOrThrow } from '../compat-tests/support/process';
import { TopicClient } from '../compat-tests/support/topic-client';
import { adminOf, commit } from '../test/tools/metrics/admin';
import { median } from './median';
import { mainThreadSeconds } from './resource-usage';

export const SCRAPE_ROW = 'scrape of 10,000 partitions in which a group is behind';
const TOPICS = 20;
const PARTITIONS = 500;

export async function measureScrape(repetitions: number, printLine: (line: string) => void) {
  const dir = temporaryDir();
  const ottla = await startOttla(dir.path, ['--http-port', '0']);
  const { pid, stdout } = ottla.server;
  const admin = adminOf(ottla.bootstrapServers);
  try {
    for (let index = 0; index < TOPICS; index++) {
      const topic = new TopicClient(ottla.bootstrapServers, `topic-${index}`, PARTITIONS);
      await topic.create();
      await topic.writeToAll('value');
      await commit(admin, 'group', `topic-${index}`, Array(PARTITIONS).fill(0));
    }
    // Another process reads, so that this one sends its requests without a pause.
    const url = `${/"httpUrl":"([^"]+)"/.exec(stdout)?.[1]}/metrics`;
    const format = '%{size_download} %{time_total}';
    const scrape = () => runOrThrow('curl', ['-sfo', '/dev/null', '-w', format, url]);
    const during = async <Result>(work: Promise<Result>) => {
      let [isDone, waitMs, stallMs] = [false, 0, 0];
      const done = work.finally(() => {
        isDone = true;
      });
      while (!isDone) {
        const [startMs, startCpu] = [performance.now(), mainThreadSeconds(pid)];
        await admin.fetchMetadata([]);
        waitMs = Math.max(waitMs, performance.now() - startMs);
        stallMs = Math.max(stallMs, 1000 * (mainThreadSeconds(pid) - startCpu));
      }
      return { result: await done, waitMs, stallMs };
    };
    printLine(SCRAPE_ROW);
    const first = await during(scrape());
    const rounds = [];
    for (let round = 0; round < repetitions; round++) rounds.push(await during(scrape()));
    const idle = await during(sleep(1000));
    const [bytes = 0] = first.result.stdout.split(' ').map(Number);
    const seconds = median(rounds.map(({ result }) => Number(result.stdout.split(' ')[1])));
    printLine(`  ${(bytes / 2 ** 20).toFixed(1)} MiB in ${(seconds * 1000).toFixed(0)} ms`);
    for (const [name, field] of [
      ['longest stall (CPU time of the broker during one small request)', 'stallMs'],
      ['longest wait of that request', 'waitMs'],
    ] as const) {
      const all = rounds.map((round) => round[field]);
      const figures = {
        first: first[field],
        median: median(all),
        worst: Math.max(...all),
        'without a scrape': idle[field],
      };
      printLine(
        `  ${name}: ${Object.entries(figures)
          .map(([kind, ms]) => `${kind} ${ms.toFixed(1)} ms`)
          .join(', ')}`,
      );
    }
  } finally {
    admin.close();
    await ottla.stop('SIGKILL');
    dir.end();
  }
}
