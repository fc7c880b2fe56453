/** Runs the step of action.yml as GitHub's runner does, and uses the broker afterwards. */
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { findCodeBlocks } from '../../support/code-blocks';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { type Finished, run, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { ROOT } from '../../testing/embed/project';

type Strings = Readonly<Record<string, string>>;

interface Step extends Finished {
  readonly workspace: string;
  readonly variables: Strings;
  readonly outputs: Strings;
}

export const actionCases: OwnBrokersSuite['cases'] = [
  {
    name: 'the steps in the README print and get what their comments say',
    run: () => {
      const [block] = findCodeBlocks('README.md', '- uses: ');
      // Another broker may use the default port on this machine.
      const inputs = { ...parse(block)[0].with, port: '0' };
      return afterAction(inputs, {}, async (step) => {
        const servers = step.variables.KAFKA_BOOTSTRAP_SERVERS ?? '';
        const shown = block.replaceAll('localhost:9092', servers);
        equal(/# prints: (.*)/.exec(shown)?.[1], step.stdout.trimEnd().split('\n').at(-1));
        equal(/# gets (.*)/.exec(shown)?.[1], `KAFKA_BOOTSTRAP_SERVERS=${servers}`);
        match(await ottla(step, 'topics', 'list'), /orders\s+6\b/);
      });
    },
  },
  {
    name: 'the action leaves a broker with its topics and settings for the following steps',
    run: () => {
      const settings = '# A comment\nnum.partitions=4\n\nmessage.max.bytes=5000\n';
      const inputs = { port: '0', topics: 'orders:6, events\nmails', settings };
      // `npm run` passes on the `include=dev` of our .npmrc, which a user's job does not have.
      const jobEnv = { NODE_ENV: 'production', npm_config_include: '' };
      return afterAction(inputs, jobEnv, async (step) => {
        equal(step.exitCode, 0, step.stdout + step.stderr);
        const names = ['KAFKA_BOOTSTRAP_SERVERS', 'KAFKA_BROKERS', 'OTTLA_TOKEN', 'OTTLA_URL'];
        deepEqual(Object.keys(step.variables).sort(), names);
        equal(step.outputs['bootstrap-servers'], step.variables.KAFKA_BOOTSTRAP_SERVERS);
        match(await ottla(step, 'topics', 'list'), /events\s+4\b.*mails\s+4\b.*orders\s+6\b/s);
        match(readFileSync(step.outputs['log-file'] ?? '', 'utf8'), /"level":"info"/);
      });
    },
  },
  {
    name: 'the action starts a cluster with users and TLS, and hides the password',
    run: () =>
      afterAction({ port: '0', nodes: '3', users: 'alice, bob', tls: 'true' }, {}, async (step) => {
        const { KAFKA_COMMAND_CONFIG = '', KAFKA_SASL_PASSWORD, KAFKA_BROKERS } = step.variables;
        equal(KAFKA_BROKERS?.split(',').length, 3, step.stdout + step.stderr);
        ok(step.stdout.includes(`::add-mask::${KAFKA_SASL_PASSWORD}\n`));
        await ottla(step, 'topics', 'list', '--command-config', KAFKA_COMMAND_CONFIG);
      }),
  },
  {
    name: 'the inputs of the action cannot run commands',
    run: async () => {
      const value = `"'; touch hacked; $(touch hacked) \`touch hacked\``;
      await afterAction({ port: '0', export: `TEXT=${value}` }, {}, async (step) => {
        equal(step.variables.TEXT, value);
        ok(!existsSync(join(step.workspace, 'hacked')));
      });
      await afterAction({ file: 'none\n::warning::hacked' }, {}, async (step) => {
        equal(step.exitCode, 1);
        doesNotMatch(step.stdout + step.stderr, /^::warning::/m);
      });
    },
  },
  {
    name: 'the action fails with the reason if the broker cannot start',
    run: () =>
      afterAction({ port: '0', settings: 'num.partitions=many' }, {}, async (step) => {
        equal(step.exitCode, 1);
        match(step.stdout, /^::error::ottla could not start.*num\.partitions/m);
        deepEqual(step.variables, {});
      }),
  },
  {
    name: "the action takes Node.js from the tool cache if the job's is too old",
    run: async () => {
      const cache = join(runnerTemp(), 'tools');
      const older = join(runnerTemp(), 'older.js');
      writeFileSync(older, "Object.defineProperty(process.versions, 'node', { value: '18.20.0' })");
      const env = { NODE_OPTIONS: `--require ${older}`, RUNNER_TOOL_CACHE: cache };
      await afterAction({ port: '0' }, env, async ({ stdout }) => {
        match(stdout, /^::error::ottla needs Node\.js .* Run actions\/setup-node/m);
      });
      const node = join(cache, 'node', '24.1.0', process.arch, 'bin', 'node');
      mkdirSync(dirname(node), { recursive: true });
      symlinkSync(process.execPath, node);
      await afterAction({ port: '0' }, env, async (step) => {
        await ottla(step, 'ready');
      });
    },
  },
];

let shared: string | undefined;

/** All steps belong to one job, so the action builds ottla only once. */
function runnerTemp(): string {
  if (shared !== undefined) return shared;
  const { path, end } = temporaryDir();
  process.on('exit', end);
  shared = path;
  return path;
}

/** Like the runner, this waits until the step has closed its output, and ends the broker last. */
export async function afterAction(
  inputs: Strings,
  jobEnv: Strings,
  use: (step: Step) => Promise<void>,
  actionDir = ROOT,
) {
  const action = parse(readFileSync(join(actionDir, 'action.yml'), 'utf8'));
  const [{ run: script, env: stepEnv }] = action.runs.steps;
  doesNotMatch(script, /\$\{\{/);
  for (const name of Object.keys(inputs)) ok(name in action.inputs, `${name} is not an input`);
  const empty = Object.fromEntries(Object.keys(action.inputs).map((name) => [name, '']));
  const json = JSON.stringify({ ...empty, ...inputs }, undefined, 2);
  const evaluated = Object.entries<string>(stepEnv).map(([name, value]) => [
    name,
    value.replace(/\$\{\{ toJSON\(inputs\) \}\}/, () => json),
  ]);
  const workspace = mkdtempSync(join(runnerTemp(), 'workspace-'));
  const files = { GITHUB_ENV: `${workspace}.env`, GITHUB_OUTPUT: `${workspace}.output` };
  for (const file of Object.values(files)) writeFileSync(file, '');
  const runner = { ...files, GITHUB_ACTION_PATH: actionDir, RUNNER_TEMP: runnerTemp() };
  const env = { ...jobEnv, ...runner, ...Object.fromEntries(evaluated) };
  const args = ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script];
  const finished = await run('bash', args, { cwd: workspace, env, timeoutMs: 600_000 });
  const outputs = entriesIn(files.GITHUB_OUTPUT);
  try {
    if (finished.exitCode === 0) deepEqual(Object.keys(outputs), Object.keys(action.outputs));
    await use({ ...finished, workspace, variables: entriesIn(files.GITHUB_ENV), outputs });
  } finally {
    if (outputs.pid !== undefined) process.kill(-Number(outputs.pid), 'SIGKILL');
  }
}

function entriesIn(file: string): Strings {
  const entries = readFileSync(file, 'utf8').matchAll(/^([^\n]+?)<<([^\n]+)\n(.*?)\n\2$/gms);
  return Object.fromEntries([...entries].map(([, name, , value]) => [name, value]));
}

/** A following step, which knows the broker only from its variables. */
export async function ottla({ variables }: Step, ...args: string[]): Promise<string> {
  ok(variables.KAFKA_BOOTSTRAP_SERVERS);
  return (await runOrThrow(process.execPath, [COMMAND, ...args], { env: variables })).stdout;
}
