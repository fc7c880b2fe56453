import { join } from 'node:path';
import { temporaryDir } from '../../../compat-tests/support/ottla';
import { openLogFile } from '../../../src/platform/logging/log-file';

test('a log file that can no longer be written causes one warning, and no error', () => {
  const dir = temporaryDir();
  const append = openLogFile(join(dir.path, 'log'));
  dir.end();
  const stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    append('first\n');
    append('second\n');
    expect(stderr.mock.calls).toEqual([[expect.stringMatching(/Cannot write.*ENOENT/)]]);
  } finally {
    stderr.mockRestore();
  }
});
