/**
 * Finds settings that the operator relies on for security, and that would have no effect: Java
 * classes that ottla cannot run, and misspelled security settings.
 */
import { editDistance } from '../base/closest';
import { findBrokerSetting } from './broker-synonyms';
import { settingOfListener } from './listener-settings';

type Properties = ReadonlyMap<string, string>;

const kafka = (...names: readonly string[]): string[] =>
  names.map((name) => `org.apache.kafka.common.security.${name}`);
/** Kafka 3 had these classes in the package `secured`. */
const oauth = (name: string): string[] =>
  kafka(`oauthbearer.${name}`, `oauthbearer.secured.${name}`);

/** Settings that replace part of Kafka's security, and the values that match what ottla does. */
const BUILT_IN = new Map<string, readonly string[]>([
  ['alter.config.policy.class.name', []],
  ['client.quota.callback.class', []],
  ['create.topic.policy.class.name', []],
  ['principal.builder.class', kafka('authenticator.DefaultKafkaPrincipalBuilder')],
  [
    'sasl.client.callback.handler.class',
    kafka(
      'authenticator.SaslClientCallbackHandler',
      'oauthbearer.internals.OAuthBearerSaslClientCallbackHandler',
    ),
  ],
  [
    'sasl.login.callback.handler.class',
    [
      ...oauth('OAuthBearerLoginCallbackHandler'),
      ...kafka('oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler'),
    ],
  ],
  [
    'sasl.login.class',
    kafka('authenticator.DefaultLogin', 'oauthbearer.internals.OAuthBearerRefreshingLogin'),
  ],
  ['sasl.oauthbearer.assertion.file', []],
  ['sasl.oauthbearer.assertion.private.key.file', []],
  [
    'sasl.oauthbearer.jwt.retriever.class',
    kafka(
      'oauthbearer.DefaultJwtRetriever',
      'oauthbearer.ClientCredentialsJwtRetriever',
      'oauthbearer.FileJwtRetriever',
    ),
  ],
  [
    'sasl.oauthbearer.jwt.validator.class',
    kafka('oauthbearer.DefaultJwtValidator', 'oauthbearer.BrokerJwtValidator'),
  ],
  [
    'sasl.server.callback.handler.class',
    [
      ...oauth('OAuthBearerValidatorCallbackHandler'),
      ...kafka(
        'oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
        'plain.internals.PlainServerCallbackHandler',
        'scram.internals.ScramServerCallbackHandler',
      ),
    ],
  ],
  ['security.providers', []],
  ['ssl.engine.factory.class', kafka('ssl.DefaultSslEngineFactory')],
  ['ssl.keymanager.algorithm', ['SunX509', 'NewSunX509', 'PKIX']],
  ['ssl.provider', ['SunJSSE']],
  ['ssl.trustmanager.algorithm', ['PKIX', 'SunPKIX', 'SunX509', 'X509', 'X.509']],
]);

/** If one of these is ignored, the node starts but is less secure than the operator intends. */
const PROTECTIONS = [
  ...BUILT_IN.keys(),
  'authorizer.class.name',
  'connections.max.reauth.ms',
  'listener.security.protocol.map',
  'sasl.enabled.mechanisms',
  'sasl.oauthbearer.expected.audience',
  'sasl.oauthbearer.expected.issuer',
  'sasl.oauthbearer.jwks.endpoint.url',
  'ssl.cipher.suites',
  'ssl.client.auth',
  'ssl.enabled.protocols',
  'ssl.principal.mapping.rules',
  'ssl.truststore.certificates',
  'ssl.truststore.location',
];
/** These also decide who has access, so a prefix that nothing reads must not hide them. */
const ACCESS_SETTING =
  /^(super|allow\.everyone|delegation|sasl\.oauthbearer|ottla\.(http|console|metrics|registry))\./;
const BITNAMI_CLIENT_AUTH = /^tls\.(.+\.)?client\.auth$/;
/** Names from Strimzi's and Confluent's plug-ins. */
const OTHER_PROTECTIONS = /^(authorizer\.class|ldap\..+|broker\.users)$/;
/** Settings whose value can enable authentication or TLS. `security.protocol` is for clients. */
const WITH_PROTOCOL = [
  'advertised.listeners',
  'listener.security.protocol.map',
  'listeners',
  'security.inter.broker.protocol',
];
const SECURE_PROTOCOL = /(^|[,:])\s*(SASL_SSL|SASL_PLAINTEXT|SSL)\s*(:\/\/|,|$)/i;
/** Kafka has no such switches, but users expect them. */
const SWITCH = /^(?=.*enable)(enable\.)?(sasl|ssl|tls|acls?|auth\w*)(\.enabled?)?$/i;
const MAX_TYPOS = 2;

