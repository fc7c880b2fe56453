/** Installs the frameworks that only long tests need. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, installOnce } from '../../support/cache';
import { confluentPython, missingConfluentKafka } from '../../support/confluent-kafka';
import { buildGoProgram } from '../../support/go';
import { runOrThrow } from '../../support/process';

const PYTHON_PACKAGES = [
  'faststream==0.7.8',
  'aiokafka==0.15.0',
  'kafka-python==3.0.13',
  'quixstreams==3.28.1',
  'psycopg[binary]==3.3.11',
];
const GO_SOURCE = join(__dirname, 'go');
const timeoutMs = 600_000;

/** The snippets of docs/guides/clients.md. */
export const SNIPPETS_DIR = join(__dirname, '../../../examples/clients');

/** Returns the files that are compiled into a host: its services and the snippets. */
export function listSources(language: 'go' | 'java'): string[] {
  const dirs = [join(__dirname, language), join(SNIPPETS_DIR, language)];
  return dirs.flatMap((dir) => readdirSync(dir).map((file) => join(dir, file)));
}

function dirFor(language: string, contents: readonly string[]): string {
  const hash = createHash('sha256').update(contents.join()).digest('hex').slice(0, 8);
  return cacheDir(`services-${language}-${hash}`);
}

const GO_DIR = dirFor(
  'go',
  listSources('go').map((file) => readFileSync(file, 'utf8')),
);
export const GO_HOST = join(GO_DIR, 'host');
/** A directory for PYTHONPATH, because Quix Streams needs its own version of confluent-kafka. */
export const PYTHON_FRAMEWORKS = dirFor('python', PYTHON_PACKAGES);

export const missingPythonFrameworks = async () =>
  (await missingConfluentKafka()) ??
  installOnce('the Python frameworks and clients', PYTHON_FRAMEWORKS, async () => {
    const install = ['-m', 'pip', 'install', '--quiet', '--target', PYTHON_FRAMEWORKS];
    await runOrThrow(confluentPython, [...install, ...PYTHON_PACKAGES], { timeoutMs });
  });

export const missingGoHost = () =>
  buildGoProgram('the Go clients', { sourceDir: GO_SOURCE, file: GO_HOST });
