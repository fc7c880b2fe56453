/** Connects a tool to its cluster. Like Kafka's clients, it waits for a broker that starts later. */
import { type ClusterClient, isTemporary } from '../../admin/cluster-client';
import { ApiError, Errors } from '../../protocol/errors';
import type { Properties } from '../../settings/settings';
import { clientOf } from '../admin/run';
import { readProperties } from '../properties-file';
import { type Arguments, integerOf, text, UsageError } from './arguments';
import type { Terminal } from './tool';

export const CONNECTION_OPTIONS = {
  'bootstrap-server': text('the brokers to ask first: host:port,…'),
  'command-config': text('a properties file with the settings of the client, such as TLS and SASL'),
};

const DEFAULT_TIMEOUT_MS = '60000';
const PAUSE_MS = 100;

/** The file of `--command-config`, then `--command-property`, then `--bootstrap-server`. */
export function clientProperties(args: Arguments): Map<string, string> {
  const file = args.text('command-config');
  return new Map([
    ...(file === undefined ? [] : readProperties(file)),
    ...args.pairs('command-property'),
    ['bootstrap.servers', args.required('bootstrap-server')],
  ]);
}

/** A client that has not connected yet. Throws if a property is wrong. */
export function openClient(properties: Properties): ClusterClient {
  if (!properties.has('bootstrap.servers')) throw new UsageError('--bootstrap-server is missing');
  const name = 'default.api.timeout.ms';
  const timeoutMs = integerOf(name, properties.get(name)?.trim() ?? DEFAULT_TIMEOUT_MS);
  return clientOf({}, properties, timeoutMs);
}

/** Resolves when the cluster has this many brokers. After the timeout, rejects with the last error. */
export async function waitForBrokers(
  client: ClusterClient,
  count: number,
  warn: Terminal['warn'],
): Promise<void> {
  const { clock } = client.platform;
  const deadlineMs = clock.monotonicMs() + client.timeoutMs;
  const told = new Set<string>();
  for (;;) {
    try {
      const { length } = (await client.metadata([])).brokers;
      if (length >= count) return;
      throw new ApiError(Errors.LEADER_NOT_AVAILABLE, `${length} of ${count} brokers are running`);
    } catch (error) {
      if (!isTemporary(error) || clock.monotonicMs() >= deadlineMs) throw error;
      const { message } = error as Error;
      if (!told.has(message)) warn(`Waiting for the cluster: ${message}.`);
      told.add(message);
    }
    await clock.sleep(PAUSE_MS);
  }
}