/** Why a node must not run with this setting; undefined if it can. `others` are its properties. */
export function ignoredSecurityProblem(
  name: string,
  text: string,
  others?: Properties,
): string | undefined {
  const value = text.trim();
  if (value === '') return undefined;
  const setting = settingOfListener(name) ?? name;
  const builtIn = BUILT_IN.get(setting);
  if (builtIn !== undefined) {
    if (builtIn.some((known) => known.toLowerCase() === value.toLowerCase())) return undefined;
    return (
      `${name} is ${value}, which ottla does not support. Ignoring it could weaken security: ` +
      'remove the setting if you do not need it.'
    );
  }
  const isKnown = findBrokerSetting(name) !== undefined;
  const meant = isKnown ? setting : intendedSetting(name, setting);
  if (meant !== undefined && isHarmless(meant, value, others)) return undefined;
  const fix = isKnown
    ? prefixFix(name, setting)
    : (nameFix(name, meant) ?? switchFix(name, value, others));
  return fix && `${name} would have no effect, but it is meant to protect the node: ${fix}.`;
}

/** Whether the node would behave the same if the name were spelled correctly. */
function isHarmless(meant: string, value: string, others: Properties | undefined): boolean {
  // It requires client certificates, and a listener with SASL does not inherit it.
  if (meant === 'ssl.client.auth') return value.toLowerCase() === 'none';
  if (meant === 'listener.security.protocol.map' && !SECURE_PROTOCOL.test(value)) return true;
  if (others === undefined) return false;
  if (/^(sasl|connections)\./.test(meant) && !hasListenerWith(/SASL/, others)) return true;
  if (meant.startsWith('ssl.') && !hasListenerWith(/SSL/, others)) return true;
  return others.get(meant)?.trim() === value;
}

/** Whether the node listens, or connects to its controllers, with such a security protocol. */
function hasListenerWith(protocol: RegExp, properties: Properties): boolean {
  const pairsIn = (setting: string): string[][] =>
    (properties.get(setting) ?? '')
      .toUpperCase()
      .split(',')
      .map((item) => item.trim().split(/\s*:\s*/));
  const protocols = pairsIn('listener.security.protocol.map');
  return [...pairsIn('listeners'), ...pairsIn('controller.listener.names')].some(([name = '']) =>
    protocol.test(protocols.find(([other]) => other === name)?.[1] ?? name),
  );
}

/** For an unknown setting that tries to enable SASL, TLS or ACLs on a node without them. */
function switchFix(
  name: string,
  value: string,
  others: Properties = new Map(),
): string | undefined {
  const isOn = SWITCH.test(name) && /^(true|yes|on|1)$/i.test(value);
  if (isOn && /acl|authori[sz]/i.test(name)) {
    return others.has('authorizer.class.name') ? undefined : 'set authorizer.class.name';
  }
  const namesProtocol =
    SECURE_PROTOCOL.test(value) && WITH_PROTOCOL.some((known) => isClose(name, known));
  return (isOn || namesProtocol) && !hasListenerWith(/SASL|SSL/, others)
    ? 'give a listener SASL or SSL in listeners or listener.security.protocol.map'
    : undefined;
}

const isClose = (typed: string, known: string): boolean =>
  Math.abs(typed.length - known.length) <= MAX_TYPOS &&
  editDistance(typed.toLowerCase(), known) <= MAX_TYPOS;

function nameFix(name: string, meant: string | undefined): string | undefined {
  if (meant !== undefined) return `write ${meant}, or listener.name.<listener>.${meant}`;
  return OTHER_PROTECTIONS.test(name)
    ? "use Kafka's settings (docs/guides/security.md) instead"
    : undefined;
}

function intendedSetting(name: string, setting: string): string | undefined {
  if (BITNAMI_CLIENT_AUTH.test(name)) return 'ssl.client.auth';
  const lower = setting.toLowerCase();
  // The name can have a mechanism in front, or the rest of a listener's name with dots.
  const isMeant = (known: string): boolean =>
    [lower, ...(name === setting ? [] : [lower.slice(lower.indexOf('.') + 1)])].some((typed) =>
      isClose(typed, known),
    ) ||
    (/^listeners?\./i.test(name) && lower.endsWith(`.${known}`));
  return PROTECTIONS.find(isMeant);
}

/** As in Kafka, only some prefixes have an effect. */
function prefixFix(name: string, setting: string): string | undefined {
  const isSecurity = PROTECTIONS.includes(setting) || ACCESS_SETTING.test(setting);
  if (name === setting || !isSecurity) return undefined;
  if (!/^(ssl|sasl|connections)\./.test(setting)) return `write ${setting} without a prefix`;
  if (name !== name.toLowerCase()) return 'write its name in lower case';
  const mechanism = name.slice(0, -setting.length - 1).split('.')[3];
  const isOfMechanism = !setting.startsWith('ssl.') && setting !== 'sasl.enabled.mechanisms';
  if (mechanism === undefined || (isOfMechanism && MECHANISM.test(mechanism))) return undefined;
  return `write listener.name.<listener>.${setting}. In an environment variable, __ stands for _`;
}

const MECHANISM = /^(plain|scram-sha-(256|512)|oauthbearer|gssapi)$/;
