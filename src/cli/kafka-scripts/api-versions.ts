/**
 * `kafka-broker-api-versions` prints the request versions that each broker supports. Health checks
 * call it, so like Kafka's script it fails at once if no bootstrap server responds.
 */
import type { NodeId } from '../../base/ids';
import { javaHash } from '../../base/java-hash-map';
import { errorMessage } from '../../base/system-error';
import { SOFTWARE } from '../../client/channel';
import type { ResponseOf } from '../../protocol/api';
import { APIS, ApiVersions, apiByKey } from '../../protocol/apis';
import {
  type ClusterClient,
  type ClusterMetadata,
  checkResult,
  isRetriableError,
} from '../../tools/admin/cluster-client';
import { CONNECTION_OPTIONS, waitForBrokers } from './connection';
import { combineHashes, sortLikeHashMap } from './java-order';
import type { Tool, Warn } from './tool';

type Broker = ClusterMetadata['brokers'][number];
type ApiVersionsResponse = ResponseOf<typeof ApiVersions>;
type SupportedApi = ApiVersionsResponse['apiKeys'][number];

/** Java's `Boolean.hashCode(false)`, for the field `isFenced` of a broker. */
const NOT_FENCED_HASH = 1237;
/** Kafka prints this instead of the versions of a broker that does not respond. */
const NO_RESPONSE = 'ERROR: null';

export const API_VERSIONS: Tool = {
  summary: 'prints the versions of the requests that each broker supports',
  options: CONNECTION_OPTIONS,
  async run(_args, { createClient, print, warn }) {
    const client = createClient();
    // A node that is still starting can respond before it lists any broker.
    const firstResponse = await client.fetchMetadata([]);
    if (firstResponse.brokers.length === 0) await waitForBrokers(client, warn);

    const { brokers } = await client.fetchMetadata([]);
    const descriptions = await Promise.all(
      sortLikeHashMap(brokers, hashBroker).map(async ({ nodeId, host, port, rack }) => {
        const versions = await fetchVersionsText(client, nodeId, warn);
        return `${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) -> ${versions}`;
      }),
    );
    await print(...descriptions);
  },
};

/** Computes Java's `Node.hashCode()`, which determines the order in which Kafka prints brokers. */
function hashBroker({ host, nodeId, port, rack }: Broker): number {
  return combineHashes([javaHash(host), nodeId, port, javaHash(rack ?? ''), NOT_FENCED_HASH]);
}

async function fetchVersionsText(
  client: ClusterClient,
  nodeId: NodeId,
  warn: Warn,
): Promise<string> {
  let response: ApiVersionsResponse;
  try {
    response = await client.sendToBroker(nodeId, ApiVersions, SOFTWARE);
  } catch (error) {
    if (!isRetriableError(error)) throw error;
    warn(`Broker ${nodeId} does not respond at its advertised address: ${errorMessage(error)}`);
    return NO_RESPONSE;
  }
  return formatApis(checkResult(response, `broker ${nodeId}`).apiKeys);
}

/** Lists the APIs in the order of their keys, including those that this broker lacks. */
function formatApis(supportedApis: readonly SupportedApi[]): string {
  const linesByKey = new Map<number, string>();
  for (const { key, name, listeners } of APIS) {
    if (listeners.includes('broker')) linesByKey.set(key, `${name}(${key}): UNSUPPORTED`);
  }
  for (const api of supportedApis) linesByKey.set(api.apiKey, formatSupportedApi(api));

  const lines = [...linesByKey]
    .sort(([leftKey], [rightKey]) => leftKey - rightKey)
    .map(([, line]) => line);
  return `(\n\t${lines.join(',\n\t')}\n)`;
}

function formatSupportedApi({ apiKey, minVersion, maxVersion }: SupportedApi): string {
  const range = minVersion === maxVersion ? `${minVersion}` : `${minVersion} to ${maxVersion}`;
  const api = apiByKey(apiKey);
  if (api === undefined) return `UNKNOWN(${apiKey}): ${range}`;

  const line = `${api.name}(${apiKey}): ${range}`;
  const [minClientVersion, maxClientVersion] = api.versions;
  if (maxClientVersion < minVersion) return `${line} [unusable: node too new]`;
  if (maxVersion < minClientVersion) return `${line} [unusable: node too old]`;
  return `${line} [usable: ${Math.min(maxClientVersion, maxVersion)}]`;
}
