/** Which handler serves which API on which listeners, and the versions that ApiVersions reports. */
import { invariant } from '../base/invariant';
import type { ApiListener, Versions } from '../protocol/api';
import type { AnyHandler } from './handler';
import type { ApiVersionRange } from './services';

/** Kafka 4 has removed the first versions of these APIs (KIP-896). ottla still serves them. */
// biome-ignore format: a table
const WITH_OLD_VERSIONS: ReadonlySet<string> = new Set([
  'Produce', 'Fetch', 'ListOffsets', 'OffsetForLeaderEpoch', 'OffsetCommit', 'OffsetFetch',
  'CreateTopics', 'DeleteTopics', 'DescribeConfigs', 'AlterReplicaLogDirs', 'DescribeLogDirs',
  'DescribeAcls', 'CreateAcls', 'DeleteAcls', 'WriteTxnMarkers', 'CreateDelegationToken',
  'RenewDelegationToken', 'ExpireDelegationToken', 'DescribeDelegationToken',
]);

export class Registry {
  readonly #byListener: Readonly<Record<ApiListener, ReadonlyMap<number, AnyHandler>>>;
  readonly #advertised: Readonly<Record<ApiListener, readonly ApiVersionRange[]>>;

  constructor(handlers: readonly AnyHandler[]) {
    const broker = servedOn('broker', handlers);
    const controller = servedOn('controller', handlers);
    this.#byListener = { broker, controller };
    this.#advertised = { broker: advertise(broker), controller: advertise(controller) };
  }

  find(apiKey: number, listener: ApiListener): AnyHandler | undefined {
    return this.#byListener[listener].get(apiKey);
  }

  /** What ApiVersions reports, sorted by API key. Only old clients learn of old versions. */
  advertised(listener: ApiListener, isOldClient = false): readonly ApiVersionRange[] {
    const apis = this.#advertised[listener];
    if (!isOldClient) return apis;
    return apis.map((api) => {
      const [minVersion] = servedVersions(this.find(api.apiKey, listener) as AnyHandler);
      return { ...api, minVersion };
    });
  }
}

/** The versions that work. */
export const servedVersions = ({ api, versions }: AnyHandler): Versions =>
  versions ?? (WITH_OLD_VERSIONS.has(api.name) ? api.versions : api.servedVersions);

export function isServed(handler: AnyHandler, version: number): boolean {
  // Only the versions that Kafka 4 has removed need the lookup.
  const usual = handler.versions ?? handler.api.servedVersions;
  return includes(usual, version) || includes(servedVersions(handler), version);
}

const includes = (versions: Versions, version: number): boolean =>
  version >= versions[0] && version <= versions[1];

function servedOn(
  listener: ApiListener,
  handlers: readonly AnyHandler[],
): ReadonlyMap<number, AnyHandler> {
  const byKey = new Map<number, AnyHandler>();
  for (const handler of handlers) {
    const { key, name, listeners, versions } = handler.api;
    if (!(handler.listeners ?? listeners).includes(listener)) continue;
    const [first, last] = servedVersions(handler);
    invariant(!byKey.has(key), `${name} has two handlers`);
    invariant(first >= versions[0] && last <= versions[1], `${name} does not have these versions`);
    byKey.set(key, handler);
  }
  return byKey;
}

function advertise(handlers: ReadonlyMap<number, AnyHandler>): ApiVersionRange[] {
  return [...handlers.values()]
    .flatMap((handler) => {
      const advertised = handler.advertised ?? handler.versions ?? handler.api.servedVersions;
      if (advertised === 'never') return [];
      const [minVersion, maxVersion] = advertised;
      return [{ apiKey: handler.api.key, minVersion, maxVersion }];
    })
    .sort((one, other) => one.apiKey - other.apiKey);
}
