/**
 * Checks the broker settings of a compose service. The broker's errors name settings, but the user
 * wrote variables, so this file also traces each error to its service and variables.
 */
import { existsSync } from 'node:fs';
import { InvariantError } from '../../base/invariant';
import { formatText, type Text } from '../../base/language';
import { getErrorText } from '../../base/localized-error';
import { OperatorError } from '../../base/operator-error';
import { hasTlsListener, type NodePlan, toSettings } from '../../broker/plan/node-plan';
import { checkSettings } from '../../broker/settings-check';
import { findBrokerSetting } from '../../settings/broker-synonyms';
import { isSettingProblem, parseSetting } from '../../settings/definition';
import { readListeners } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { STORE_LOCATION } from '../container/tls';
import { translateVariables } from '../container/variables';
import type { Service } from './file';
import { describeWrittenSettings, findWrittenSettings } from './written-settings';

/** If these are too high, only transactions, share groups or new topics fail. */
const NONESSENTIAL_REPLICATION_SETTINGS = [
  'transaction.state.log.replication.factor',
  'share.coordinator.state.topic.replication.factor',
  'default.replication.factor',
];
/** Matches a word with its inner dots and dashes, such as the name of a setting. */
const DOTTED_WORD = /\w+(?:[.-]\w+)*/g;

/**
 * Checks a node for a cluster with `brokerCount` brokers. Returns notes about the features that
 * will not work, and throws an OperatorError if the node cannot work at all.
 */
export function checkNode(service: Service, plan: NodePlan, brokerCount: number): string[] {
  const properties = toSettings(plan);
  return withServiceContext(service, () => {
    const settings = new Settings(properties);
    // Reading the listeners validates them. The result is unused, so any host name will do.
    readListeners(settings, () => 'localhost');
    checkSettings(settings);
    if (hasTlsListener(plan)) checkTlsStoresExist(properties);
    if (!settings.hasRole('broker')) return [];

    const notes = checkReplicationFactors(properties, brokerCount);
    return notes.map((note) => appendVariableHint(note, service));
  });
}

/** Returns a note for each setting with an unset `${NAME}`. Throws if that makes it invalid. */
export function checkUnsetReferences({ variables, unsetReferences }: Service): string[] {
  const notes: string[] = [];
  for (const [variable, unsetName] of unsetReferences) {
    const setting = toSettingName(variable);
    if (setting === undefined) continue;
    const definition = findBrokerSetting(setting);
    if (definition === undefined) continue;

    // In a password such as `pa$word`, the name is a part of the secret.
    const message =
      definition.type === 'password'
        ? `${variable} needs a variable: set it in your shell or in .env, or write $$ for a $.`
        : `${variable} needs the variable ${unsetName}: set it in your shell or in .env.`;
    const value = parseSetting(definition, variables[variable] ?? '');
    if (isSettingProblem(value)) throw new Error(message);
    notes.push(message);
  }
  return notes;
}

/** Throws if the id or the roles are invalid. Later steps would fail with a less clear message. */
export function checkIdentity(properties: Properties): void {
  for (const name of ['broker.id', 'node.id', 'process.roles']) {
    const definition = findBrokerSetting(name);
    const text = properties.get(name);
    // A config provider may still replace `${…}`.
    if (definition === undefined || text === undefined || text.includes('${')) continue;

    const value = parseSetting(definition, text);
    if (isSettingProblem(value)) throw new Error(`${value.message}.`);
  }
}

/** Runs `work`, and attributes its errors to the service, except for violated invariants. */
export function withServiceContext<T>(service: Service, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    throw toServiceError(service, error);
  }
}

/**
 * Attributes an OperatorError from a node's startup, such as a wrong password of a key store, to
 * its service. Returns other errors unchanged.
 */
export function explainStartupError(service: Service, error: unknown): unknown {
  return error instanceof OperatorError ? toServiceError(service, error) : error;
}

/** Wraps an error in one that names the service and the variables that the user should check. */
export function toServiceError(service: Service, cause: unknown): OperatorError {
  // A script may write the very setting or file that is missing.
  const scriptNote = describeWrittenSettings(findWrittenSettings(service));
  const message: Text = (language) => {
    const reason = formatText(getErrorText(cause), language).replace(/^ottla: /, '');
    const problem = `service ${service.name}: ${appendVariableHint(reason, service)}`;
    return scriptNote === undefined ? problem : `${problem} ${scriptNote}`;
  };
  return new OperatorError(message, { cause });
}

function checkTlsStoresExist(properties: Properties): void {
  for (const [name, value] of properties) {
    if (STORE_LOCATION.test(name) && !existsSync(value)) {
      throw new Error(`${name} is ${value}, but no volume has that file.`);
    }
  }
}

function checkReplicationFactors(properties: Properties, brokerCount: number): string[] {
  const brokers = brokerCount === 1 ? 'one broker' : `${brokerCount} brokers`;
  const readFactor = (name: string) => Number(properties.get(name));
  const isTooHigh = (name: string) => properties.has(name) && readFactor(name) > brokerCount;
  const formatProblem = (name: string) =>
    `${name} is ${readFactor(name)}, but the file has only ${brokers}: lower it.`;

  const offsetsSetting = 'offsets.topic.replication.factor';
  if (isTooHigh(offsetsSetting)) {
    throw new Error(`${formatProblem(offsetsSetting)} No consumer group could work.`);
  }
  return NONESSENTIAL_REPLICATION_SETTINGS.filter(isTooHigh).map(formatProblem);
}

/** Appends a sentence that names the variables behind the settings that the message mentions. */
function appendVariableHint(message: string, { variables, unsetReferences }: Service): string {
  const words = new Set(message.match(DOTTED_WORD));
  const hints: string[] = [];
  for (const variable of Object.keys(variables)) {
    if (words.has(variable)) continue;
    const setting = toSettingName(variable);
    if (setting === undefined || !words.has(setting)) continue;

    const unsetName = unsetReferences.get(variable);
    const isSecret = findBrokerSetting(setting)?.type === 'password';
    if (unsetName === undefined || isSecret) hints.push(variable);
    else hints.push(`${variable}, in which \${${unsetName}} is not set`);
  }
  return hints.length === 0 ? message : `${message} See ${hints.join(' and ')}.`;
}

function toSettingName(variable: string): string | undefined {
  // Only the translated name matters, so the value is a placeholder.
  const [setting] = translateVariables({ [variable]: '1' }).keys();
  return setting;
}
