/** How `npm run compose-files` reads the services of a compose file. */
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { roleOf } from '../../compat-tests/distribution/compose-files/services';
import { temporaryDir } from '../../compat-tests/support/ottla';

test('mounted settings are found beside files that only the container may read', () => {
  const dir = temporaryDir();
  mkdirSync(join(dir.path, 'data'), { mode: 0 });
  try {
    writeFileSync(join(dir.path, 'meta.properties'), '', { mode: 0 });
    writeFileSync(join(dir.path, 'server.properties'), 'process.roles=controller');
    const volumes = [{ type: 'bind', source: dir.path, target: '/mnt' }];
    expect(roleOf({ image: 'apache/kafka', volumes })).toBe('controller');
  } finally {
    rmdirSync(join(dir.path, 'data'));
    dir.end();
  }
});
