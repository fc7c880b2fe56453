// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Kafka's placeholders
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { planOf } from '../../src/broker/plan/node-plan';
import { prepareClientAccess } from '../../src/cli/client-files';
import { toNodeOptions } from '../../src/cli/commands/start-options';
import { createClusterClient } from '../../src/cli/shared/connect';
import { planClusters } from '../../src/cli/start/sources';
import { startBroker, startCluster } from '../../src/index';
import { nodeFiles, nodePlatform } from '../../src/platform/node';
import { resolvePlaceholders } from '../../src/settings/config-providers';
import { Sandbox } from '../cli/command';
import { propertiesOf } from '../cli/properties';
import { skipOnWindows } from '../support/skip';

const place = new Sandbox();
const platform = nodePlatform({ keepsProcessAlive: false });
beforeAll(() => {
  for (const dir of ['allowed', 'allowed-not']) mkdirSync(place.path(dir));
  place.write('allowed/secrets.properties', 'admin=hunter2\nwith\\:colon=${env:PASSWORD}');
  place.write('allowed/admin', 'hunter2\n');
  place.write('allowed/notepad', '\ufeffadmin=hunter2\r\n');
  writeFileSync(place.path('allowed/powershell'), '\ufeffhunter2', 'utf16le');
  place.write('allowed-not/admin', 'admin=hunter2');
  process.env.OTTLA_TEST_PASSWORD = 'hunter2';
});
afterAll(() => {
  delete process.env.OTTLA_TEST_PASSWORD;
  return place.end();
});

const PACKAGE = 'org.apache.kafka.common.config.provider';
const ENV = {
  'config.providers': 'env',
  'config.providers.env.class': `${PACKAGE}.EnvVarConfigProvider`,
};
const ALL = {
  ...ENV,
  'config.providers': 'env, file,dir',
  'config.providers.env.param.allowlist.pattern': 'PASS.*',
  'config.providers.file.class': `${PACKAGE}.FileConfigProvider`,
  'config.providers.file.param.allowed.paths': place.path('allowed'),
  'config.providers.dir.class': `${PACKAGE}.DirectoryConfigProvider`,
  'config.providers.dir.param.allowed.paths': place.path('allowed'),
};
const SECRET = 'delegation.token.secret.key';
const variables = { PASSWORD: 'hunter2', MY_PASSWORD: 'hunter2' };

/** `@` stands for the temporary directory. */
function resolved(text: string, more: object = {}, name = SECRET): string | undefined {
  const given = { ...ALL, ...more, [name]: text.replaceAll('@', place.dir) };
  const sources = { files: nodeFiles, variables };
  return resolvePlaceholders(new Map(Object.entries(given)), sources).get(name);
}

test.each([
  ['a ${env:PASSWORD} b ${env:PASSWORD}', 'a hunter2 b hunter2'],
  ['${file:@/allowed/secrets.properties:admin}', 'hunter2'],
  ['${file:@/allowed/secrets.properties:with:colon}', '${env:PASSWORD}'],
  ['${dir:@/allowed:admin}', 'hunter2\n'],
  ['${file:@/allowed/notepad:admin}', 'hunter2'],
  ['${dir:@/allowed:powershell}', 'hunter2'],
  ['$1 ${name} {a:b}', '$1 ${name} {a:b}'],
  ['user_a="p${w" user_b="x:y}"', 'user_a="p${w" user_b="x:y}"'],
  ['${env:PASSWORD} pa${ss:word', 'hunter2 pa${ss:word'],
])('%s becomes %j', (text, value) => {
  expect(resolved(text)).toBe(value);
});

test.each([
  ['${env:PASSPORT}', 'set this environment variable'],
  ['${env:toString}', 'set this environment variable'],
  ['${env:MY_PASSWORD}', 'allowlist.pattern'],
  ['${env:path:PASSWORD}', 'colon'],
  ['${vault:PASSWORD}', 'missing in config.providers'],
  ['${ env:PASSWORD}', 'missing in config.providers'],
  ['${vault:${env:PASSWORD}}', 'incomplete or nested'],
  ['${env:PASSWORD', 'incomplete or nested'],
  ['${env:${env:PASSWORD}}', 'incomplete or nested'],
  ['${file:@/allowed/secrets.properties:constructor}', 'no such key'],
  ['${file:@/allowed/missing:admin}', 'inside allowed.paths'],
  ['${file:@/allowed-not/admin:admin}', 'inside allowed.paths'],
  ['${file:@/allowed/../allowed-not/admin:admin}', 'inside allowed.paths'],
  ['${dir:@/allowed:..}', 'inside allowed.paths'],
  ['${dir:@/allowed:../allowed-not/admin}', 'the name of a file'],
])('%s never becomes a password', (text, reason) => {
  expect(() => resolved(text)).toThrow(reason);
});

test.each([
  [{ 'config.providers': 'env,va/ult' }, 'use letters'],
  [{ 'config.providers.env.class': 'com.example.EnvVarConfigProvider' }, 'is com.example'],
  [{ 'config.providers.dir.param.allowed.path': '/' }, 'the only parameter is'],
  [{ 'config.providers.dir.param.allowed.paths': 'relative' }, 'absolute path that exists'],
  [{ 'config.providers.env.param.allowlist.pattern': '(' }, 'allowlist.pattern is invalid'],
])('the definition %j is an error', (more, reason) => {
  expect(() => resolved('text', more)).toThrow(reason);
});

const testWithLinks = skipOnWindows('symbolic links need a privilege on Windows').test;

