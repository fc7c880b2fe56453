/** Finds Maven, so that suites which only download jars with it need nothing but a JDK. */
import { hash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, installOnce } from './cache';
import { isInstalled, runOrThrow } from './process';

const VERSION = '3.9.11';
const ARCHIVE_URL =
  'https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/' +
  `${VERSION}/apache-maven-${VERSION}-bin.tar.gz`;
const ARCHIVE_SHA256 = '4b7195b6a4f5c81af4c0212677a32ee8143643401bc6e1e8412e6b06ea82beac';

/** Returns the command. If Maven is not installed, downloads it into the user's cache. */
export async function findMaven(): Promise<string> {
  if (await isInstalled('mvn')) return 'mvn';
  const dir = cacheDir(`maven-${VERSION}`);
  const reason = await installOnce('Maven', dir, () => download(dir));
  if (reason !== undefined) throw new Error(reason);
  return join(dir, 'bin/mvn');
}

async function download(dir: string): Promise<void> {
  const response = await fetch(ARCHIVE_URL);
  if (!response.ok) throw new Error(`${ARCHIVE_URL} has the status ${response.status}`);
  const archive = Buffer.from(await response.arrayBuffer());
  if (hash('sha256', archive) !== ARCHIVE_SHA256) {
    throw new Error(`${ARCHIVE_URL} has the wrong checksum`);
  }
  mkdirSync(dir, { recursive: true });
  await runOrThrow('tar', ['-xzf', '-', '--strip-components=1'], { cwd: dir, input: archive });
}
