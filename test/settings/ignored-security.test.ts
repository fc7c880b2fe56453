import { checkSettings } from '../../src/broker/settings-check';
import { createLogger } from '../../src/platform/logging/logger';
import { BROKER_SETTINGS } from '../../src/settings/broker-settings';
import { ignoredSecurityProblem } from '../../src/settings/ignored-security';
import { Settings } from '../../src/settings/settings';
import { propertiesOf } from '../cli/properties';
import { WholeNode } from '../server/support/whole-node';

/** Classes that only report or store something. A new class must be added here or be refused. */
const HARMLESS = /^(group\.(share|streams)|remote\.log)\./;

test('every setting for a Java class that affects security is rejected, with any prefix', () => {
  const names = BROKER_SETTINGS.definitions
    .filter(({ name, valid }) => /\.class(\.name)?$/.test(name) && valid?.kind !== 'one-of')
    .map(({ name }) => name)
    .filter((name) => !HARMLESS.test(name) && name !== 'authorizer.class.name');
  const prefixed = ['', 'listener.name.a.', 'listener.name.a.plain.'].flatMap((prefix) =>
    names.map((name) => prefix + name),
  );
  expect(names).toContain('principal.builder.class');
  expect(prefixed.filter((name) => !ignoredSecurityProblem(name, 'com.example.Own'))).toEqual([]);
});

test('the default of every setting is accepted', () => {
  const problems = BROKER_SETTINGS.definitions.flatMap(
    ({ name, default: text }) => ignoredSecurityProblem(name, text ?? '') ?? [],
  );
  expect(problems).toEqual([]);
});

