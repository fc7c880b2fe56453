/** The features of a cluster, and their levels (KIP-584). */
import { SOFTWARE } from '../client/channel';
import { ApiVersions } from '../protocol/apis/api-versions';
import { UpdateFeatures } from '../protocol/apis/update-features';
import { type ClusterClient, checked, sortedBy } from './cluster-client';

/** All features that one broker supports. A feature is disabled if its `level` is 0. */
export async function listFeatures(client: ClusterClient) {
  const response = checked(await client.toAny(ApiVersions, SOFTWARE), 'features');
  const levels = new Map(response.finalizedFeatures.map((one) => [one.name, one.maxVersionLevel]));
  return sortedBy(response.supportedFeatures, ({ name }) => name).map(({ name, maxVersion }) => ({
    feature: name,
    level: levels.get(name) ?? 0,
    maxLevel: maxVersion,
  }));
}

/** Raises the levels of features, by name. The controller refuses to lower one. */
export async function upgradeFeatures(client: ClusterClient, levels: ReadonlyMap<string, number>) {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
  }));
  const request = { timeoutMs: client.timeoutMs, featureUpdates };
  const { results } = checked(await client.toController(UpdateFeatures, request), 'features');
  // Before Kafka 4.0, each feature has its own result.
  for (const result of results) checked(result, `feature ${result.feature}`);
}
