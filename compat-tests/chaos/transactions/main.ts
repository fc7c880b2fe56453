/** `npm run fire`. USAGE in `options.ts` describes it. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandLine } from '../../support/command-line';
import { temporaryDir } from '../../support/ottla';
import { parseOptions, USAGE } from './options';
import { fire } from './workload';

const say = (line: string): void => {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
};

// When this process exits, its nodes and workers are killed.
process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));
// Node.js exits by itself if the run waits for something that can no longer happen.
process.exitCode = 1;

main().catch((error) => {
  say(`FAILED ${error instanceof Error ? error.stack : error}`);
  process.exit(1);
});

async function main(): Promise<void> {
  const typed = commandLine(USAGE, parseOptions);
  const { clients } = typed;
  for (const client of clients) {
    const reason = await client.missing();
    if (reason !== undefined) throw new Error(`${client.name} cannot run, because ${reason}`);
  }
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  const dir = typed.dir === undefined ? temporaryDir() : keptDir(typed.dir);
  say(
    `${clients.map(({ name }) => name).join(', ')} on ${typed.nodes} nodes for ` +
      `${typed.seconds} s, transaction.version ${typed.transactionVersion}, ` +
      `${typed.groupProtocol} groups, seed ${typed.seed}`,
  );
  const { figures, violations } = await fire({
    ...typed,
    dir: dir.path,
    say,
  });
  for (const line of figures) say(line);
  if (violations.length === 0) {
    say('exactly once');
    dir.end();
    process.exit(0);
  }
  for (const line of violations) say(`VIOLATION ${line}`);
  writeFileSync(join(dir.path, 'violations.txt'), violations.join('\n'));
  say(`what nodes and workers left is in ${dir.path}`);
  process.exit(1);
}

function keptDir(path: string): ReturnType<typeof temporaryDir> {
  mkdirSync(path, { recursive: true });
  return { path, end: () => undefined };
}