test.each([
  ['create.topic.policy.class.name', 'com.example.Policy'],
  ['sasl.server.callback.handler.class', 'com.example.OAuthBearerValidatorCallbackHandler'],
  ['sasl.oauthbearer.jwt.validator.class', 'com.example.BrokerJwtValidator'],
  ['security.providers', 'com.example.Fips'],
  ['ssl.trustmanager.algorithm', 'Spiffe'],
  ['authoriser.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'],
  [
    'listener.name.a.authorizer.class.name',
    'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  ],
  ['ssl.client.auht', 'required'],
  ['SSL.CLIENT.AUTH', 'required'],
  ['listener.name.CLIENTS.ssl.client.auth', 'required'],
  ['listener.name.sasl.ssl.ssl.client.auth', 'required'],
  ['listener.name.a.b.c.ssl.client.auth', 'required'],
  ['listener.clients.ssl.client.auth', 'required'],
  ['listener.name.a.allow.everyone.if.no.acl.found', 'false'],
  ['listener.name.a.super.users', 'User:admin'],
  ['listener.name.a.delegation.token.secret.key', 'secret'],
  ['listener.name.a.ottla.console.read.only', 'true'],
])('%s=%s prevents startup', async (name, value) => {
  await expect(WholeNode.start({ [name]: value })).rejects.toThrow(name);
});

test.each([
  ['zookeeper.ssl.truststore.location', '/a'],
  ['security.protocol', 'SSL'],
  ['ssl.secure.random.implementation', 'SHA1PRNG'],
  ['listener.name.sasl_ssl.ssl.client.auth', 'required'],
  ['listener.name.a.scram-sha-256.connections.max.reauth.ms', '1'],
  [
    'listener.name.a.oauthbearer.sasl.login.callback.handler.class',
    'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler',
  ],
])('%s=%s is accepted', (name, value) => {
  expect(ignoredSecurityProblem(name, value)).toBeUndefined();
});

test.each([
  ['listener.name.CLIENTS.oauthbearer.sasl.oauthbearer.sub.claim.name', 'in lower case'],
  ['listener.name.clients.oauth.sasl.oauthbearer.clock.skew.seconds', 'write listener.name.'],
])('%s is rejected, because no listener reads that prefix', (name, fix) => {
  expect(ignoredSecurityProblem(name, '5')).toMatch(fix);
});

test.each(['KAFKA_TLS_CLIENT_AUTH', 'KAFKA_SSL_CLIENTAUTH'])(
  '--env does not drop %s',
  async (name) => {
    const log = createLogger(() => undefined);
    await expect(propertiesOf({ env: true }, { [name]: 'required' }, log)).rejects.toThrow(name);
  },
);

describe('a misspelled security setting', () => {
  const log = createLogger(() => undefined);
  const setup = async (variables: NodeJS.ProcessEnv) =>
    checkSettings(new Settings(await propertiesOf({ env: true }, variables, log)));
  const MECHANISMS = 'KAFKA_LISTENER_NAME_SASL_PLAINTEXT_SASL_ENABLED_MECHANISMS';

  test.each([
    { KAFKA_TLS_CLIENT_AUTH: 'none' },
    { KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN', [MECHANISMS]: 'PLAIN' },
  ])('is accepted if it would change nothing: %j', async (variables) => {
    await expect(setup(variables)).resolves.toBeUndefined();
  });

  const SASL = { KAFKA_LISTENERS: 'A://:1', KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'a:SASL_SSL' };
  const UNUSED = { KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,B:SASL_SSL' };

  test.each([
    ['KAFKA_SSL_ENABLED_MECHANISMS', 'PLAIN'],
    ['KAFKA_SSL_TRUSTORE_LOCATION', '/a'],
    ['KAFKA_LISTENER_NAME_A_OAUTHBEARER_SASL_OAUTHBEARER_JWKS_ENDPOINT_URI', 'https://a'],
    [MECHANISMS, 'PLAIN'],
  ])('is rejected only if a listener uses that security: %s', async (name, value) => {
    await expect(setup({ ...UNUSED, [name]: value })).resolves.toBeUndefined();
    await expect(setup({ ...SASL, [name]: value })).rejects.toThrow('meant to protect');
  });

  test.each([
    ['KAFKA_AUTHORISER_CLASS_NAME', 'kafka.security.authorizer.AclAuthorizer', ''],
    ['KAFKA_LISTENERS_SECURITY_PROTOCOL_MAP', 'PLAINTEXT:SSL', 'PLAINTEXT:PLAINTEXT'],
    ['KAFKA_LISTENER', 'SASL_PLAINTEXT://:1', 'PLAINTEXT://sasl:1'],
    ['KAFKA_ADVERTIZED_LISTENERS', 'A://a:1,SSL://a:2', 'PLAINTEXT://ssl:1'],
    ['KAFKA_SECURITY_INTERBROKER_PROTOCOL', 'SASL_SSL', 'PLAINTEXT'],
    ['KAFKA_ENABLE_SASL', 'yes', 'no'],
    ['KAFKA_TLS_ENABLED', 'true', 'false'],
    ['KAFKA_ACL_ENABLE', 'true', 'false'],
  ])('is rejected if it may be meant to turn security on: %s=%s', async (name, on, off) => {
    await expect(setup({ [name]: on })).rejects.toThrow(name);
    await expect(setup({ [name]: off })).resolves.toBeUndefined();
  });

  test('is accepted if the security that it would turn on is on', () => {
    const others = new Map([['listeners', 'SASL_SSL://:1']]);
    expect(ignoredSecurityProblem('listener', 'SSL://:2', others)).toBeUndefined();
    expect(ignoredSecurityProblem('ssl.enabled', 'true', others)).toBeUndefined();
  });

  test('is rejected if its value differs, or if a listener does not inherit the value', async () => {
    const mechanisms = {
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN,OAUTHBEARER',
      [MECHANISMS]: 'PLAIN',
    };
    const differing = { ...SASL, ...mechanisms };
    await expect(setup(differing)).rejects.toThrow('sasl.enabled.mechanisms would have no effect');
    const auth = { KAFKA_SSL_CLIENT_AUTH: 'required', KAFKA_TLS_CLIENT_AUTH: 'required' };
    await expect(setup(auth)).rejects.toThrow('KAFKA_TLS_CLIENT_AUTH');
  });
});

test('ssl.client.auth for a listener that no node has prevents a node with TLS from starting', () => {
  const check = (listener: string, protocol: string) => () => {
    const properties = {
      'process.roles': 'broker,controller',
      'node.id': '1',
      listeners: 'OUTSIDE://:1,CONTROLLER://:2',
      'controller.listener.names': 'CONTROLLER',
      'listener.security.protocol.map': `OUTSIDE:${protocol},CONTROLLER:PLAINTEXT,OTHER:SSL`,
      [`listener.name.${listener}.ssl.client.auth`]: 'required',
    };
    checkSettings(new Settings(new Map(Object.entries(properties))));
  };
  expect(check('ssl', 'SSL')).toThrow('use the name of OUTSIDE');
  expect(check('outsied', 'SASL_SSL')).toThrow('use the name of OUTSIDE');
  expect(check('outside', 'SSL')).not.toThrow();
  expect(check('other', 'SSL')).not.toThrow();
  expect(check('ssl', 'PLAINTEXT')).not.toThrow();
});
