import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dir, send, stop, substitute } from './zookeeper-setup';

const JOIN = { kind: 'join', chroot: '', address: 'a', settings: {} };
const getClustersFile = () => join(dir, 'zk0/ottla/clusters.json');

test.each(['[{', '[{}]'])('the substitute names a corrupt file with %s', async (text) => {
  const file = getClustersFile();
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  await expect(substitute()).rejects.toThrow(`${file} is corrupt`);
});

test('a broker is admitted only once its cluster is on disk', async () => {
  const server = await substitute();
  const file = getClustersFile();
  // A directory in its place makes the file unwritable, even for root.
  mkdirSync(file, { recursive: true });
  expect(await send(JOIN)).toHaveProperty('error');

  rmSync(file, { recursive: true });
  const { clusterId } = (await send(JOIN)).admission;
  expect(readFileSync(file, 'utf8')).toContain(clusterId);

  await stop(server);
  await substitute();
  expect(await send({ kind: 'list', chroot: '' })).toMatchObject({ clusterId });
});

test('the substitute can be stopped twice', async () => {
  const server = await substitute();
  await server.stop();
  await expect(server.stop()).resolves.toBeUndefined();
});
