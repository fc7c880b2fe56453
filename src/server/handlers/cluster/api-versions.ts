/**
 * ApiVersions 0–5 (KIP-35, KIP-511, KIP-584, KIP-1242): the APIs and features that this node
 * supports. `dispatch.ts` responds to unknown versions of this request.
 */
import { KRAFT_VERSION, unsupportedFeatures } from '../../../metadata/features';
import { ApiVersions } from '../../../protocol/apis/api-versions';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

/** KIP-511: letters, digits, dots and dashes, but no dot or dash at either end. */
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export const apiVersions = serve({
  api: ApiVersions,
  handle(request, { apiVersion, session }, services) {
    const { clientSoftwareName, clientSoftwareVersion, clusterId, nodeId } = request;
    if (apiVersion >= 5 && (clusterId === null) !== (nodeId === -1)) {
      throw new ApiError(Errors.INVALID_REQUEST, 'cluster id and node id must be sent together');
    }
    session.apiVersionsVersion = apiVersion;
    if (apiVersion >= 3) {
      if (!SOFTWARE.test(clientSoftwareName) || !SOFTWARE.test(clientSoftwareVersion)) {
        throw new ApiError(Errors.INVALID_REQUEST, 'invalid client software name or version');
      }
      session.clientSoftwareName = clientSoftwareName;
      session.clientSoftwareVersion = clientSoftwareVersion;
    }
    const isOtherNode = clusterId !== services.clusterId || nodeId !== services.nodeId;
    if (apiVersion >= 5 && clusterId !== null && isOtherNode && session.listenerType === 'broker') {
      throw new ApiError(Errors.REBOOTSTRAP_REQUIRED, 'the client expects another node');
    }
    const { features, offset } = services.image();
    const levels = new Map(features);
    for (const name of unsupportedFeatures(features)) levels.delete(name);
    const { kraftVersion } = services.quorum;
    // The quorum stores kraft.version outside the image.
    if (kraftVersion > 0) levels.set(KRAFT_VERSION, kraftVersion);
    const { supportedFeatures } = services.apiVersionManager;
    const listsRemoved = apiVersion < 3 && services.settings.isLenient('removed-versions');
    return {
      errorCode: Errors.NONE,
      apiKeys: services.apiVersionManager.apis(session.listenerType, listsRemoved),
      // Older clients cannot read features whose minimum level is 0 (KAFKA-17492).
      supportedFeatures:
        apiVersion >= 4
          ? supportedFeatures
          : supportedFeatures.filter(({ minVersion }) => minVersion !== 0),
      finalizedFeaturesEpoch: offset,
      finalizedFeatures: [...levels].map(([name, level]) => ({
        name,
        maxVersionLevel: level,
        minVersionLevel: level,
      })),
    };
  },
});
