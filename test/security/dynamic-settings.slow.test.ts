/**
 * What a client with ALTER_CONFIGS cannot do, on either listener and by way of the metadata log.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Kafka's placeholders

import { resolve } from 'node:path';
import type { KafkaNode } from '../../src/broker/node';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { AlterConfigs } from '../../src/protocol/apis/alter-configs';
import { DescribeConfigs } from '../../src/protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { errorName } from '../../src/protocol/errors';
import { createTopics } from '../../src/testing/embed/topics';
import { RawClient } from '../server/support/raw-client';
import { SERVER } from '../support/certificates';
import { startSingleNode } from '../support/single-node';
import { type TestMachine, TestWorld } from '../support/world';

type Texts = Readonly<Record<string, string | null>>;

const STORE = `${SERVER.key}\n${SERVER.cert}\n`;
const FILES = new Map([
  ['/etc/secret', 'hunter2'],
  ['/etc/other.pem', STORE],
  ['/tls/own.pem', STORE],
  ['/tls/next.pem', STORE],
  ['/tls/secret', 'hunter2'],
  ['/more/next.pem', STORE],
]);
const LINKS = new Map([['/tls/link.pem', '/etc/other.pem']]);
const PROPERTIES = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': '/tls/own.pem',
  'config.providers': 'env',
  'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
  'config.providers.env.param.allowlist.pattern': 'SHARED',
};
const [BROKER_PORT, CONTROLLER_PORT] = [9092, 9093];

class Target {
  readonly world = new TestWorld();
  readonly disk = memoryDisk();
  /** The files and URLs that the node has read. */
  readonly touched: string[] = [];
  machine!: TestMachine;
  node!: KafkaNode;

  async start(settings: Readonly<Record<string, string>> = {}): Promise<this> {
    const base = this.world.machine('one', this.disk);
    const readFile = (path: string): Buffer => {
      this.touched.push(path);
      const text = FILES.get(LINKS.get(path) ?? resolve(path));
      if (text !== undefined) return Buffer.from(text);
      throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
    };
    const download = (url: string): Promise<Buffer> => {
      this.touched.push(url);
      return Promise.reject(new Error('no server'));
    };
    this.machine = {
      ...base,
      files: { readFile, realPath: (path) => LINKS.get(path) ?? path },
      variables: { SHARED: 'hunter2', PRIVATE: 'hunter2' },
      network: Object.assign(base.network, { download }),
    };
    this.node = await startSingleNode(this.world, this.machine, { ...PROPERTIES, ...settings });
    return this;
  }

  /** Returns the error and its message. They must be the same for both APIs and listeners. */
  async propose(settings: Texts, resourceName = '1'): Promise<string> {
    const answers = new Set<string>();
    for (const api of [AlterConfigs, IncrementalAlterConfigs]) {
      for (const port of [BROKER_PORT, CONTROLLER_PORT]) {
        const request = { ...changing(settings, resourceName), validateOnly: true };
        const { responses } = await this.ask(port, api as typeof AlterConfigs, 1, request);
        answers.add(`${errorName(responses[0]?.errorCode ?? -1)} ${responses[0]?.errorMessage}`);
      }
    }
    expect([...answers]).toHaveLength(1);
    return [...answers].join();
  }

  /** Writes to the metadata log without the checks of a listener, like Kafka's controller. */
  async store(settings: Texts): Promise<void> {
    const { controller } = this.node.services;
    const stored = controller.sendAsNode(IncrementalAlterConfigs, changing(settings, '1'));
    expect((await this.world.outcome(stored)).responses[0]?.errorCode).toBe(0);
    await this.world.advance(100);
  }

  async ask<A extends typeof AlterConfigs | typeof DescribeConfigs>(
    port: number,
    api: A,
    version: number,
    request: object,
  ) {
    const client = new RawClient(this.world.machine('client').network, 'one', port);
    client.send(api, version, request as never);
    await this.world.advance(100);
    return client.response(api, version);
  }

  get hasNewListener(): boolean {
    return this.node.listeners.some(({ name }) => name === 'NEW');
  }
}

