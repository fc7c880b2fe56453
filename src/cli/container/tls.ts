/** Finds the key stores and their passwords where the images expect them. */

import { resolve } from 'node:path';
import { hasTlsListener, listenerNames, type NodePlan } from '../../broker/plan/node-plan';
import { listenerPrefix } from '../../settings/listener-settings';
import type { Properties } from '../../settings/settings';
import {
  applyDefaults,
  type Container,
  findFile,
  readVariableFile,
  takeSetting,
} from './container';
import { isForBitnami } from './variables';

const SECRETS_DIR = '/etc/kafka/secrets';
const BITNAMI_CERTS_DIR = '/opt/bitnami/kafka/config/certs';
/** Matches the setting for the path of a key store or trust store, also that of a listener. */
export const STORE_LOCATION = /(^|\.)ssl\.(key|trust)store\.location$/;

/** The values of bitnami/kafka's variables for its stores. */
interface BitnamiStores {
  readonly format: 'pem' | 'jks';
  readonly password: string | undefined;
  readonly trustStorePath: string | undefined;
}

/**
 * Rewrites the image's TLS variables in `properties` as `ssl.*` settings. Throws an ExitError if a
 * required file is unreadable.
 */
export function translateTls(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
): void {
  // Outside a container, a mounted store is at another path than the settings say.
  for (const [name, path] of properties) {
    if (STORE_LOCATION.test(name)) properties.set(name, findFile(container, path.trim()) ?? path);
  }
  if (hasTlsListener(plan) || isForBitnami(container.variables)) {
    translateBitnamiTls(properties, plan, container);
  }
  translateSecretFiles(properties, plan, container);
}

/** In apache/kafka and cp-kafka, variables name the stores and the files with their passwords. */
function translateSecretFiles(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
): void {
  /** Removes `fileSetting`, and returns the path of the file that it names for `targetSetting`. */
  const takePath = (fileSetting: string, targetSetting: string): string | undefined => {
    const fileName = takeSetting(properties, fileSetting);
    if (fileName === undefined) return undefined;

    const pathInSecrets = `${SECRETS_DIR}/${fileName}`;
    const expectedPath = fileName.startsWith('/') ? fileName : pathInSecrets;
    const existingPath = findFile(container, expectedPath, pathInSecrets, resolve(fileName));
    if (existingPath !== undefined) return existingPath;
    // The images ignore a missing file unless it is required. Then reading it reports the path.
    return lacksRequiredSetting(properties, plan, targetSetting) ? expectedPath : undefined;
  };

  for (const store of ['keystore', 'truststore']) {
    const setting = `ssl.${store}.location`;
    const path = takePath(`ssl.${store}.filename`, setting);
    if (path !== undefined) properties.set(setting, path);
  }

  for (const secret of ['keystore', 'truststore', 'key']) {
    const setting = `ssl.${secret}.password`;
    const path = takePath(`ssl.${secret}.credentials`, setting);
    const variable = `KAFKA_SSL_${secret.toUpperCase()}_CREDENTIALS`;
    if (path !== undefined) properties.set(setting, readVariableFile(variable, path));
  }
}

/** A node with TLS always needs a key store, but a trust store only to verify its clients. */
function lacksRequiredSetting(properties: Properties, plan: NodePlan, setting: string): boolean {
  if (!hasTlsListener(plan) || properties.has(setting)) return false;
  if (!setting.includes('truststore')) return true;
  return [...properties].some(
    ([name, value]) => name.endsWith('ssl.client.auth') && value.trim() !== 'none',
  );
}

function translateBitnamiTls(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
): void {
  // The variables are removed even without a TLS listener, or they would count as unknown settings.
  const storeType = takeSetting(properties, 'tls.type')?.trim().toUpperCase();
  const stores: BitnamiStores = {
    format: storeType === 'PEM' ? 'pem' : 'jks',
    password: takeSetting(properties, 'certificate.password'),
    trustStorePath: takeSetting(properties, 'tls.truststore.file'),
  };
  const clientAuthSettings = takeClientAuth(properties, plan);
  if (!hasTlsListener(plan)) return;

  applyDefaults(properties, clientAuthSettings);
  applyDefaults(properties, readBitnamiStores(stores, container));
}

/** Returns the settings for the stores at bitnami/kafka's fixed paths, if they are mounted. */
function readBitnamiStores(
  { format, password, trustStorePath }: BitnamiStores,
  container: Container,
): Properties {
  const keyStore = findFile(container, `${BITNAMI_CERTS_DIR}/kafka.keystore.${format}`);
  if (keyStore === undefined) return new Map();

  const resolvePath = (path: string): string => findFile(container, path) ?? path;
  const trustStore = trustStorePath ?? `${BITNAMI_CERTS_DIR}/kafka.truststore.${format}`;
  const settings = new Map([
    // Unlike Kafka, bitnami/kafka asks clients for a certificate by default.
    ['ssl.client.auth', 'required'],
    ['ssl.truststore.location', resolvePath(trustStore)],
  ]);
  if (format === 'pem') {
    const keyFile = resolvePath(`${BITNAMI_CERTS_DIR}/kafka.keystore.key`);
    settings.set('ssl.keystore.key', readVariableFile('KAFKA_TLS_TYPE', keyFile));
    settings.set('ssl.keystore.certificate.chain', readVariableFile('KAFKA_TLS_TYPE', keyStore));
    settings.set('ssl.keystore.type', 'PEM');
    settings.set('ssl.truststore.type', 'PEM');
  } else {
    settings.set('ssl.keystore.location', keyStore);
  }

  if (password !== undefined) {
    const secrets = format === 'pem' ? ['key'] : ['key', 'keystore', 'truststore'];
    for (const secret of secrets) settings.set(`ssl.${secret}.password`, password);
  }
  return settings;
}

/**
 * Removes `KAFKA_TLS_CLIENT_AUTH` and its variants for single listeners from `properties`, and
 * returns them as Kafka's settings.
 */
function takeClientAuth(properties: Map<string, string>, plan: NodePlan): Properties {
  const settings = new Map<string, string>();
  const moveSetting = (bitnamiName: string, listener?: string): void => {
    const value = takeSetting(properties, bitnamiName);
    const prefix = listener === undefined ? '' : listenerPrefix(listener);
    if (value !== undefined) settings.set(`${prefix}ssl.client.auth`, value);
  };

  const brokerListener = properties.get('inter.broker.listener.name')?.trim() ?? 'INTERNAL';
  moveSetting('tls.client.auth');
  moveSetting('tls.inter.broker.auth', brokerListener);
  moveSetting('tls.controller.auth', plan.controllerNames[0] ?? 'CONTROLLER');
  for (const listener of listenerNames(plan)) {
    moveSetting(`tls.${listener.toLowerCase().replaceAll('_', '.')}.client.auth`, listener);
  }
  return settings;
}
