/** The variables of ZooKeeper's images, and the forms of its address. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  isZooKeeper,
  mayHaveLoginsOrAcls,
  prepareSubstituteDir,
  readZooKeeperConfig,
} from '../../../src/cli/container/zookeeper/config';
import { parseConnect } from '../../../src/cli/container/zookeeper/messages';
import { getUserDirPath } from '../../../src/cli/shared/user-dir';
import { silentLogger } from '../../../src/platform/logging/logger';
import { skipOnWindows } from '../../support/skip';

test.each([
  [{ ZOOKEEPER_CLIENT_PORT: '2181', KAFKA_OPTS: '-Dx=y' }, true],
  [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, true],
  [{ ZOO_MY_ID: '1' }, true],
  [{ JVMFLAGS: '-Djava.security.auth.login.config=/jaas.conf' }, true],
  [{}, false],
  [{ ZOOKEEPER_PORT: 'tcp://10.0.0.1:2181', ZOOKEEPER_SERVICE_HOST: '10.0.0.1' }, false],
  [{ ALLOW_ANONYMOUS_LOGIN: 'yes', KAFKA_CFG_ZOOKEEPER_CONNECT: 'zk:2181' }, false],
])('with %j, that the container is ZooKeeper is %s', (variables, expected) => {
  expect(isZooKeeper(variables)).toBe(expected);
});

test.each([
  { ZOOKEEPER_SERVER_ID: '2', ZOOKEEPER_SERVERS: 'a:2888:3888;b:2889:3889;c:2890:3890' },
  { ZOO_SERVER_ID: '2', ZOO_SERVERS: 'a:2888:3888,b:2889:3889,c:2890:3890' },
  { ZOO_SERVER_ID: '2', ZOO_SERVERS: 'c:2890:3890::3,a:2888:3888::1,b:2889:3889::2' },
  {
    ZOO_MY_ID: '2',
    ZOO_SERVERS:
      'server.1=a:2888:3888;2181 server.2=b:2889:3889:participant;0.0.0.0:2181 ' +
      'server.3=c:2890:3890;2181',
  },
])('%j is the second of three servers', (variables) => {
  const { self, ensemble, clientPort } = readZooKeeperConfig(variables);
  expect(self).toMatchObject({ id: 2, host: 'b', quorumPort: 2889, electionPort: 3889 });
  expect([clientPort, ...ensemble.map(({ host }) => host)]).toEqual([2181, 'a', 'b', 'c']);
});

test.each([
  [{ ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_PASSWORDS: 'secret' }, ['ZOO_ENABLE_AUTH']],
  [{ ZOO_ENABLE_AUTH: 'no', ZOO_TLS_CLIENT_ENABLE: 'false', ALLOW_ANONYMOUS_LOGIN: 'yes' }, []],
  [{ ZOO_TLS_CLIENT_ENABLE: 'true' }, ['ZOO_TLS_CLIENT_ENABLE']],
  [{ ZOOKEEPER_SECURE_CLIENT_PORT: '2182' }, ['ZOOKEEPER_SECURE_CLIENT_PORT']],
  [{ ZOOKEEPER_AUTH_PROVIDER_SASL: 'a.B' }, ['ZOOKEEPER_AUTH_PROVIDER_SASL']],
  [{ KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas.conf' }, ['KAFKA_OPTS']],
  [{ KAFKA_OPTS: '-Dzookeeper.4lw.commands.whitelist=*' }, []],
  [{ ZOO_CFG_EXTRA: 'authProvider.1=a.B' }, ['ZOO_CFG_EXTRA']],
  [{ ZOO_CFG_EXTRA: 'sslQuorum=false' }, []],
  [{ ZOOKEEPER_SSL_QUORUM: 'true' }, ['ZOOKEEPER_SSL_QUORUM']],
  [
    { KAFKA_ZOOKEEPER_SET_ACL: 'true', ZOOKEEPER_SASL_ENABLED: 'FALSE' },
    ['KAFKA_ZOOKEEPER_SET_ACL'],
  ],
  [{ KAFKA_ZOOKEEPER_PROTOCOL: 'SASL' }, ['KAFKA_ZOOKEEPER_PROTOCOL']],
  [{ KAFKA_ZOOKEEPER_PROTOCOL: 'PLAINTEXT' }, []],
])('of %j, these turn on SASL or TLS in ZooKeeper: %j', (variables, names) => {
  expect(readZooKeeperConfig(variables).securedBy).toEqual(names);
});

test('a file can turn on SASL or TLS in ZooKeeper too', () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-zoo-'));
  writeFileSync(`${dir}/zoo.cfg`, 'clientPort=1\nauthProvider.1=a.B\nsecureClientPort=2');
  const { securedBy } = readZooKeeperConfig({}, `${dir}/zoo.cfg`);
  rmSync(dir, { recursive: true });
  expect(securedBy).toEqual(['authProvider.1', 'secureClientPort']);
});

test.each([
  ['A:PLAINTEXT,SASL_SSL:SASL_SSL', false],
  ['A:SASL_SSL,SASL_SSL:SASL_SSL', true],
])('that the protocols %s hint at logins is %s', (map, expected) => {
  expect(mayHaveLoginsOrAcls({ KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: map })).toBe(expected);
});

test('a server that is missing in its ensemble does not start as one of its own', () => {
  const variables = { ZOO_MY_ID: '3', ZOO_SERVERS: 'server.1=a:1:2 server.2=b:1:2' };
  expect(() => readZooKeeperConfig(variables)).toThrow('the ensemble has only 1, 2');
});

test.each([
  ['zk', 'zk:2181', ''],
  ['a:1, b:2/kafka/one/', 'a:1 b:2', '/kafka/one'],
  ['a:1/kafka,b:2/kafka', 'a:1 b:2', '/kafka'],
  ['PLAINTEXT://zk:22181/', 'zk:22181', ''],
])('zookeeper.connect=%s', (text, servers, chroot) => {
  const parsed = parseConnect(text);
  expect(parsed.servers.map(({ host, port }) => `${host}:${port}`).join(' ')).toBe(servers);
  expect(parsed.chroot).toBe(chroot);
});

test('if its directory is unusable, the metadata goes to a temporary one that only this user can write', () => {
  const role = { ...readZooKeeperConfig({}, undefined), dataDir: `${__filename}/data` };
  expect(dirname(prepareSubstituteDir(role, silentLogger))).toBe(getUserDirPath());
});

skipOnWindows('volumes have POSIX paths').test.each([
  ['/data', [], '/var/lib/zookeeper/data/ottla'],
  [__dirname, [__dirname], `${__dirname}/ottla`],
  [`${__filename}/data`, [__dirname], '/var/lib/zookeeper/data/ottla-zookeeper'],
])('with dataDir %s, the metadata is always in a volume', (dataDir, userPaths, dir) => {
  const mounts = { userPaths, anonymousPaths: ['/kafka', '/var/lib/zookeeper/data'] };
  expect(prepareSubstituteDir({ ...readZooKeeperConfig({}), dataDir }, silentLogger, mounts)).toBe(
    dir,
  );
});

test('the AdminServer is off although a space follows false', () => {
  expect(readZooKeeperConfig({ ZOO_ADMINSERVER_ENABLED: 'false ' }).adminPort).toBeUndefined();
});
