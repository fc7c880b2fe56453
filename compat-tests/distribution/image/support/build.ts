/** Builds the real Dockerfile. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, runOrThrow } from '../../../support/process';
import { ROOT } from '../../../testing/embed/project';
import { baseArchive } from './debian';
import type { Engine } from './engine';

const OWN_BASE = 'ottla-compat-base';
/** Testcontainers for Node.js needs a numeric tag of 8 or higher. */
const IMAGE = 'ottla-compat:8.0.0';
const timeoutMs = 1_200_000;

/**
 * Pulls the default base image, or makes a similar one if no registry responds. Returns the
 * options for `docker build`. Throws if neither is possible.
 */
export async function provideBase({ env }: Engine): Promise<string[]> {
  const dockerfile = readFileSync(join(ROOT, 'Dockerfile'), 'utf8');
  const [, base = '', version = ''] = /^ARG BASE_IMAGE=(.*node:(\d+).*)$/m.exec(dockerfile) ?? [];
  if ((await run('docker', ['pull', base], { env, timeoutMs })).exitCode === 0) return [];
  const path = 'ENV PATH=/opt/node/bin:/usr/sbin:/usr/bin:/sbin:/bin';
  const archive = await baseArchive(version);
  await runOrThrow('docker', ['import', '--change', path, archive, OWN_BASE], { env, timeoutMs });
  const proxy = process.env.NODE_EXTRA_CA_CERTS ? ['NODE_EXTRA_CA_CERTS=/etc/proxy.crt'] : [];
  return [`BASE_IMAGE=${OWN_BASE}`, ...proxy].map((each) => `--build-arg=${each}`);
}

/** Returns the name of the image. */
export async function buildImage({ env }: Engine, options: readonly string[]): Promise<string> {
  const args = ['build', '--network=host', '--force-rm', `--tag=${IMAGE}`, ...options, ROOT];
  await runOrThrow('docker', args, { env, timeoutMs });
  return IMAGE;
}
