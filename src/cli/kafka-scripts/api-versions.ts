/** `kafka-broker-api-versions`. Health checks call it, so like the original it does not wait. */
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';
import { SOFTWARE } from '../../client/channel';
import type { ResponseOf, Versions } from '../../protocol/api';
import { APIS, ApiVersions, apiByKey } from '../../protocol/apis';
import { type ClusterMetadata, checked, isTemporary } from '../../tools/admin/cluster-client';
import { CONNECTION_OPTIONS, waitForBrokers } from './connection';
import type { Tool } from './tool';

export const API_VERSIONS: Tool = {
  summary: 'prints the versions of the requests that each broker supports',
  options: CONNECTION_OPTIONS,
  async run(_args, { open, print, warn }) {
    const client = open();
    if ((await client.metadata([])).brokers.length === 0) await waitForBrokers(client, 1, warn);
    const { brokers } = await client.metadata([]);
    const strings = inHashMapOrder(brokers, hashOf, tableSize(brokers.length, 16)).map(
      async ({ nodeId, host, port, rack }) => {
        const versions = await client.toBroker(nodeId, ApiVersions, SOFTWARE).then(
          (response) => versionsText(checked(response, `broker ${nodeId}`).apiKeys),
          (error: Error) => {
            if (!isTemporary(error)) throw error;
            warn(`Broker ${nodeId} does not respond at its advertised address: ${error.message}`);
            return 'ERROR: null';
          },
        );
        return `${host}:${port} (id: ${nodeId} rack: ${rack} isFenced: false) -> ${versions}`;
      },
    );
    await print(...(await Promise.all(strings)));
  },
};

/** What Java's `Boolean.hashCode(false)` returns. */
const NOT_FENCED = 1237;

/** The original prints the brokers in the order of their hash codes. */
const hashOf = ({ host, nodeId, port, rack }: ClusterMetadata['brokers'][number]): number =>
  [javaHash(host), nodeId, port, javaHash(rack ?? ''), NOT_FENCED].reduce(
    (hash, part) => (Math.imul(hash, 31) + part) | 0,
    1,
  );

function versionsText(supported: ResponseOf<typeof ApiVersions>['apiKeys']): string {
  const lines = new Map<number, string>();
  for (const { key, name, listeners } of APIS) {
    if (listeners.includes('broker')) lines.set(key, `${name}(${key}): UNSUPPORTED`);
  }
  for (const { apiKey, minVersion, maxVersion } of supported) {
    const api = apiByKey(apiKey);
    const range = minVersion === maxVersion ? minVersion : `${minVersion} to ${maxVersion}`;
    const verdict = api ? ` [${usable(api.versions, minVersion, maxVersion)}]` : '';
    lines.set(apiKey, `${api?.name ?? 'UNKNOWN'}(${apiKey}): ${range}${verdict}`);
  }
  const sorted = [...lines].sort(([one], [other]) => one - other);
  return `(\n\t${sorted.map(([, line]) => line).join(',\n\t')}\n)`;
}

function usable([oldest, newest]: Versions, minVersion: number, maxVersion: number): string {
  if (newest < minVersion) return 'unusable: node too new';
  if (maxVersion < oldest) return 'unusable: node too old';
  return `usable: ${Math.min(newest, maxVersion)}`;
}
