/**
 * Installs Confluent's client for Node.js. Its prebuilt addon is only on GitHub, so this compiles
 * the addon against the librdkafka of conda-forge.
 */
import { mkdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { cacheDir, installFromCondaForge, installOnce } from '../../support/cache';
import { isInstalled, runOrThrow } from '../../support/process';

const VERSION = '1.11.1';
/** They share a directory, because both must load the same OpenSSL and C++ library. */
const RUNTIME_PACKAGES = ['nodejs=22', 'librdkafka=2.14.1'];
const RUNTIME_DIR = cacheDir(RUNTIME_PACKAGES.join('-').replaceAll('=', '-'));

/** The Node.js that the addon is compiled for. */
export const CONFLUENT_NODE = join(RUNTIME_DIR, 'bin', 'node');
/** The directory that contains `node_modules`. */
export const CONFLUENT_DIR = join(RUNTIME_DIR, `kafka-javascript-${VERSION}`);

/** Returns why the client is not available here, or undefined when it is installed. */
export async function missingConfluentJavaScript(): Promise<string | undefined> {
  return (
    (await installFromCondaForge('Node.js and librdkafka', RUNTIME_DIR, RUNTIME_PACKAGES)) ??
    installOnce('@confluentinc/kafka-javascript', CONFLUENT_DIR, compile)
  );
}

async function compile(): Promise<void> {
  for (const program of ['c++', 'make', 'python3']) {
    if (!(await isInstalled(program))) throw new Error(`${program} is missing`);
  }
  const headers = join(RUNTIME_DIR, 'include');
  const libraries = join(RUNTIME_DIR, 'lib');
  const env = {
    PATH: [join(RUNTIME_DIR, 'bin'), process.env.PATH].join(delimiter),
    npm_config_build_from_source: 'true',
    npm_config_nodedir: RUNTIME_DIR,
    BUILD_LIBRDKAFKA: '0',
    CKJS_LINKING: 'dynamic',
    // Unlike -I, -iquote comes before the headers of a librdkafka that the system has.
    CXXFLAGS: `-O0 -I${headers} -iquote ${join(headers, 'librdkafka')}`,
    LDFLAGS: `-L${libraries} -Wl,-rpath,${libraries}`,
  };
  mkdirSync(CONFLUENT_DIR);
  const install = ['install', '--prefix', CONFLUENT_DIR, '--no-audit', '--no-fund'];
  await runOrThrow('npm', [...install, `@confluentinc/kafka-javascript@${VERSION}`], {
    cwd: CONFLUENT_DIR,
    env,
    timeoutMs: 900_000,
  });
}
