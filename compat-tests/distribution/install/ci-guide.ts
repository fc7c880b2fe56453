/** Tests the recipes of docs/guides/ci.md. The suite `image` runs the one that needs Docker. */
import { equal, match, ok, rejects } from 'node:assert';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { findCodeBlocks } from '../../support/code-blocks';
import { freePort } from '../../support/free-port';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { ROOT } from '../../testing/embed/project';

const GUIDE = 'docs/guides/ci.md';

export const recipeCases: OwnBrokersSuite['cases'] = [
  {
    name: "the CI guide's first command keeps the log and the exit code of the tests",
    run: async () => checkRecipe(await readRecipe('ottla exec --topics'), run),
  },
  {
    name: "the CI guide's script without Docker keeps the log and the exit code, and stops ottla",
    run: async () => {
      const script = await readRecipe('ottla start');
      await checkRecipe(script, run);
      const socket = connect(Number(/^port=(\d+)/m.exec(script)?.[1]));
      await rejects(once(socket.unref(), 'connect'), { code: 'ECONNREFUSED' });
    },
  },
  ...['README.md', GUIDE].map((page) => ({
    name: `the command in ${page} runs a compose file's broker, and keeps the tests' exit code`,
    run: async () => {
      const [command] = findCodeBlocks(page, 'ottla exec docker-compose.yml');
      for (const exitCode of [0, 3]) await checkComposeCommand(command, exitCode);
    },
  })),
];

function createComposeFile(port: number): string {
  return `
services:
  zookeeper:
    image: confluentinc/cp-zookeeper:7.6.0
    environment: { ZOOKEEPER_CLIENT_PORT: 2181 }
  kafka:
    image: confluentinc/cp-kafka:7.6.0
    ports: ['${port}:9092']
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:${port}
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_NUM_PARTITIONS: 6
  topics:
    image: confluentinc/cp-kafka:7.6.0
    command: kafka-topics --bootstrap-server kafka:9092 --create --topic orders
`;
}

/** Runs the command in a project whose tests know only the port that its compose file publishes. */
async function checkComposeCommand(command: string, exitCode: number): Promise<void> {
  const port = await freePort();
  const { path: cwd, end } = temporaryDir();
  try {
    const test = `ottla topics list -b localhost:${port} && exit ${exitCode}`;
    writeFileSync(join(cwd, 'docker-compose.yml'), createComposeFile(port));
    writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts: { test } }));
    const binDir = join(cwd, 'node_modules/.bin');
    writePrograms(binDir, test);
    const finished = await run('sh', ['-c', `PATH="${binDir}:$PATH"\n${command}`], { cwd });
    equal(finished.exitCode, exitCode, finished.stdout + finished.stderr);
    match(finished.stdout, /orders\s+6\b/);
  } finally {
    end();
  }
}

/** Writes the command `ottla`, and a `make` that runs the shell command `test`. */
function writePrograms(dir: string, test: string): void {
  const programs = { ottla: `exec '${process.execPath}' '${COMMAND}' "$@"`, make: test };
  mkdirSync(dir, { recursive: true });
  for (const [name, line] of Object.entries(programs)) {
    writeFileSync(join(dir, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  }
}

/** Returns the first script that contains `text`, with a free port instead of the default. */
export async function readRecipe(text: string): Promise<string> {
  const [script] = findCodeBlocks(GUIDE, text);
  return script.replace('port=9092', `port=${await freePort()}`);
}

/** Runs the script twice: with a `make test` that passes, and with one that fails. */
export async function checkRecipe(script: string, runProgram: typeof run): Promise<void> {
  for (const exitCode of [0, 3]) {
    const { path: cwd, end } = temporaryDir();
    try {
      writePrograms(cwd, `ottla topics list && exit ${exitCode}`);
      const finished = await runProgram('sh', ['-c', `PATH="$PWD:$PATH"\n${script}`], { cwd });
      equal(finished.exitCode, exitCode, finished.stdout + finished.stderr);
      match(finished.stdout, /orders\s+6\b/);
      ok(readFileSync(join(cwd, 'ottla.log')).length > 0, 'the log is empty');
    } finally {
      end();
    }
  }
}

export async function lintGuideWorkflows(actionlint: string): Promise<void> {
  const { path: cwd, end } = temporaryDir();
  try {
    // actionlint checks our inputs and outputs only if the action is in the same repository.
    for (const dir of ['.git', '.github/workflows']) mkdirSync(join(cwd, dir), { recursive: true });
    symlinkSync(join(ROOT, 'action.yml'), join(cwd, 'action.yml'));
    for (const [index, workflow] of findCodeBlocks(GUIDE, 'runs-on:').entries()) {
      const withLocalAction = workflow.replace(/uses: (?!actions\/)\S+/, 'uses: ./');
      writeFileSync(join(cwd, `.github/workflows/${index}.yml`), withLocalAction);
    }
    await runOrThrow(actionlint, [], { cwd });
  } finally {
    end();
  }
}
