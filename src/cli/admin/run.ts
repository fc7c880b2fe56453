/** Runs an admin command: connects to the cluster, and explains failures. */

import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type * as Registry from '../../tools/schemas/client';
import {
  type CommonArgs,
  createClusterClient,
  DEFAULT_TIMEOUT_SECONDS,
  explainClientError,
} from '../shared/connect';
import { ExitError, FAILED } from '../shared/output';
import {
  type AdminCommand,
  type AdminContext,
  defineFlag,
  defineOption,
  escapeControlCharacters,
} from './command';

/** The options that every admin command has. */
export const COMMON_OPTIONS = {
  'bootstrap-server': {
    ...defineOption('host:port,… ($KAFKA_BOOTSTRAP_SERVERS, or else localhost:9092)'),
    alias: 'b',
  },
  'command-config': defineOption(
    'properties file with TLS and SASL settings ($KAFKA_COMMAND_CONFIG)',
  ),
  timeout: defineOption(`seconds to wait for the cluster (${DEFAULT_TIMEOUT_SECONDS})`),
  json: defineFlag('print JSON'),
};

/**
 * Runs a command with a new client, which it closes afterwards. Rejects with an ExitError or an
 * OperatorError if the user or the cluster has caused the failure.
 */
export async function runAdmin<Args>(
  command: AdminCommand<Args>,
  userArgs: Args & CommonArgs,
  terminal: Pick<AdminContext, 'input' | 'write' | 'onStop'>,
): Promise<void> {
  const commandConfig = userArgs.commandConfig ?? findInheritedConfig(userArgs);
  const args = { ...userArgs, commandConfig };
  const client = createClusterClient(args);
  const isJson = args.json === true;
  const print: AdminContext['print'] = (json, ...paragraphs) => {
    const text = isJson ? JSON.stringify(json) : paragraphs.filter(Boolean).join('\n\n');
    return terminal.write(`${text}\n`);
  };

  try {
    await keepProcessAlive(() => command.run(args, { ...terminal, client, isJson, print }));
  } catch (error) {
    // `ottla cluster` loads this file too, and does not need the registry's code.
    const { RegistryFailure }: typeof Registry = require('../../tools/schemas/client');
    if (error instanceof RegistryFailure) {
      throw new ExitError(FAILED, `ottla: ${escapeControlCharacters(error.message)}`);
    }
    const sentence = explainClientError(error, client, args);
    if (sentence === undefined) throw error;
    throw new ExitError(FAILED, `ottla: ${escapeControlCharacters(sentence)}.`);
  } finally {
    client.close();
  }
}

/**
 * Returns the file with client settings that `ottla exec` provides for its broker. It can contain a
 * password, so it does not apply if the user names another cluster.
 */
function findInheritedConfig({ bootstrapServer }: CommonArgs): string | undefined {
  const { KAFKA_BOOTSTRAP_SERVERS: servers, KAFKA_COMMAND_CONFIG: file } = process.env;
  const isSameCluster = bootstrapServer === undefined || bootstrapServer === servers;
  return isSameCluster && file ? file : undefined;
}
