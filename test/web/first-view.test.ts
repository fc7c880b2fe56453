/** Checks the page as `scripts/build.js` has built it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const DIR = join(__dirname, '../../dist/console');
const names = readdirSync(DIR).filter((name) => !name.startsWith('.'));
const textOf = (name: string) => readFileSync(join(DIR, name), 'utf8');

test('the first view needs at most 100 kB gzipped', () => {
  const messages = names.filter((name) => name.startsWith('messages-'));
  expect(messages).toHaveLength(1);
  const needed = new Set(['index.html', ...messages]);
  for (const name of needed) {
    // What `import()` names loads later.
    const references = textOf(name).matchAll(/(?:from|import|src=|href=)"(?:\.\/)?([\w-]+\.\w+)"/g);
    for (const [, other = ''] of references) needed.add(other);
  }
  expect([...needed]).toEqual(
    expect.arrayContaining(['main.js', 'main.css', expect.stringMatching(/^chunk-/)]),
  );
  const bytes = [...needed].reduce((sum, name) => sum + gzipSync(textOf(name)).length, 0);
  expect(bytes).toBeLessThanOrEqual(100_000);
});

test('the page refers to no other host', () => {
  const urls = names
    .filter((name) => name !== 'licenses.txt')
    .flatMap((name) => textOf(name).match(/(\b(https?|wss?):|["'(])\/\/\w[\w./-]*/g) ?? []);
  // The names of XML namespaces look like URLs, but nothing loads them.
  expect(urls.filter((url) => !url.startsWith('http://www.w3.org/'))).toEqual([]);
});

test('the package has the licenses of the libraries in the page', () => {
  expect(textOf('licenses.txt')).toMatch(/^preact\n\n.*MIT/m);
  expect(textOf('licenses.txt')).toMatch(/^@preact\/signals-core\n/m);
});
