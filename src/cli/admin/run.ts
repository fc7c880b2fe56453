/** Runs an admin command: connects to the cluster, and explains failures. */

import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type * as Registry from '../../tools/schemas/client';
import { type CommonArgs, clientOf, explain } from '../shared/connect';
import { ExitError, FAILED } from '../shared/output';
import { type AdminCommand, type AdminContext, cell, flag, string } from './command';

export const COMMON_OPTIONS = {
  'bootstrap-server': {
    ...string('host:port,… ($KAFKA_BOOTSTRAP_SERVERS, or else localhost:9092)'),
    alias: 'b',
  },
  'command-config': string('properties file with TLS and SASL settings ($KAFKA_COMMAND_CONFIG)'),
  timeout: string('seconds to wait for the cluster (15)'),
  json: flag('print JSON'),
};

/** Rejects with an ExitError or OperatorError if the user or the cluster is the cause. */
export async function runAdmin<Args>(
  command: AdminCommand<Args>,
  given: Args & CommonArgs,
  terminal: Pick<AdminContext, 'input' | 'write' | 'onStop'>,
): Promise<void> {
  const args = { ...given, commandConfig: given.commandConfig ?? commandConfigOfExec(given) };
  const client = clientOf(args);
  const isJson = args.json === true;
  const print: AdminContext['print'] = (json, ...paragraphs) =>
    terminal.write(`${isJson ? JSON.stringify(json) : paragraphs.filter(Boolean).join('\n\n')}\n`);
  try {
    await keepProcessAlive(() => command.run(args, { ...terminal, client, isJson, print }));
  } catch (error) {
    // `ottla cluster` loads this file too, and does not need the registry's code.
    const { RegistryFailure }: typeof Registry = require('../../tools/schemas/client');
    if (error instanceof RegistryFailure)
      throw new ExitError(FAILED, `ottla: ${cell(error.message)}`);
    const sentence = explain(error, client, args);
    throw sentence === undefined ? error : new ExitError(FAILED, `ottla: ${sentence}.`);
  } finally {
    client.close();
  }
}

/** `ottla exec` sets both variables. Another cluster must not get the password in that file. */
function commandConfigOfExec({ bootstrapServer }: CommonArgs): string | undefined {
  const { KAFKA_BOOTSTRAP_SERVERS: servers, KAFKA_COMMAND_CONFIG: file } = process.env;
  const isSameCluster = bootstrapServer === undefined || bootstrapServer === servers;
  return isSameCluster && file ? file : undefined;
}
