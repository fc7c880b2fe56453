/** An embedded cluster loses its data directory. */
import { rmSync } from 'node:fs';
import { temporaryDir } from '../../../compat-tests/support/ottla';
import { startCluster } from '../../../src';
import { skipOnWindows } from '../../support/skip';

const testRemoval = skipOnWindows('Windows may refuse to remove a directory with open files').test;

testRemoval(
  'a cluster rejects `failed`, and can still be stopped',
  async () => {
    const dir = temporaryDir();
    const cluster = await startCluster({ dataDir: dir.path, logLevel: 'silent' });
    try {
      rmSync(dir.path, { recursive: true, maxRetries: 3 });
      await expect(cluster.createTopics(['new'])).rejects.toThrow();
      await expect(cluster.failed).rejects.toThrow('This node cannot work without');
    } finally {
      await cluster.stop();
      dir.end();
    }
  },
  60_000,
);
