/** Checks the settings of a service, and traces an error to its service and variable. */
import { existsSync } from 'node:fs';
import { InvariantError } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { hasTlsListener, type NodePlan, toSettings } from '../../broker/plan/node-plan';
import { checkSettings } from '../../broker/settings-check';
import { findBrokerSetting } from '../../settings/broker-synonyms';
import { isSettingProblem, parseSetting } from '../../settings/definition';
import { readListeners } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { variablesAsSettings } from '../container/variables';
import type { Service } from './file';

/** If these are too high, only transactions, share groups or new topics fail. */
const OTHER_FACTORS = [
  'transaction.state.log.replication.factor',
  'share.coordinator.state.topic.replication.factor',
  'default.replication.factor',
];

const settingOf = (variable: string): string | undefined =>
  [...variablesAsSettings({ [variable]: '1' }).keys()][0];

/** A sentence with the variables for the settings that the message names. It can be empty. */
function variablesIn(message: string, { variables, unset }: Service): string {
  const words: string[] = message.match(/\w+(?:[.-]\w+)*/g) ?? [];
  const named = Object.keys(variables)
    .filter((name) => !words.includes(name) && words.includes(settingOf(name) ?? ''))
    .map((name) =>
      unset.has(name) ? `${name}, in which \${${unset.get(name)}} is not set` : name,
    );
  return named.length === 0 ? '' : ` See ${named.join(' and ')}.`;
}

/** Adds the service and its variables to an error of `work`. */
export function withServiceContext<T>(service: Service, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    throw serviceError(service, error);
  }
}

function serviceError(service: Service, error: unknown): OperatorError {
  const message = errorMessage(error).replace(/^ottla: /, '');
  return new OperatorError(`service ${service.name}: ${message}${variablesIn(message, service)}`, {
    cause: error,
  });
}

/** The same for an error during a node's startup, such as a wrong password of a key store. */
export const explainStartupError = (service: Service, error: unknown): unknown =>
  error instanceof OperatorError ? serviceError(service, error) : error;

/** Throws if an unset `${NAME}` makes a setting invalid. Returns a note for other unset ones. */
export function checkUnset({ variables, unset }: Service): string[] {
  return [...unset].flatMap(([variable, missing]) => {
    const definition = findBrokerSetting(settingOf(variable) ?? '');
    if (definition === undefined) return [];
    const sentence = `${variable} needs the variable ${missing}: set it in your shell or in .env.`;
    if (isSettingProblem(parseSetting(definition, variables[variable] ?? '')))
      throw new Error(sentence);
    return [sentence];
  });
}

/** Throws if the id or the roles are invalid. Later steps would fail with a less clear message. */
export function checkIdentity(properties: Properties): void {
  for (const name of ['broker.id', 'node.id', 'process.roles']) {
    const [definition, text] = [findBrokerSetting(name), properties.get(name)];
    if (definition === undefined || text === undefined || text.includes('${')) continue;
    const value = parseSetting(definition, text);
    if (isSettingProblem(value)) throw new Error(`${value.message}.`);
  }
}

/**
 * Throws an OperatorError if the node cannot work in a cluster with this many brokers. Returns
 * notes about what will not work.
 */
export function checkNode(service: Service, plan: NodePlan, brokers: number): string[] {
  const properties = toSettings(plan);
  const tooHigh = (name: string): string[] => {
    const factor = Number(properties.get(name));
    const count = brokers === 1 ? 'one broker' : `${brokers} brokers`;
    return factor > brokers
      ? [`${name} is ${factor}, but the file has only ${count}: lower it.`]
      : [];
  };
  return withServiceContext(service, () => {
    const settings = new Settings(properties);
    readListeners(settings, () => 'localhost');
    checkSettings(settings);
    for (const [name, path] of hasTlsListener(plan) ? properties : []) {
      if (!/\bssl\.(key|trust)store\.location$/.test(name) || existsSync(path)) continue;
      throw new Error(`${name} is ${path}, but no volume has that file.`);
    }
    if (!settings.hasRole('broker')) return [];
    const [problem] = tooHigh('offsets.topic.replication.factor');
    if (problem !== undefined) throw new Error(`${problem} No consumer group could work.`);
    return OTHER_FACTORS.flatMap(tooHigh).map((note) => note + variablesIn(note, service));
  });
}
