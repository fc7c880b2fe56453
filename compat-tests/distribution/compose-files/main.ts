/** `npm run compose-files -- DIR`: runs compose files with ottla's image. See ../../README.md. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { parseArgs } from 'node:util';
import { buildSync } from 'esbuild';
import { isInstalled } from '../../support/process';
import { Project, type Setup } from './project';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { image: { type: 'string', default: 'localhost/ottla' }, logs: { type: 'string' } },
});

function composeFilesIn(dir: string): string[] {
  return readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.ya?ml$/.test(file) && statSync(join(dir, file)).isFile())
    .filter((file) => /^services:/m.test(readFileSync(join(dir, file), 'utf8')))
    .sort();
}

type Verdict = 'works' | 'FAILS' | 'invalid';

async function tryFile(setup: Setup, dir: string, file: string): Promise<[Verdict, string]> {
  const copy = mkdtempSync(join(tmpdir(), 'ottla-compose-file-'));
  const [repository = ''] = file.split(sep);
  cpSync(join(dir, repository), join(copy, repository), { recursive: true });
  const project = new Project(setup, copy, join(copy, file));
  let isPrepared = false;
  try {
    await project.prepare();
    isPrepared = true;
    return ['works', await project.check()];
  } catch (error) {
    if (isPrepared && values.logs !== undefined) {
      mkdirSync(values.logs, { recursive: true });
      writeFileSync(join(values.logs, `${file.replaceAll(sep, '_')}.log`), await project.logs());
    }
    return [isPrepared ? 'FAILS' : 'invalid', (error as Error).message];
  } finally {
    if (isPrepared) await project.remove();
    rmSync(copy, { recursive: true, force: true });
  }
}

async function main(): Promise<number> {
  const [dir, ...named] = positionals;
  if (dir === undefined) {
    console.error('usage: npm run compose-files -- DIR [FILE…] [--image NAME] [--logs DIR]');
    return 2;
  }
  const bundle = mkdtempSync(join(tmpdir(), 'ottla-compose-client-'));
  const client = join(bundle, 'client.js');
  buildSync({
    entryPoints: [join(__dirname, 'client.ts')],
    bundle: true,
    platform: 'node',
    outfile: client,
  });
  const compose: Setup['compose'] = (await isInstalled('docker-compose'))
    ? ['docker-compose']
    : ['docker', 'compose'];
  const counts = { works: 0, FAILS: 0, invalid: 0 };
  for (const file of named.length > 0 ? named : composeFilesIn(dir)) {
    const [verdict, reason] = await tryFile({ image: values.image, compose, client }, dir, file);
    counts[verdict]++;
    console.log(`${verdict.padEnd(8)}${file}: ${reason.replace(/\s+/g, ' ')}`);
  }
  rmSync(bundle, { recursive: true });
  console.log(`${counts.works} work, ${counts.FAILS} fail, ${counts.invalid} are invalid`);
  return counts.FAILS > 0 || counts.works === 0 ? 1 : 0;
}

// kafkajs keeps timers after a failed connection.
void main().then((exitCode) => process.exit(exitCode));
