/** How a command reaches a schema registry. */
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import { httpSend, RegistryClient, withSendTimeout } from '../../tools/schemas/client';
import { RecordCodec } from '../../tools/schemas/records';
import type { CommonArgs } from '../shared/connect';
import { ExitError, USAGE } from '../shared/output';
import { parseInteger } from '../shared/values';
import { string } from './command';

export interface RegistryArgs extends CommonArgs {
  registryUrl?: string;
}

export const REGISTRY_OPTIONS = {
  'registry-url': string(
    'schema registry, http://[user:password@]host:port ($SCHEMA_REGISTRY_URL)',
  ),
};
export const REGISTRY_HINT =
  'Specify a schema registry with --registry-url or SCHEMA_REGISTRY_URL.';

/** Undefined if the user did not specify one. */
export function registryOf(args: RegistryArgs) {
  const url = args.registryUrl ?? process.env.SCHEMA_REGISTRY_URL;
  if (!url) return undefined;
  // The patterns of a JSON Schema run only in a worker process, which can be killed.
  const { network, clock, offload } = nodePlatform({ keepsProcessAlive: false, workerFile });
  const timeoutMs = 1000 * parseInteger('--timeout', args.timeout ?? '15', 86_400, 1);
  const send = httpSend(network, withLoginOfExec(url));
  const client = new RegistryClient(withSendTimeout(send, clock, timeoutMs));
  return { client, codec: new RecordCodec(client, offload) };
}

export function requiredRegistry(args: RegistryArgs) {
  const registry = registryOf(args);
  if (registry === undefined) throw new ExitError(USAGE, `ottla: ${REGISTRY_HINT}`);
  return registry;
}

/** `ottla exec --user` sets these variables. Another registry must not get that password. */
function withLoginOfExec(given: string): string {
  const { SCHEMA_REGISTRY_URL, OTTLA_URL, KAFKA_SASL_USERNAME, KAFKA_SASL_PASSWORD } = process.env;
  if (given !== SCHEMA_REGISTRY_URL || !OTTLA_URL || !KAFKA_SASL_USERNAME) return given;
  const login = [KAFKA_SASL_USERNAME, KAFKA_SASL_PASSWORD ?? ''].map(encodeURIComponent).join(':');
  return given.replace(/^http:\/\/(?=(localhost|127\.0\.0\.1|\[::1\]):\d+$)/, `http://${login}@`);
}
