/** Reads and changes the levels of a cluster's features, such as `metadata.version` (KIP-584). */

import type { NodeId } from '../../base/ids';
import { SOFTWARE } from '../../client/channel';
import type { ResponseOf } from '../../protocol/api';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { UpdateFeatures } from '../../protocol/apis/update-features';
import { type ClusterClient, checkResult, sortAlphabetically } from './cluster-client';

/** The protocol's code for each type of update. */
const UPDATE_TYPES = { upgrade: 1, 'safe downgrade': 2, 'unsafe downgrade': 3 };

export interface Feature {
  readonly feature: string;
  /** The level that the cluster uses. 0 means that the feature is disabled. */
  readonly level: number;
  /** The lowest level that the broker supports. */
  readonly minLevel: number;
  /** The highest level that the broker supports. */
  readonly maxLevel: number;
}

export interface FeatureLevels {
  /** Sorted by name. */
  readonly features: readonly Feature[];
  /** The epoch of the levels, or -1 if the broker does not have them yet. */
  readonly epoch: number;
}

interface UpdateOptions {
  /** The default is `upgrade`. */
  readonly type?: keyof typeof UPDATE_TYPES;
  /** Checks the update without applying it. */
  readonly validateOnly?: boolean;
}

/** Lists all features that a broker supports. Without `brokerId`, it asks any broker. */
export async function describeFeatures(
  client: ClusterClient,
  brokerId?: NodeId,
): Promise<FeatureLevels> {
  const response = checkResult(await fetchApiVersions(client, brokerId), 'features');
  const levels = new Map(
    response.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]),
  );
  const features = response.supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
    feature: name,
    level: levels.get(name) ?? 0,
    minLevel: minVersion,
    maxLevel: maxVersion,
  }));
  return {
    features: sortAlphabetically(features, ({ feature }) => feature),
    epoch: response.finalizedFeaturesEpoch,
  };
}

/**
 * Changes the levels of features, by name. The client must be connected to a broker, or to the
 * active controller. Rejects if the cluster rejects all changes. Before Kafka 4.0 it can reject
 * only some: then the result has an error code for each feature.
 */
export async function updateFeatures(
  client: ClusterClient,
  levels: ReadonlyMap<string, number>,
  { type = 'upgrade', validateOnly = false }: UpdateOptions = {},
): Promise<ResponseOf<typeof UpdateFeatures>['results']> {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    upgradeType: UPDATE_TYPES[type],
  }));
  const request = { timeoutMs: client.timeoutMs, featureUpdates, validateOnly };
  const response = await client.sendToAny(UpdateFeatures, request);
  return checkResult(response, 'features').results;
}

async function fetchApiVersions(
  client: ClusterClient,
  brokerId: NodeId | undefined,
): Promise<ResponseOf<typeof ApiVersions>> {
  if (brokerId === undefined) return client.sendToAny(ApiVersions, SOFTWARE);
  // The client gets the broker's address from the metadata.
  await client.fetchMetadata([]);
  return client.sendToBroker(brokerId, ApiVersions, SOFTWARE);
}
