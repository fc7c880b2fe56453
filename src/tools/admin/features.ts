/** The features of a cluster, and their levels (KIP-584). */
import type { NodeId } from '../../base/ids';
import { SOFTWARE } from '../../client/channel';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { UpdateFeatures } from '../../protocol/apis/update-features';
import { type ClusterClient, checked, sortedBy } from './cluster-client';

const UPDATE_TYPES = { upgrade: 1, 'safe downgrade': 2, 'unsafe downgrade': 3 };

/**
 * All features that one broker supports, by default any. A feature is disabled if its `level` is 0.
 * `epoch` is -1 if the broker does not know the levels yet.
 */
export async function describeFeatures(client: ClusterClient, broker?: NodeId) {
  if (broker !== undefined) await client.metadata([]);
  const response = await (broker === undefined
    ? client.toAny(ApiVersions, SOFTWARE)
    : client.toBroker(broker, ApiVersions, SOFTWARE));
  const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = checked(
    response,
    'features',
  );
  const features = sortedBy(supportedFeatures, ({ name }) => name).map((supported) => ({
    feature: supported.name,
    level: finalizedFeatures.find(({ name }) => name === supported.name)?.maxVersionLevel ?? 0,
    minLevel: supported.minVersion,
    maxLevel: supported.maxVersion,
  }));
  return { features, epoch: finalizedFeaturesEpoch };
}

/**
 * Changes the levels of features, by name. The client must be connected to a broker, or to the
 * active controller. Rejects if the cluster rejects all changes. Before Kafka 4.0 it can reject
 * only some: then the result has an error code for each feature.
 */
export async function updateFeatures(
  client: ClusterClient,
  levels: ReadonlyMap<string, number>,
  type: keyof typeof UPDATE_TYPES = 'upgrade',
  validateOnly = false,
) {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    upgradeType: UPDATE_TYPES[type],
  }));
  const request = { timeoutMs: client.timeoutMs, featureUpdates, validateOnly };
  return checked(await client.toAny(UpdateFeatures, request), 'features').results;
}
