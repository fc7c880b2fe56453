/** Tests how `ottla cluster` treats a `cluster.json` that it cannot use. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCluster } from '../../src/cli/commands/cluster';

test.each([
  '{"clusterId":',
  'null',
  '{}',
  '',
  '{"clusterId":"a","nodes":[]}',
  '{"clusterId":"a","nodes":[null]}',
])('names the file if it contains %s', async (text) => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-cluster-'));
  const file = join(dir, 'cluster.json');
  try {
    writeFileSync(file, text);
    await expect(runCluster({ data: dir })).rejects.toThrow(`${file} is corrupt`);
  } finally {
    rmSync(dir, { recursive: true });
  }
});
