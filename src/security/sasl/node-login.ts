/** How this node logs in to other nodes, if their listener uses SASL. */
import { OperatorError } from '../../base/operator-error';
import type { Platform } from '../../platform/platform';
import { securityProtocolOf, usesSasl } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { jaasSetting, parseJaasConfig } from './jaas';
import type { TokenPlatform } from './oauthbearer/token-login';
import type { SaslClient } from './sasl-client';

type LoginPlatform = TokenPlatform & Pick<Platform, 'random'>;

const BROKER_MECHANISM = 'sasl.mechanism.inter.broker.protocol';
const CONTROLLER_MECHANISM = 'sasl.mechanism.controller.protocol';
const DYNAMIC_LOGIN = [BROKER_MECHANISM, 'sasl.jaas.config', 'sasl.login.refresh.window.factor'];

/**
 * Creates the client for each authentication at the listener. Undefined if the listener does not
 * use SASL. Throws an OperatorError if a required setting is invalid.
 */
export function nodeLogin(
  settings: Settings,
  listener: string,
  platform: LoginPlatform,
): (() => SaslClient) | undefined {
  if (!usesSasl(securityProtocolOf(settings, listener))) return undefined;
  const isForControllers = settings.get('controller.listener.names').includes(listener);
  const mechanismSetting = isForControllers ? CONTROLLER_MECHANISM : BROKER_MECHANISM;
  const read = () => readLogin(settings, listener, mechanismSetting, platform);
  const readDynamic = () => DYNAMIC_LOGIN.map((name) => settings.currentString(name)).join('\n');
  // A single node does not connect to others.
  const isSingleNode =
    settings.roles.length === 2 &&
    settings.get('controller.quorum.voters').length <= 1 &&
    settings.get('controller.quorum.bootstrap.servers').length <= 1;
  let createClient = isSingleNode ? undefined : read();
  let lastDynamic = readDynamic();
  return () => {
    // Dynamic settings come from the controllers, so the login to those must not depend on them.
    if (!isForControllers && readDynamic() !== lastDynamic) createClient = undefined;
    lastDynamic = readDynamic();
    createClient ??= read();
    return createClient();
  };
}

const LOGIN_MODULES = new Map([
  ['PLAIN', 'PlainLoginModule'],
  ['SCRAM-SHA-256', 'ScramLoginModule'],
  ['SCRAM-SHA-512', 'ScramLoginModule'],
  ['OAUTHBEARER', 'OAuthBearerLoginModule'],
]);

function readLogin(
  allSettings: Settings,
  listener: string,
  mechanismSetting: typeof BROKER_MECHANISM | typeof CONTROLLER_MECHANISM,
  platform: LoginPlatform,
): () => SaslClient {
  const mechanism = allSettings.get(mechanismSetting);
  const module = LOGIN_MODULES.get(mechanism);
  if (module === undefined) {
    const known = [...LOGIN_MODULES.keys()].join(', ');
    throw new OperatorError(`${mechanismSetting} is ${mechanism}: set it to one of ${known}.`);
  }
  const settings = allSettings.ofListener(listener).ofMechanism(mechanism);
  const isEnabled = settings.get('sasl.enabled.mechanisms').includes(mechanism);
  if (mechanismSetting === BROKER_MECHANISM && !isEnabled) {
    const fix = `add it to sasl.enabled.mechanisms of the listener ${listener}`;
    throw new OperatorError(`${mechanismSetting} is ${mechanism}: ${fix}.`);
  }
  const setting = jaasSetting(listener, mechanism);
  const text = settings.get('sasl.jaas.config');
  const options =
    text === null ? new Map<string, string>() : parseJaasConfig(setting, text, module).options;
  if (mechanism === 'OAUTHBEARER') {
    const oauth: typeof import('./oauthbearer/token-login') = require('./oauthbearer/token-login');
    return oauth.tokenLogin(settings, setting, options, platform);
  }
  const [username, password] = [options.get('username'), options.get('password')];
  if (username === undefined || password === undefined) {
    throw new OperatorError(
      `This node needs a username and password to log in to other nodes: add them to ${setting}.`,
    );
  }
  const { passwordClient }: typeof import('./sasl-client') = require('./sasl-client');
  return () => passwordClient(mechanism, { username, password }, platform.random) as SaslClient;
}
