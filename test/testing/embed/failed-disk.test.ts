/** An embedded cluster loses its data folder. */
import { rmSync } from 'node:fs';
import { temporaryFolder } from '../../../compat-tests/support/ottla';
import { startCluster } from '../../../src';

test('a cluster rejects `failed`, and can still be stopped', async () => {
  const folder = temporaryFolder();
  const cluster = await startCluster({ dataFolder: folder.path, logLevel: 'silent' });
  try {
    rmSync(folder.path, { recursive: true, maxRetries: 3 });
    await expect(cluster.createTopics(['new'])).rejects.toThrow();
    await expect(cluster.failed).rejects.toThrow('This node cannot work without');
  } finally {
    await cluster.stop();
    folder.end();
  }
}, 60_000);
