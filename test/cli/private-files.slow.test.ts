/** Other users of the machine cannot read the files in which ottla keeps secrets. */
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

const pathsIn = (dir: string): string[] =>
  readdirSync(place.path(dir), { recursive: true, encoding: 'utf8' }).map((name) =>
    join(place.path(dir), name),
  );

/** The metadata, and all files that contain the password. */
function secretPaths(dir: string): string[] {
  const paths = pathsIn(dir).filter(
    (path) =>
      /__cluster_metadata|bootstrap\.checkpoint/.test(path) ||
      (statSync(path).isFile() && readFileSync(path).includes('hunter2')),
  );
  expect(paths.length).toBeGreaterThan(1);
  return paths;
}

const openToOthers = (dir: string): string[] =>
  secretPaths(dir).filter((path) => (statSync(path).mode & 0o077) !== 0);

test('the files of a cluster are private, even if others could read them before', async () => {
  const secret = 'delegation.token.secret.key=hunter2';
  const args = ['--nodes', '1', '--port', '0', '--data', 'cluster', '--set', secret];
  await (await place.cluster(...args)).stop();
  expect(openToOthers('cluster')).toEqual([]);
  place.write('cluster/node-1/bootstrap.checkpoint', '');
  for (const path of secretPaths('cluster')) chmodSync(path, 0o755);
  await (await place.cluster(...args)).stop();
  expect(openToOthers('cluster')).toEqual([]);
}, 120_000);

test('storage format resolves placeholders, and writes the first users to a private file', async () => {
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    'controller.listener.names=CONTROLLER',
    'listeners=PLAINTEXT://localhost:1,CONTROLLER://localhost:2',
    'config.providers=file',
    'config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider',
    `log.dirs=\${file:values:directory}`,
    `ssl.key.password=\${file:values:only.at.the.start}`,
  ];
  place.write('server.properties', lines.join('\n'));
  place.write('values', 'directory=formatted\nalice=hunter2');
  const { stderr } = await place.run(
    ...['storage', 'format', '--config', 'server.properties', '--standalone'],
    ...['--cluster-id', '5L6g3nShT-eMCtK--X86sw'],
    ...['--add-scram', `SCRAM-SHA-256=[name=alice,password=\${file:values:alice}]`],
  );
  expect(stderr).toBe('');
  expect(openToOthers('formatted')).toEqual([]);
}, 120_000);