function changing(settings: Texts, resourceName: string) {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    value,
    configOperation: 0,
  }));
  return { resources: [{ resourceType: 4, resourceName, configs }], validateOnly: false };
}

const newListener = (protocol: string, settings: Texts): Texts => ({
  listeners: 'PLAINTEXT://one:9092,CONTROLLER://localhost:9093,NEW://one:9094',
  'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,NEW:${protocol}`,
  ...Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [`listener.name.new.${name}`, value]),
  ),
});

const withKeys = (url: string): Texts =>
  newListener('SASL_PLAINTEXT', {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.expected.audience': 'a',
    'sasl.oauthbearer.expected.issuer': 'i',
    'oauthbearer.sasl.oauthbearer.jwks.endpoint.url': url,
    // Without the URL, the listener would accept unsigned tokens.
    'oauthbearer.sasl.jaas.config': 'OAuthBearerLoginModule required;',
  });

describe('URLs', () => {
  test.each(['http://inside/keys', 'file:///etc/secret'])('%s is never read', async (url) => {
    const target = await new Target().start();
    const token = { 'listener.name.other.sasl.oauthbearer.token.endpoint.url': url };
    expect(await target.propose(withKeys(url))).toMatch('ottla.dynamic.allowed.urls');
    expect(await target.propose(token)).toMatch('ottla.dynamic.allowed.urls');
    await target.store(withKeys(url));
    expect([target.touched, target.hasNewListener]).toEqual([[], false]);
    await target.world.outcome(target.node.stop());
    await target.start();
    expect([target.touched, target.hasNewListener]).toEqual([[], false]);
  });

  test('an allowed URL is fetched when the listener opens, not when it is proposed', async () => {
    const url = 'http://identity/keys';
    const allowed = `${url},file:///etc/secret`;
    const target = await new Target().start({ 'ottla.dynamic.allowed.urls': allowed });
    expect(await target.propose(withKeys(url))).toMatch(/^NONE/);
    expect(target.touched).toEqual([]);
    await target.store(withKeys(url));
    expect([target.touched, target.hasNewListener]).toEqual([[url], true]);
    await target.store({ listeners: null });
    expect(await target.propose(withKeys('file:///etc/secret'))).toMatch(/keys: it is not JSON.$/);
  });
});

describe.each(['keystore', 'truststore'])('the file of a %s', (store) => {
  const withStore = (path: string) =>
    newListener('SSL', { [`ssl.${store}.type`]: 'PEM', [`ssl.${store}.location`]: path });

  test('gets the same error whether it is missing, invalid or not allowed', async () => {
    const target = await new Target().start();
    const errors = new Set<string>();
    const outside = ['/etc/secret', '/etc/missing', '/etc/other.pem', '/tls/../etc/other.pem'];
    for (const path of [...outside, '/tls/link.pem', '/tls/secret', '/tls/missing']) {
      errors.add((await target.propose(withStore(path))).replace(path, ''));
    }
    await target.store(withStore('/etc/other.pem'));
    expect([...errors]).toEqual([expect.stringMatching(/^INVALID_REQUEST .*allowed.paths/)]);
    expect(target.touched.filter((path) => /etc|link/.test(path))).toEqual([]);
    expect(target.hasNewListener).toBe(false);
  });

  test('can be next to a store in the properties, or in an allowed directory', async () => {
    const target = await new Target().start({ 'ottla.dynamic.allowed.paths': '/more' });
    expect(await target.propose(withStore('/tls/next.pem'))).toMatch(/^NONE/);
    expect(await target.propose(withStore('/more/next.pem'))).toMatch(/^NONE/);
  });
});

