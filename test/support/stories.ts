/**
 * Runs stories: text files with inputs (lines that start with `> `) and the expected results of
 * each input. With `STORIES=write` the results replace the expected ones. Review the difference
 * before you commit it.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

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
    if (isInput) lines.push(...(await runInput(line.slice(2))).map((result) => `  ${result}`));
  }
  return lines.join('\n');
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
