/** A broker on real file systems that get full, become read-only or are not mounted. */
import { deepStrictEqual, match, ok, rejects } from 'node:assert';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../../src/base/system-error';
import { type OttlaProcess, startOttla, temporaryDir } from '../../support/ottla';
import { runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { TopicClient } from '../../support/topic-client';

/** GitHub's jobs do not run as root, but may use sudo. Elsewhere, a test must not do that. */
const runAsRoot = (program: string, ...args: string[]) =>
  process.env.GITHUB_ACTIONS ? runOrThrow('sudo', [program, ...args]) : runOrThrow(program, args);

export const suite: OwnBrokersSuite = {
  name: 'disks',
  broker: 'own',
  missing: async () => {
    const dir = temporaryDir();
    const mount = 'mount -t tmpfs tmpfs "$0" && umount "$0"';
    try {
      await runAsRoot('sh', '-c', mount, dir.path);
      return undefined;
    } catch (error) {
      return `it needs the right to mount a tmpfs: ${errorMessage(error)}`;
    } finally {
      dir.end();
    }
  },
  cases: [
    { name: 'a broker exits when its only disk is full, and loses nothing', run: on(fullDisk) },
    { name: 'a broker does not start until its second disk is mounted', run: on(unmountedDisk) },
    { name: 'a broker serves its first disk if the second is read-only', run: on(readOnlyDisk) },
  ],
};

interface Disks {
  /** A directory on the usual disk. */
  readonly plain: string;
  /** The mount point of a file system of 512 KiB. */
  readonly small: string;
  start(...dirs: readonly string[]): Promise<OttlaProcess>;
}

function on(body: (place: Disks) => Promise<void>): () => Promise<void> {
  return async () => {
    const dir = temporaryDir();
    const small = join(dir.path, 'small');
    const nodes: OttlaProcess[] = [];
    const start = async (...dirs: readonly string[]): Promise<OttlaProcess> => {
      const node = await startOttla(dir.path, ['--set', `log.dirs=${dirs.join(',')}`]);
      nodes.push(node);
      return node;
    };
    mkdirSync(small);
    await runAsRoot('mount', '-t', 'tmpfs', '-o', 'size=512k', 'tmpfs', small);
    try {
      await body({ plain: join(dir.path, 'plain'), small, start });
    } finally {
      for (const node of nodes) await node.stop('SIGKILL');
      await runAsRoot('umount', small);
      dir.end();
    }
  };
}

const topicOf = (node: OttlaProcess, partitions: number) =>
  new TopicClient(node.bootstrapServers, 't', partitions);

async function fullDisk({ small, start }: Disks): Promise<void> {
  const node = await start(small);
  const topic = topicOf(node, 1);
  await topic.create();
  let acknowledged = 0;
  await rejects(async () => {
    for (; ; acknowledged++) await topic.writeToAll(`<${acknowledged}>`.padEnd(50_000));
  });
  await node.server.ended;
  deepStrictEqual(node.server.exitCode, 1);
  match(node.server.stderr, /^ottla: This node cannot work without .*ENOSPC/m);
  await runAsRoot('mount', '-o', 'remount,size=4m', small);
  const again = topicOf(await start(small), 1);
  ok(acknowledged > 0);
  deepStrictEqual(await again.countPartitionsWith(`<${acknowledged - 1}>`), 1);
  await again.writeToAll('more');
}

/**
 * Leaves partition 0 in the plain directory and partition 1 on the small disk, each with a record.
 */
async function fillBoth({ plain, small, start }: Disks): Promise<void> {
  const node = await start(plain, small);
  await topicOf(node, 2).create();
  await topicOf(node, 2).writeToAll('kept');
  await node.stop();
}

async function unmountedDisk(place: Disks): Promise<void> {
  const { plain, small, start } = place;
  await fillBoth(place);
  // A tmpfs loses its files when it is unmounted. So an empty one hides it instead.
  await runAsRoot('mount', '-t', 'tmpfs', 'tmpfs', small);
  try {
    await rejects(start(plain, small), /ended with exit code 2.*A log directory is missing: t-1/s);
    deepStrictEqual(readdirSync(small), []);
  } finally {
    await runAsRoot('umount', '--lazy', small);
  }
  deepStrictEqual(await topicOf(await start(plain, small), 2).countPartitionsWith('kept'), 2);
}

async function readOnlyDisk(place: Disks): Promise<void> {
  const { plain, small, start } = place;
  await fillBoth(place);
  await runAsRoot('mount', '-o', 'remount,ro', small);
  const node = await start(plain, small);
  match(node.server.stderr, /EROFS.*log directory is offline/);
  await topicOf(node, 1).writeToAll('more');
  await rejects(topicOf(node, 2).writeToAll('refused'));
  await node.stop();
  await runAsRoot('mount', '-o', 'remount,rw', small);
  deepStrictEqual(await topicOf(await start(plain, small), 2).countPartitionsWith('kept'), 2);
}