testWithLinks('a symbolic link works only if its target is inside allowed.paths', () => {
  symlinkSync(place.path('allowed/admin'), place.path('allowed/in'));
  symlinkSync(place.path('allowed-not/admin'), place.path('allowed/out'));
  expect(resolved('${dir:@/allowed:in}')).toBe('hunter2\n');
  expect(() => resolved('${file:@/allowed/out:admin}')).toThrow('inside allowed.paths');
  expect(() => resolved('${dir:@/allowed:out}')).toThrow('inside allowed.paths');
});

test('a provider without a class is an error only if a placeholder needs it', () => {
  const more = { 'config.providers': 'env,vault' };
  expect(resolved('${env:PASSWORD}', more)).toBe('hunter2');
  expect(() => resolved('${vault:PASSWORD}', more)).toThrow('config.providers.<name>.class');
});

test('the error for an invalid value shows the placeholder instead of the value', () => {
  expect(() => resolved('${env:PASSWORD}', {}, 'num.partitions')).toThrow(
    /^The value of \$\{env:PASSWORD\} is not valid for num.partitions: correct it.$/,
  );
});

test('the error for an invalid value does not show a password next to the placeholder', () => {
  expect(() => resolved('http://ann:a#b@${env:PASSWORD}', {}, 'ottla.registry.url')).toThrow(
    /^The value of \$\{env:PASSWORD\} is not valid for ottla.registry.url: correct it.$/,
  );
});

describe('every source of settings', () => {
  const lines = (settings: object) => Object.entries(settings).map((pair) => pair.join('='));
  const file = (name: string, text: string): string => {
    place.write(name, text);
    return place.path(name);
  };
  const setup = (options: object, shell: NodeJS.ProcessEnv = {}) =>
    propertiesOf(options, { ...variables, ...shell }, platform.log);
  const IMAGE = {
    KAFKA_CONFIG_PROVIDERS: 'env',
    KAFKA_CONFIG_PROVIDERS_ENV_CLASS: ENV['config.providers.env.class'],
  };

  test('a file and --set can use the providers of each other, also for listeners', async () => {
    const text = `${lines(ENV)[0]}\nlisteners=PLAINTEXT://localhost:\${env:PORT}`;
    const set = [lines(ENV)[1], `${SECRET}=\${env:PASSWORD}`];
    const properties = await setup({ file: file('a.properties', text), set }, { PORT: '7' });
    expect(properties.get(SECRET)).toBe('hunter2');
    expect(properties.get('listeners')).toContain('PLAINTEXT://localhost:7');
  });

  test('--env replaces placeholders in settings, in lists of users and in the JAAS file', async () => {
    const jaas = 'x.KafkaServer { PlainLoginModule required a="${pw}" b="${env:PASSWORD}"; };';
    const option = `-Djava.security.auth.login.config=${file('jaas.conf', jaas)}`;
    const shell = {
      ...IMAGE,
      PORT: '7',
      KAFKA_LISTENERS: 'PLAINTEXT://localhost:${env:PORT}',
      KAFKA_CLIENT_USERS: 'alice',
      KAFKA_CLIENT_PASSWORDS: '${env:PASSWORD}',
    };
    const properties = await setup(
      { env: true },
      { ...shell, KAFKA_OPTS: `-Dpw=secret ${option}` },
    );
    expect([...properties.values()].join()).not.toContain('${');
    expect(properties.get('ottla.format.add.scram')).toContain('password="hunter2"');
    expect(properties.get('listener.name.x.sasl.jaas.config')).toContain('a="secret" b="hunter2"');
    await expect(setup({ env: true }, { ...shell, KAFKA_OPTS: option })).rejects.toThrow('-Dpw=');
  });

  test('a compose file uses the variables of its service', async () => {
    const environment = {
      ...IMAGE,
      PASSWORD: 'own',
      KAFKA_DELEGATION_TOKEN_SECRET_KEY: '$${env:PASSWORD}',
    };
    const text = JSON.stringify({ services: { kafka: { image: 'apache/kafka', environment } } });
    const options = toNodeOptions({ file: file('compose.yml', text) });
    const [node] = (await planClusters(options, { ...platform, variables })).flat();
    expect(node?.plan.settings.get(SECRET)).toBe('own');
  });

  test('--users-file uses the providers of the node', async () => {
    const options = toNodeOptions({
      'users-file': file('users', 'alice=${env:OTTLA_TEST_PASSWORD}'),
    });
    const access = async (set: string[]) =>
      prepareClientAccess(
        options,
        { plan: planOf(await setup({ set })), localHost: () => 'localhost' },
        platform,
      );
    expect((await access(lines(ENV)))?.passwords.get('alice')).toBe('hunter2');
    await expect(access([])).rejects.toThrow('The password of alice has a placeholder');
  });

  test('the admin commands use the providers in --command-config', () => {
    const client = (name: string) => {
      const text = lines({ ...ENV, 'sasl.password': `\${env:${name}}` }).join('\n');
      return createClusterClient({ commandConfig: file('client.properties', text) });
    };
    client('OTTLA_TEST_PASSWORD').close();
    expect(() => client('MISSING')).toThrow('${env:MISSING} in sasl.password has no value');
  });

  test('startBroker and startCluster replace them in settings and users', async () => {
    const users = { alice: '${env:OTTLA_TEST_PASSWORD}' };
    const broker = await startBroker({ users, settings: ENV });
    await broker.stop();
    expect(broker.security.users).toEqual({ alice: 'hunter2' });
    for (const start of [startBroker, startCluster]) {
      await expect(start({ users })).rejects.toThrow('missing in config.providers');
      const settings = { ...ENV, [SECRET]: '${env:MISSING}' };
      await expect(start({ settings })).rejects.toThrow('has no value');
    }
  });
});
