/**
 * Types the `sh` blocks of docs/guides/tour.md into one shell, as a reader would. Each must print
 * the `text` block that follows it, or nothing if there is none.
 */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { freePort, reserve } from '../../support/free-port';
import { temporaryDir } from '../../support/ottla';
import { isInstalled, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { untilNoError } from '../../support/until';

interface Step {
  readonly script: string;
  readonly expectedOutput: string;
}

const ROOT = resolve(__dirname, '../../..');
const FIRST_PORT_OF_PAGE = 9092;
/** Each of the three nodes has one port for clients and one for controllers. */
const PORT_COUNT = 6;

/** Matches a block whose only command changes nothing, so that a reader can repeat it. */
const READ_ONLY_SCRIPT = /^(cat|ls|ottla (consume|log dump|\w+ describe)) .*$/;

/**
 * A failed command changes the output, and so fails its step. When the shell exits, it stops the
 * jobs that a failed tour has left behind, including a paused one.
 */
const TRAPS = `
trap 'echo "exit code $?"' ERR
trap 'for pid in $(jobs -p); do kill -CONT $pid; kill $pid; done; wait' EXIT
`;

export const suite: OwnBrokersSuite = {
  name: 'tour',
  broker: 'own',
  missing: async () => ((await isInstalled('bash')) ? undefined : 'bash is not installed'),
  cases: [{ name: 'each command of the tour prints what the page shows', run: followTour }],
};

async function followTour(): Promise<void> {
  const steps = readSteps(await reserveConsecutivePorts());
  const clone = temporaryDir();
  const shell = new Server('bash', [], { NODE_EXTRA_CA_CERTS: '' }, clone.path, 'pipe');
  try {
    for (const name of ['dist', 'examples']) symlinkSync(join(ROOT, name), join(clone.path, name));
    shell.write(TRAPS);
    for (const step of steps) await checkStep(shell, step);

    // The supervisor restarts a crashed node, so the steps may not notice a crash.
    const log = readFileSync(join(clone.path, 'build/tour/cluster.log'), 'utf8');
    const crashedNodes = log.match(/node \d(?= stopped unexpectedly)/g);
    deepStrictEqual(crashedNodes, ['node 3'], `only the killed node may stop:\n${log}`);
  } finally {
    await shell.stop();
    clone.end();
  }
}

/** Returns the first port of a free range for `ottla cluster --port`. */
async function reserveConsecutivePorts(): Promise<number> {
  for (;;) {
    const firstPort = await freePort();
    let count = 1;
    while (count < PORT_COUNT && (await reserve(firstPort + count))) count++;
    if (count === PORT_COUNT) return firstPort;
  }
}

function readSteps(firstPort: number): Step[] {
  const movePort = (port: string): string => `${Number(port) - FIRST_PORT_OF_PAGE + firstPort}`;
  const page = readFileSync(join(ROOT, 'docs/guides/tour.md'), 'utf8');
  const stepPattern = /^```sh\n([^`]+)\n```(?:\n\n```text\n([^`]+)\n```)?$/gm;
  ok(!page.replace(stepPattern, '').includes('```'), 'each code block must belong to a step');

  const matches = [...page.replace(/\b909\d\b/g, movePort).matchAll(stepPattern)];
  return matches.map(([, script = '', expectedOutput = '']) => ({ script, expectedOutput }));
}

async function checkStep(shell: Server, { script, expectedOutput }: Step): Promise<void> {
  const compareOutput = async (): Promise<void> => {
    const output = await runScript(shell, script);
    const message = [
      `$ ${script}\n${output}`,
      `The page shows:\n${expectedOutput}`,
      `Standard error:\n${shell.stderr}`,
    ].join('\n');
    strictEqual(normalize(output), normalize(expectedOutput), message);
  };

  if (!READ_ONLY_SCRIPT.test(script)) {
    await compareOutput();
    return;
  }
  // Rebalances, elections and compaction finish in the background, so the page tells the reader to
  // look again.
  await untilNoError(compareOutput);
}

/** Returns the standard output. The script cannot read the input that is meant for the shell. */
async function runScript(shell: Server, script: string): Promise<string> {
  const startIndex = shell.stdout.length;
  const endMarker = randomUUID();
  shell.write(`{\n${script}\n} < /dev/null\necho ${endMarker}\n`);
  await shell.until(new RegExp(`${endMarker}\n`));
  return shell.stdout.slice(startIndex, shell.stdout.indexOf(endMarker));
}

/** Masks what the page says will differ: timestamps, process ids and producer ids. */
function normalize(output: string): string {
  return output
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>')
    .replace(/process \d+/g, 'process <id>')
    .replace(/(?<timeAndEpoch><time> +\d+ +)\d+ +/g, '$<timeAndEpoch><producer> ')
    .trimEnd();
}
