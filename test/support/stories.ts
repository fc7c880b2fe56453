/**
 * Runs stories: text files with inputs (lines that start with `> `) and the expected results of
 * each input. With `STORIES=write` the results replace the expected ones. Review the difference
 * before you commit it.
 *
 * `> given A; B` runs several inputs that prepare a story, and shows only their last result.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { NamedTimers } from '../../src/state-machine/timers';

/** Executes one input and returns its results, one per line. */
export type StoryRunner = (input: string) => Promise<readonly string[]>;

/**
 * Creates a test for each story in the directory. Its first line (`# …`) is the name of the test.
 */
export function runStories(dir: string, begin: () => StoryRunner): void {
  const names = readdirSync(dir).filter((name) => name.endsWith('.story'));
  if (names.length === 0) throw new Error(`${dir} has no stories`);
  for (const name of names) {
    const path = join(dir, name);
    const written = readFileSync(path, 'utf8');
    for (const story of written.split(/^(?=# )/m)) {
      test(`${titleOf(story)} (${basename(path)})`, async () => {
        const actual = await run(story, begin());
        if (process.env.STORIES === 'write') replaceIn(path, story, actual);
        else expect(actual).toBe(story);
      });
    }
  }
}

async function run(story: string, runInput: StoryRunner): Promise<string> {
  const lines: string[] = [];
  for (const line of story.split('\n')) {
    const isInput = line.startsWith('> ');
    if (isInput || line.startsWith('#') || line === '') lines.push(line);
    if (!isInput) continue;
    for (const result of await runLine(line.slice(2), runInput)) lines.push(`  ${result}`);
  }
  return lines.join('\n');
}

async function runLine(line: string, runInput: StoryRunner): Promise<readonly string[]> {
  const inputs = /^given (.+)/.exec(line)?.[1]?.split('; ');
  if (inputs === undefined) return await runInput(line);
  return (await runInputs(runInput, ...inputs)).slice(-1);
}

/** Returns the results of all inputs. Fails if one of them reports a bug. */
export async function runInputs(runInput: StoryRunner, ...inputs: string[]): Promise<string[]> {
  const results: string[] = [];
  for (const input of inputs) results.push(...(await runInput(input)));
  expect(results.join('\n')).not.toContain('BUG');
  return results;
}

/** The timers of a coordinator, without the one for expiration, which always runs. */
export function formatTimers(timers: NamedTimers, nowMs: number): string {
  const texts = timers
    .deadlines()
    .map(([name, atMs]) => `${JSON.parse(name).join(' ')} in ${atMs - nowMs} ms`)
    .filter((text) => !text.startsWith('expiration'));
  return texts.sort().join(', ') || 'none';
}

function titleOf(story: string): string {
  const first = story.split('\n', 1)[0] ?? '';
  if (!first.startsWith('# ')) throw new Error(`a story begins with "# ", not with "${first}"`);
  return first.slice(2);
}

function replaceIn(path: string, story: string, actual: string): void {
  writeFileSync(
    path,
    readFileSync(path, 'utf8').replace(story, () => actual),
  );
}
