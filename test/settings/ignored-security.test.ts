import { checkSettings } from '../../src/broker/settings-check';
import { nodeSetup } from '../../src/cli/start/properties';
import { createLogger } from '../../src/platform/logger';
import { BROKER_SETTINGS } from '../../src/settings/broker-settings';
import { ignoredSecurityProblem } from '../../src/settings/ignored-security';
import { Settings } from '../../src/settings/settings';
import { WholeNode } from '../server/support/whole-node';

/** Classes that only report or store something. A new class must be added here or be refused. */
const HARMLESS = /^(group\.(share|streams)|remote\.log)\./;

test('every setting for a Java class that affects security is refused, with any prefix', () => {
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
  ['listener.name.a.oauthbearer.sasl.oauthbearer.jwks.endpoint.uri', 'https://example.org'],
])('%s=%s prevents the start', async (name, value) => {
  await expect(WholeNode.start({ [name]: value })).rejects.toThrow(name);
});

test.each([
  ['zookeeper.ssl.truststore.location', '/a'],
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

test.each(['KAFKA_TLS_CLIENT_AUTH', 'KAFKA_SSL_CLIENTAUTH'])(
  '--env does not drop %s',
  async (name) => {
    const log = createLogger(() => undefined);
    await expect(nodeSetup({ env: true }, { [name]: 'required' }, log)).rejects.toThrow(name);
  },
);

describe('a protection with a wrong name', () => {
  const log = createLogger(() => undefined);
  const setup = async (variables: NodeJS.ProcessEnv) =>
    checkSettings(new Settings((await nodeSetup({ env: true }, variables, log)).properties));
  const MECHANISMS = 'KAFKA_LISTENER_NAME_SASL_PLAINTEXT_SASL_ENABLED_MECHANISMS';

  test.each([
    { KAFKA_TLS_CLIENT_AUTH: 'none' },
    { KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN', [MECHANISMS]: 'PLAIN' },
  ])('is accepted if it would change nothing: %j', async (variables) => {
    await expect(setup(variables)).resolves.toBeUndefined();
  });

  test('is refused if its value differs, or if a listener does not inherit the value', async () => {
    const differing = { KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN,OAUTHBEARER', [MECHANISMS]: 'PLAIN' };
    await expect(setup(differing)).rejects.toThrow('sasl.enabled.mechanisms would have no effect');
    const auth = { KAFKA_SSL_CLIENT_AUTH: 'required', KAFKA_TLS_CLIENT_AUTH: 'required' };
    await expect(setup(auth)).rejects.toThrow('KAFKA_TLS_CLIENT_AUTH');
  });
});

test('ssl.client.auth for a listener that no node has prevents the start of a node with TLS', () => {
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
