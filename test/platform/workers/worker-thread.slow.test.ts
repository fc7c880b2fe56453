/** Test runners start embedded brokers in worker threads, and end those threads at any time. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ROOT } from '../../support/root';

const PROGRAM = `
  import { once } from 'node:events';
  import { isMainThread, parentPort, Worker } from 'node:worker_threads';
  import { nodeDisk } from './src/platform/disk/node-disk';

  async function startAndEnd() {
    const worker = new Worker(__filename);
    await once(worker, 'message');
    await worker.terminate();
  }

  async function loadForever(file) {
    for (;;) parentPort.postMessage(await file.load(0, file.length()));
  }

  if (isMainThread) startAndEnd().then(startAndEnd).then(startAndEnd);
  else for (const _ of [1, 2]) loadForever(nodeDisk().open('segment', 'read'));`;

test('the process survives the end of a worker thread that loads a file', () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-worker-'));
  try {
    symlinkSync(join(ROOT, 'node_modules'), join(dir, 'node_modules'), 'junction');
    writeFileSync(join(dir, 'segment'), Buffer.alloc(4_000_000));
    buildSync({
      stdin: { contents: PROGRAM, resolveDir: ROOT },
      bundle: true,
      platform: 'node',
      packages: 'external',
      outfile: join(dir, 'program.js'),
    });
    const { status, signal, stderr } = spawnSync(process.execPath, ['program.js'], { cwd: dir });
    expect([status, signal, `${stderr}`]).toEqual([0, null, '']);
  } finally {
    rmSync(dir, { recursive: true });
  }
});
