/** Connects `ottla schemas`, `produce` and `consume` to the schema registry that the user names. */
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import { createHttpSend, RegistryClient, withSendTimeout } from '../../tools/schemas/client';
import { RecordCodec } from '../../tools/schemas/records';
import { type CommonArgs, DEFAULT_TIMEOUT_SECONDS, parseTimeoutSeconds } from '../shared/connect';
import { ExitError, USAGE } from '../shared/output';
import { defineOption } from './command';

export interface RegistryArgs extends CommonArgs {
  registryUrl?: string;
}

interface Registry {
  readonly client: RegistryClient;
  readonly codec: RecordCodec;
}

export const REGISTRY_OPTIONS = {
  'registry-url': defineOption(
    'schema registry, http://[user:password@]host:port ($SCHEMA_REGISTRY_URL)',
  ),
};
export const REGISTRY_HINT =
  'Specify a schema registry with --registry-url or SCHEMA_REGISTRY_URL.';

const LOOPBACK_URL = /^http:\/\/(localhost|127\.0\.0\.1|\[::1\]):\d+$/;

/** Creates a client for `--registry-url` or SCHEMA_REGISTRY_URL. Undefined without either. */
export function findRegistry(args: RegistryArgs): Registry | undefined {
  const url = args.registryUrl ?? process.env.SCHEMA_REGISTRY_URL;
  if (!url) return undefined;

  // The patterns of a JSON Schema run only in a worker process, which can be killed.
  const { network, clock, offload } = nodePlatform({ keepsProcessAlive: false, workerFile });
  const timeoutMs = 1000 * parseTimeoutSeconds(args.timeout ?? DEFAULT_TIMEOUT_SECONDS);
  const send = createHttpSend(network, addInheritedLogin(url));
  const client = new RegistryClient(withSendTimeout(send, clock, timeoutMs));
  return { client, codec: new RecordCodec(client, offload) };
}

/** Like `findRegistry`, but throws an ExitError if the user has named no registry. */
export function requireRegistry(args: RegistryArgs): Registry {
  const registry = findRegistry(args);
  if (registry === undefined) throw new ExitError(USAGE, `ottla: ${REGISTRY_HINT}`);
  return registry;
}

/**
 * Adds the login that `ottla exec --user` provides to the URL of that command's local registry. Any
 * other URL stays as it is, because another registry must not get the password.
 */
function addInheritedLogin(url: string): string {
  const { SCHEMA_REGISTRY_URL, OTTLA_URL, KAFKA_SASL_USERNAME, KAFKA_SASL_PASSWORD } = process.env;
  const isRegistryOfExec = url === SCHEMA_REGISTRY_URL && Boolean(OTTLA_URL);
  if (!isRegistryOfExec || !LOOPBACK_URL.test(url) || !KAFKA_SASL_USERNAME) return url;

  const username = encodeURIComponent(KAFKA_SASL_USERNAME);
  const password = encodeURIComponent(KAFKA_SASL_PASSWORD ?? '');
  return url.replace('http://', `http://${username}:${password}@`);
}