describe('placeholders', () => {
  const JAAS = 'listener.name.new.plain.sasl.jaas.config';
  const ALLOWED = { 'ottla.dynamic.allowed.providers': 'env' };
  const withUsers = (jaas: string) =>
    newListener('SASL_PLAINTEXT', {
      'sasl.enabled.mechanisms': 'PLAIN',
      'plain.sasl.jaas.config': jaas,
    });
  const withPassword = (text: string) => withUsers(`PlainLoginModule required user_a="${text}";`);

  test('have no value by default, and never become the password', async () => {
    const target = await new Target().start();
    expect(await target.propose(withPassword('${env:SHARED}'))).toMatch('without a value');
    await target.store({ ...withPassword('${env:SHARED}'), ...ALLOWED });
    expect(target.hasNewListener).toBe(false);
    expect(target.machine.lines.map(({ event }) => event)).toContain(
      'dynamic settings are not applied',
    );
  });

  test('of an allowed provider work, and nothing shows their values', async () => {
    const target = await new Target().start(ALLOWED);
    const shown: unknown[] = [
      await target.propose(withUsers('${env:SHARED} required;')),
      await target.propose({ 'log.retention.ms': '${env:SHARED}' }),
      await target.propose({ 'ssl.cipher.suites': '${env:SHARED}' }),
    ];
    expect(shown).toEqual(shown.map(() => expect.stringMatching(/^INVALID_REQUEST/)));
    expect(await target.propose(withPassword('${env:PRIVATE}'))).toBe(
      await target.propose(withPassword('${env:MISSING}')),
    );
    await target.store(withPassword('${env:SHARED}'));
    expect(target.hasNewListener).toBe(true);
    expect(target.node.services.settings.currentString(JAAS)).toContain('"hunter2"');
    const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: null }];
    shown.push(
      await target.ask(BROKER_PORT, DescribeConfigs, 4, { resources, includeSynonyms: true }),
    );
    expect(JSON.stringify([shown, target.machine.lines])).not.toContain('hunter2');
  });

  test('need a provider that has a limit', async () => {
    const unlimited = { ...ALLOWED, 'config.providers.env.param.allowlist.pattern': '' };
    await expect(new Target().start(unlimited)).rejects.toThrow('so it needs');
  });
});

test('both listeners reject the same changes with the same error', async () => {
  const target = await new Target().start();
  const changes: readonly Texts[] = [
    { 'compression.type': 'nonsense' },
    { 'compression.type': null },
    { 'log.retention.hours': 'abc' },
    { 'node.id': '2' },
    { 'num.io.threads': '100' },
    { 'max.connections': '0' },
    { 'ssl.keystore.location': '/tls/next.pem' },
    { 'listener.name.plaintext.ssl.client.auth': 'required' },
    { 'listener.name.new.connections.max.reauth.ms': 'abc' },
    { 'principal.builder.class': 'com.example.Own' },
    { 'listener.name.new.plain.sasl.server.callback.handler.class': 'com.example.Own' },
    { 'ottla.dynamic.allowed.paths': '/' },
    { 'ottla.dynamic.allowed.providers': 'env' },
    { 'ottla.dynamic.allowed.urls': 'http://inside' },
    { 'config.providers': 'file' },
    { 'config.providers.env.param.allowlist.pattern': '.*' },
  ];
  for (const change of changes) {
    for (const name of ['1', '']) {
      expect([change, await target.propose(change, name)]).toEqual([
        change,
        expect.stringMatching(/^INVALID_REQUEST/),
      ]);
    }
  }
  const forOther = changing({ 'compression.type': 'nonsense' }, '2');
  const { responses } = await target.ask(CONTROLLER_PORT, AlterConfigs, 2, forOther);
  expect(responses[0]?.errorMessage).toMatch('Invalid value nonsense');
});

test('invalid defaults for topics in the metadata log are ignored', async () => {
  const target = await new Target().start();
  await target.store({ 'compression.type': 'nonsense', 'log.retention.hours': 'abc' });
  await target.world.outcome(createTopics(target.node, [{ topic: 't' }]));
  const configurationKeys = ['compression.type', 'retention.ms'];
  const resources = [{ resourceType: 2, resourceName: 't', configurationKeys }];
  const { results } = await target.ask(BROKER_PORT, DescribeConfigs, 4, { resources });
  expect(results[0]?.configs.map(({ value }) => value).sort()).toEqual(['604800000', 'producer']);
});
