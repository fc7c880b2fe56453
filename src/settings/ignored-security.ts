/**
 * Finds settings that the operator relies on for security, and that would have no effect: Java
 * classes that ottla cannot run, and protections whose names are slightly wrong.
 */
import { editDistance } from '../base/closest';
import { findBrokerSetting } from './broker-synonyms';
import { settingOfListener } from './listener-settings';

const kafka = (...names: readonly string[]): string[] =>
  names.map((name) => `org.apache.kafka.common.security.${name}`);
/** Kafka 3 had these classes in the package `secured`. */
const oauth = (name: string): string[] =>
  kafka(`oauthbearer.${name}`, `oauthbearer.secured.${name}`);

/** Settings that replace a part of Kafka's security, and the values that say what ottla does. */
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

/** Without these, a node starts and accepts more than the operator wants. */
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
const BITNAMI_CLIENT_AUTH = /^tls\.(.+\.)?client\.auth$/;
/** Names from Strimzi's and Confluent's plug-ins. */
const OTHER_PROTECTIONS = /^(authorizer\.class|ldap\..+|broker\.users)$/;
const MOST_TYPING_ERRORS = 2;

/** Why a node must not run with this setting; undefined if it can. `others` are its properties. */
export function ignoredSecurityProblem(
  name: string,
  text: string,
  others?: ReadonlyMap<string, string>,
): string | undefined {
  const value = text.trim();
  if (value === '') return undefined;
  const setting = settingOfListener(name) ?? name;
  const builtIn = BUILT_IN.get(setting);
  if (builtIn !== undefined) {
    if (builtIn.some((known) => known.toLowerCase() === value.toLowerCase())) return undefined;
    return (
      `${name} is ${value}, which ottla does not have. A node must not run without a protection ` +
      'that you rely on: remove the setting if you do not need it.'
    );
  }
  const isKnown = findBrokerSetting(name) !== undefined;
  const meant = isKnown ? setting : meantProtection(name, setting);
  if (meant !== undefined && isInForce(meant, value, others)) return undefined;
  const fix = isKnown ? prefixFix(name, setting) : nameFix(name, meant);
  return fix && `${name} would have no effect, but it is meant to protect the node: ${fix}.`;
}

/** Whether the node already behaves as `value` asks. Then it does no harm to ignore the setting. */
function isInForce(meant: string, value: string, others?: ReadonlyMap<string, string>): boolean {
  // A listener with SASL does not inherit this setting.
  if (meant === 'ssl.client.auth') return value.toLowerCase() === 'none';
  return others?.get(meant)?.trim() === value;
}

function nameFix(name: string, meant: string | undefined): string | undefined {
  if (meant !== undefined) return `write ${meant}, or listener.name.<listener>.${meant}`;
  return OTHER_PROTECTIONS.test(name)
    ? "use Kafka's settings (docs/security.md) instead"
    : undefined;
}

function meantProtection(name: string, setting: string): string | undefined {
  if (BITNAMI_CLIENT_AUTH.test(name)) return 'ssl.client.auth';
  const lower = setting.toLowerCase();
  // The name can have a mechanism in front, or the rest of a listener's name with dots.
  const isMeant = (known: string): boolean =>
    [lower, ...(name === setting ? [] : [lower.slice(lower.indexOf('.') + 1)])].some(
      (typed) =>
        Math.abs(typed.length - known.length) <= MOST_TYPING_ERRORS &&
        editDistance(typed, known) <= MOST_TYPING_ERRORS,
    ) ||
    (/^listeners?\./i.test(name) && lower.endsWith(`.${known}`));
  return PROTECTIONS.find(isMeant);
}

/** As in Kafka, only some prefixes have an effect. */
function prefixFix(name: string, setting: string): string | undefined {
  if (name === setting || !PROTECTIONS.includes(setting)) return undefined;
  if (!/^(ssl|sasl|connections)\./.test(setting)) return `write ${setting} without a prefix`;
  if (name !== name.toLowerCase()) return 'write its name in lower case';
  const mechanism = name.slice(0, -setting.length - 1).split('.')[3];
  const isOfMechanism = !setting.startsWith('ssl.') && setting !== 'sasl.enabled.mechanisms';
  if (mechanism === undefined || (isOfMechanism && MECHANISM.test(mechanism))) return undefined;
  return `write listener.name.<listener>.${setting}. In a variable, __ stands for _`;
}

const MECHANISM = /^(plain|scram-sha-(256|512)|oauthbearer|gssapi)$/;
