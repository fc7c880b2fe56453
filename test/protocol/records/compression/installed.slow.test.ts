import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { run } from '../../../../compat-tests/support/process';
import { ROOT } from '../../../support/root';

const { dependencies } = require('../../../../package.json');

/** The worker thread compresses the larger value. */
const SCRIPT = `
  const codecs = ['lz4', 'snappy', 'zstd'];
  const topics = codecs.map((topic) => ({ topic, settings: { 'compression.type': topic } }));
  require('./dist').startBroker({ topics }).then(async (broker) => {
    for (const topic of codecs) {
      await broker.produce(topic, [{ value: 'tea' }]);
      await broker.produce(topic, [{ value: 'tea '.repeat(200_000) }]);
      console.log(topic, (await broker.messages(topic)).length);
    }
    await broker.stop();
  });`;

test('the build contains the codecs, so users need not install their package', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ottla-installed-'));
  try {
    cpSync(join(ROOT, 'dist'), join(cwd, 'dist'), { recursive: true });
    for (const name of Object.keys(dependencies)) {
      const link = join(cwd, 'node_modules', name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(join(ROOT, 'node_modules', name), link, 'junction');
    }
    expect(dependencies).not.toHaveProperty('compress-utils');
    const { stdout, stderr } = await run(process.execPath, ['-e', SCRIPT], { cwd });
    expect({ stdout, stderr }).toEqual({ stdout: 'lz4 2\nsnappy 2\nzstd 2\n', stderr: '' });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
});
