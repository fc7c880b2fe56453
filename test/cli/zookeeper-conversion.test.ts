/** Tests the advice for a `server.properties` file of a broker that used ZooKeeper. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { explainConversion } from '../../src/cli/start/zookeeper';

test('lists the lines to delete in a UTF-16 file, as PowerShell writes it', () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-'));
  try {
    const file = join(dir, 'server.properties');
    writeFileSync(file, '\ufeffbroker.id=1\r\nzookeeper.connect=zk:2181\r\n', 'utf16le');
    expect(explainConversion(file)).toContain('line 2: zookeeper.connect');
  } finally {
    rmSync(dir, { recursive: true });
  }
});
