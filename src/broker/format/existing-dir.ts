/** Derives the settings for a log directory written with other settings, or by Apache Kafka. */
import { METADATA_PARTITION, type NodeId } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { unsupportedFeatures } from '../../metadata/features';
import type { MetadataImage } from '../../metadata/image/image';
import type { Disk } from '../../platform/platform';
import type { Destination } from '../../raft/core/voter-set';
import { readQuorumState } from '../../raft/log/quorum-state-file';
import type { Endpoint } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';
import { staticVoters } from '../node-settings';

/** The id of the node that a directory belongs to; 1 for a new directory. */
export const nodeIdOf = (disk: Disk, dir: string): NodeId =>
  readMetaProperties(disk, disk.resolve(dir))?.nodeId ?? 1;

const namesControllers = (settings: Settings): boolean =>
  settings.get('controller.quorum.voters').length > 0 ||
  settings.get('controller.quorum.bootstrap.servers').length > 0;

/**
 * The voters of a static quorum are not in the metadata log. If the settings name no controllers,
 * `quorum-state` shows whether this node was the only one. Throws OperatorError if it was not.
 */
export function staticVotersOf(
  disk: Disk,
  dir: string,
  settings: Settings,
  own: Endpoint | undefined,
): readonly Destination[] {
  if (namesControllers(settings) || own === undefined) return staticVoters(settings);
  const voters = readQuorumState(disk, `${dir}/${METADATA_PARTITION}`)?.voters ?? [];
  if (voters.length > 0) checkVoters(dir, settings, voters);
  return voters.map((id) => ({ id, host: own.host, port: own.port }));
}

/** Throws OperatorError if the node would wait for controllers that its settings do not name. */
export function checkVoters(dir: string, settings: Settings, voters: readonly NodeId[]): void {
  const { nodeId } = settings;
  if (namesControllers(settings) || isOnly(nodeId, voters)) return;
  throw new OperatorError(
    voters.length === 0
      ? `${dir} does not identify the controllers. Set controller.quorum.voters, for a ` +
          `single node to ${nodeId}@localhost:9093, or controller.quorum.bootstrap.servers.`
      : `${dir} belongs to node ${nodeId} of a cluster with the controllers ` +
          `${voters.join(', ')}. Start them too, and use this node’s properties file: it ` +
          'needs controller.quorum.voters or controller.quorum.bootstrap.servers.',
  );
}

/** Throws OperatorError if other nodes could rely on a feature that this node does not have. */
export function checkFeatures(
  image: MetadataImage,
  nodeId: NodeId,
  voters: readonly NodeId[],
): void {
  const features = unsupportedFeatures(image.features);
  if (features.length === 0 || isOnly(nodeId, [...voters, ...image.brokers.keys()])) return;
  throw new OperatorError(
    `The cluster uses ${features.join(', ')}, which ottla does not support. That works only if ` +
      'this node is the only controller and the only broker. Run `kafka-features.sh disable ' +
      '--feature NAME` against Apache Kafka first.',
  );
}

const isOnly = (nodeId: NodeId, nodes: readonly NodeId[]): boolean =>
  nodes.length > 0 && nodes.every((id) => id === nodeId);
