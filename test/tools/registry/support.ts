/** Registries that are clients of a broker, and schemas for their tests. */
import { text } from 'node:stream/consumers';
import { createLogger } from '../../../src/platform/logging/logger';
import { nodePlatform } from '../../../src/platform/node';
import type { Platform } from '../../../src/platform/platform';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { createNetworkTransport } from '../../../src/tools/admin/transport';
import { openRegistry, type RegistryOptions } from '../../../src/tools/registry/port';
import { encodeResponse } from '../../../src/tools/registry/responses';
import type { Send } from '../../../src/tools/schemas/client';

/** A record with these fields of type int. `name=0` has a default. */
export const avro = (name: string, ...fields: string[]) => ({
  schema: JSON.stringify({
    type: 'record',
    name,
    fields: fields.map((field) => {
      const [name, value] = field.split('=');
      return { name, type: 'int', default: value && Number(value) };
    }),
  }),
});

export function clientOf(platform: Platform, servers: readonly string[], timeoutMs = 30_000) {
  const bootstrapServers = servers.map((server) => {
    const [host = '', port] = server.split(':');
    return { host, port: Number(port) };
  });
  const transport = createNetworkTransport(platform, { bootstrapServers, timeoutMs });
  return new ClusterClient(platform, transport, timeoutMs);
}

/** Turns the values of a registry in this process into the bodies that its port would send. */
const asText =
  (send: Send) =>
  async (...request: Parameters<Send>) => {
    const response = await send(...request);
    if (!('value' in response)) return response;
    const pieces = encodeResponse(real.clock, response.value);
    return { status: 200, body: typeof pieces === 'string' ? pieces : await text(pieces) };
  };

/** `request` is like `GET /subjects`. The result is the parsed body, or the code of an error. */
const asking = (send: ReturnType<typeof asText>) => async (request: string, body?: object) => {
  const [method, path = ''] = request.split(' ');
  const response = await send(method as 'GET', path, body && JSON.stringify(body));
  const answer = JSON.parse(response.body);
  if (response.status === 200) return answer;
  expect(String(answer.error_code).slice(0, 3)).toBe(String(response.status));
  return answer.error_code;
};

const real = nodePlatform();

/** `servers` is `host:port`, separated by commas. The formats run on this thread. */
export async function registryOn(servers: string, options: Partial<RegistryOptions> = {}) {
  const lines: Record<string, unknown>[] = [];
  const log = createLogger((level, event, fields) => lines.push({ level, event, ...fields }));
  const platform = { ...real, log, offload: inlineOffload(real.clock) };
  const client = clientOf(platform, servers.split(','));
  const defaults = { platform, host: '127.0.0.1', port: 0, client: () => client };
  const registry = await openRegistry({ ...defaults, ...options });
  const close = () => registry.close().then(() => client.close());
  const send = asText(registry.send);
  return { ...registry, send, ask: asking(send), client, platform, lines, close };
}

export type TestRegistry = Awaited<ReturnType<typeof registryOn>>;

/** A record of the topic `_schemas`. */
export type Entry = [key: object | string, value: object | string | null];
export const textOf = (value: Entry[1]) =>
  value === null || typeof value === 'string' ? value : JSON.stringify(value);
export const schemaEntry = (subject: string, id: number, more = {}, moreInKey = {}): Entry => [
  { keytype: 'SCHEMA', subject, version: 1, magic: 1, ...moreInKey },
  { subject, version: 1, id, ...avro(`R${id}`), deleted: false, ...more },
];
