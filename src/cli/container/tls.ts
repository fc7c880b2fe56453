/** Finds the key stores and their passwords where the images expect them. */

import { resolve } from 'node:path';
import { hasTlsListener, listenerNames, type NodePlan } from '../../broker/plan/node-plan';
import type { Properties } from '../../settings/settings';
import { type Container, findFile, readText, take } from './container';
import { isForBitnami } from './variables';

const SECRETS = '/etc/kafka/secrets';
const CERTIFICATES = '/opt/bitnami/kafka/config/certs';
const STORE = /(^|\.)ssl\.(key|trust)store\.location$/;

/** Throws ExitError. */
export function translateTls(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
): void {
  const hasTls = hasTlsListener(plan);
  for (const [name, path] of properties) {
    if (STORE.test(name)) properties.set(name, findFile(container, path.trim()) ?? path);
  }
  const defaults =
    hasTls || isForBitnami(container.variables) ? bitnamiTls(properties, plan, container) : [];
  for (const [name, value] of defaults) if (!properties.has(name)) properties.set(name, value);
  secretFiles(properties, container, hasTls);
}

/** apache/kafka and cp-kafka name the key stores, and files with their passwords. */
function secretFiles(properties: Map<string, string>, container: Container, hasTls: boolean): void {
  const checksClients = [...properties].some(
    ([name, value]) => name.endsWith('ssl.client.auth') && value.trim() !== 'none',
  );
  const use = (variable: string, setting: string, read: (path: string) => string): void => {
    const name = take(properties, variable);
    if (name === undefined) return;
    const inSecrets = name.startsWith('/') ? name : `${SECRETS}/${name}`;
    const path = findFile(container, inSecrets, `${SECRETS}/${name}`, resolve(name));
    // Like the images, accept a missing file if the node does not need it.
    const isNeeded = hasTls && (checksClients || !setting.includes('truststore'));
    if (path === undefined && (!isNeeded || properties.has(setting))) return;
    properties.set(setting, read(path ?? inSecrets));
  };
  for (const store of ['keystore', 'truststore']) {
    use(`ssl.${store}.filename`, `ssl.${store}.location`, (path) => path);
  }
  for (const secret of ['keystore', 'truststore', 'key']) {
    const variable = `KAFKA_SSL_${secret.toUpperCase()}_CREDENTIALS`;
    use(`ssl.${secret}.credentials`, `ssl.${secret}.password`, (path) => readText(variable, path));
  }
}

/** bitnami/kafka has files with fixed names, and asks clients for a certificate by default. */
function bitnamiTls(
  properties: Map<string, string>,
  plan: NodePlan,
  container: Container,
): Properties {
  const isPem = take(properties, 'tls.type')?.trim().toUpperCase() === 'PEM';
  const password = take(properties, 'certificate.password');
  const trusted = take(properties, 'tls.truststore.file');
  const settings = clientAuth(properties, plan);
  if (!hasTlsListener(plan)) return new Map();

  const ending = isPem ? 'pem' : 'jks';
  const keyStore = findFile(container, `${CERTIFICATES}/kafka.keystore.${ending}`);
  if (keyStore === undefined) return settings;
  if (!settings.has('ssl.client.auth')) settings.set('ssl.client.auth', 'required');
  const pathOf = (path: string): string => findFile(container, path) ?? path;
  settings.set(
    'ssl.truststore.location',
    pathOf(trusted ?? `${CERTIFICATES}/kafka.truststore.${ending}`),
  );
  if (isPem) {
    const key = pathOf(`${CERTIFICATES}/kafka.keystore.key`);
    settings.set('ssl.keystore.key', readText('KAFKA_TLS_TYPE', key));
    settings.set('ssl.keystore.certificate.chain', readText('KAFKA_TLS_TYPE', keyStore));
    settings.set('ssl.keystore.type', 'PEM').set('ssl.truststore.type', 'PEM');
  } else {
    settings.set('ssl.keystore.location', keyStore);
  }
  for (const secret of isPem ? ['key'] : ['key', 'keystore', 'truststore']) {
    if (password !== undefined) settings.set(`ssl.${secret}.password`, password);
  }
  return settings;
}

/** `KAFKA_TLS_CLIENT_AUTH`, and its variants for single listeners. */
function clientAuth(properties: Map<string, string>, plan: NodePlan): Map<string, string> {
  const settings = new Map<string, string>();
  const move = (from: string, listener?: string): void => {
    const value = take(properties, from);
    const prefix = listener === undefined ? '' : `listener.name.${listener.toLowerCase()}.`;
    if (value !== undefined) settings.set(`${prefix}ssl.client.auth`, value);
  };
  move('tls.client.auth');
  move('tls.inter.broker.auth', properties.get('inter.broker.listener.name') ?? 'INTERNAL');
  move('tls.controller.auth', plan.controllerNames[0] ?? 'CONTROLLER');
  for (const listener of listenerNames(plan)) {
    move(`tls.${listener.toLowerCase().replaceAll('_', '.')}.client.auth`, listener);
  }
  return settings;
}
