import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportDuplicates } from '../../src/platform/duplicate-flags';

test('a file that cannot be written causes one warning, and the others get their counts', () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-duplicates-'));
  const stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    const [broken, intact] = [join(dir, 'missing/counts'), join(dir, 'counts')];
    const flags = [broken, intact].map((file) => ({ topics: ['t'], file }));
    reportDuplicates(flags, 't', 1);
    reportDuplicates(flags, 't', 2);
    expect(readFileSync(intact, 'utf8')).toBe('t 1\nt 2\n');
    expect(stderr.mock.calls).toEqual([[expect.stringMatching(/too few records.*ENOENT/)]]);
  } finally {
    stderr.mockRestore();
    rmSync(dir, { recursive: true });
  }
});
