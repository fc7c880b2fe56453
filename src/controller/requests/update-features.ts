/** UpdateFeatures: changes the finalized levels of features (KIP-584, KIP-778). */
import {
  changesRecordsBetween,
  ELIGIBLE_LEADER_REPLICAS_VERSION,
  FEATURES,
  KRAFT_VERSION,
  METADATA_VERSION,
  MINIMUM_METADATA_VERSION,
  SHARE_VERSION,
  SUPPORTED_FEATURES,
  supports,
} from '../../metadata/features';
import type { FeatureRange } from '../../metadata/image/brokers';
import { RESOURCE_TYPES, resourceOfKey } from '../../metadata/image/config-resources';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { UpdateFeatures } from '../../protocol/apis/update-features';
import { Errors } from '../../protocol/errors';
import {
  type ControllerContext,
  type ControllerEnv,
  type ControllerResult,
  MIN_INSYNC_REPLICAS,
  type RequestEnv,
} from '../context';
import { isRejected, type Rejected, rejected } from '../rejections';

type Request = RequestOf<typeof UpdateFeatures>;
type Response = ResponseDraft<typeof UpdateFeatures>;

/** Kafka's FeatureUpdate.UpgradeType, by number; 0 is unknown. */
const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const UNSAFE_DOWNGRADE = 3;

interface Update {
  readonly name: string;
  readonly level: number;
  readonly upgradeType: number;
}

export function updateFeatures(
  context: ControllerContext,
  request: Request,
  env: RequestEnv,
): ControllerResult<Response> {
  const updates = new Map<string, Update>();
  for (const { feature: name, maxVersionLevel: level, ...requested } of request.featureUpdates) {
    const downgrade = requested.allowDowngrade ? SAFE_DOWNGRADE : UPGRADE;
    const upgradeType = env.apiVersion === 0 ? downgrade : requested.upgradeType;
    updates.set(name, { name, level, upgradeType });
  }
  const needed = [...updates.values()].filter((update) => !isForOlderKafka(context, update));
  const proposed = new Map(context.image.features);
  for (const { name, level } of needed) proposed.set(name, level);
  const records: MetadataRecord[] = [];
  for (const update of needed) {
    const outcome = updateOne(context, update, proposed, env);
    if (isRejected(outcome)) return { records: [], response: rejectedAll(outcome) };
    records.push(...outcome);
  }
  // Raft writes this level itself and it cannot be undone, so do this after all other checks.
  const kraft = updates.get(KRAFT_VERSION);
  if (kraft !== undefined && !request.validateOnly) {
    const why = upgradeKraftVersion(kraft, env, false);
    if (why !== undefined) return { records: [], response: rejectedAll(why) };
  }
  const none = rejected('NONE', 'NONE');
  const results = [...updates.keys()].map((feature) => ({ feature, ...none }));
  const needsMinIsr = (updates.get(ELIGIBLE_LEADER_REPLICAS_VERSION)?.level ?? 0) > 0;
  return {
    records: request.validateOnly
      ? []
      : [...(needsMinIsr ? clusterWideMinIsr(context) : []), ...records],
    response: {
      errorCode: Errors.NONE,
      errorMessage: null,
      ...(env.apiVersion <= 1 ? { results } : {}),
    },
  };
}

/**
 * Init scripts request the highest level of the Kafka release that they were written for. Only
 * these two features have gained levels since, and the new levels include the old ones.
 */
function isForOlderKafka(
  { image, settings }: ControllerContext,
  { name, level, upgradeType }: Update,
): boolean {
  if (upgradeType !== UPGRADE || (name !== SHARE_VERSION && name !== METADATA_VERSION))
    return false;
  const lowest = name === METADATA_VERSION ? MINIMUM_METADATA_VERSION : 1;
  const isLower = level >= lowest && level < image.featureLevel(name);
  return isLower && settings.isLenient('upgrade-to-older-level');
}

// Kafka's FeatureCommandTest compares this prefix.
const rejectedAll = ({ errorCode, errorMessage }: Rejected): Response => ({
  errorCode,
  errorMessage:
    'The update failed for all features since the following feature had an error: ' +
    (errorMessage ?? ''),
});

function updateOne(
  context: ControllerContext,
  update: Update,
  proposed: ReadonlyMap<string, number>,
  env: ControllerEnv,
): readonly MetadataRecord[] | Rejected {
  const { name, level, upgradeType } = update;
  const current =
    name === KRAFT_VERSION ? env.quorum.kraftVersion : context.image.featureLevel(name);
  const why = rejectionReason(context, update, current, env);
  if (why !== undefined) return invalidUpdate(name, level, why);
  if (name === METADATA_VERSION) return updateMetadataVersion(level, current, upgradeType);
  if (name === KRAFT_VERSION) {
    if (level < current) {
      return invalidUpdate(name, level, `It is at level ${current}, and can never be lowered.`);
    }
    // The response waits for this record, and so for the records that raft writes before it.
    const noOp = metadataRecord('NoOpRecord', 0, {});
    return upgradeKraftVersion(update, env, true) ?? [noOp];
  }
  const feature = FEATURES.find((each) => each.name === name);
  if (feature === undefined) return invalidUpdate(name, level, 'There is no such feature.');
  const needs = level === 0 ? 0 : (feature.requires[level - 1] ?? 0);
  if ((proposed.get(METADATA_VERSION) ?? 0) < needs) {
    return invalidUpdate(name, level, `Upgrade ${METADATA_VERSION} to level ${needs} first.`);
  }
  return [metadataRecord('FeatureLevelRecord', 0, { name, featureLevel: level })];
}

/** With eligible leader replicas, all brokers must use the same min.insync.replicas. */
function clusterWideMinIsr({
  image,
  staticMinInsyncReplicas,
}: ControllerContext): readonly MetadataRecord[] {
  const records: MetadataRecord[] = [];
  const set = (resourceName: string, value: string | null): void => {
    const { broker: resourceType } = RESOURCE_TYPES;
    const record = { resourceType, resourceName, name: MIN_INSYNC_REPLICAS, value };
    records.push(metadataRecord('ConfigRecord', 0, record));
  };
  if (!image.configOf({ type: 'broker', name: '' }).has(MIN_INSYNC_REPLICAS)) {
    set('', staticMinInsyncReplicas);
  }
  for (const [key, overrides] of image.overridesByResource) {
    const { type, name } = resourceOfKey(key);
    if (type === 'broker' && name !== '' && overrides.has(MIN_INSYNC_REPLICAS)) set(name, null);
  }
  return records;
}

function rejectionReason(
  context: ControllerContext,
  { name, level, upgradeType }: Update,
  current: number,
  env: ControllerEnv,
): string | undefined {
  if (upgradeType < UPGRADE || upgradeType > UNSAFE_DOWNGRADE) {
    return `The upgrade type is ${upgradeType}. Use 1 to upgrade, or 2 or 3 to downgrade.`;
  }
  if (level < 0) return 'Levels start at 0, which disables a feature.';
  const unsupported = reasonNotSupported(context, name, level, env);
  if (unsupported !== undefined) return unsupported;
  // Kafka's FeatureCommandTest compares the next two messages.
  if (level < current && upgradeType === UPGRADE) {
    return (
      "Can't downgrade the version of this feature without setting the upgrade type to either " +
      'safe or unsafe downgrade.'
    );
  }
  if (level > current && upgradeType !== UPGRADE) return "Can't downgrade to a newer version.";
  return undefined;
}

/** Checks that this node, all brokers and all controllers support the level. */
function reasonNotSupported(
  context: ControllerContext,
  name: string,
  level: number,
  env: ControllerEnv,
): string | undefined {
  const { image, settings } = context;
  const lacks = (what: string, range: FeatureRange | undefined): string | undefined => {
    const { min, max } = range ?? { min: 0, max: 0 };
    if (level >= min && level <= max) return undefined;
    // Kafka's BootstrapControllersIntegrationTest and FeatureCommandTest compare these messages.
    if (max === 0) return `${what} does not support this feature.`;
    return `${what} only supports versions ${min}-${max}`;
  };
  const own = lacks(`Local controller ${settings.nodeId}`, SUPPORTED_FEATURES.get(name));
  if (own !== undefined) return own;
  for (const broker of image.brokers.values()) {
    const why = lacks(`Broker ${broker.id}`, broker.features.get(name));
    if (why !== undefined) return why;
  }
  if (!supports.controllerRegistration(image.metadataVersion)) return undefined;
  for (const controller of image.controllers.values()) {
    if (controller.id === settings.nodeId) continue;
    const why = lacks(`Controller ${controller.id}`, controller.features.get(name));
    if (why !== undefined) return why;
  }
  const unknown = env.quorum.voters.find(
    (id) => id !== settings.nodeId && !image.controllers.has(id),
  );
  if (unknown === undefined) return undefined;
  return `The levels that controller ${unknown} supports are unknown until it registers. Start it.`;
}

function updateMetadataVersion(
  level: number,
  current: number,
  upgradeType: number,
): readonly MetadataRecord[] | Rejected {
  if (level < current && changesRecordsBetween(level, current)) {
    // Kafka's FeatureCommandTest compares both messages.
    const why =
      upgradeType === UNSAFE_DOWNGRADE
        ? 'Unsafe metadata downgrade is not supported in this version.'
        : 'Refusing to perform the requested downgrade because it might delete metadata ' +
          'information.';
    return rejected(
      'INVALID_UPDATE_VERSION',
      `Unsupported metadata.version downgrade from ${current} to ${level}. ${why}`,
    );
  }
  const record = { name: METADATA_VERSION, featureLevel: level };
  return [metadataRecord('FeatureLevelRecord', 0, record)];
}

function upgradeKraftVersion(
  { name, level }: Update,
  { quorum }: ControllerEnv,
  validateOnly: boolean,
): Rejected | undefined {
  if (level === quorum.kraftVersion) return undefined;
  const error = quorum.upgradeKraftVersion(level, validateOnly);
  if (error === 'NONE') return undefined;
  if (error !== 'INVALID_UPDATE_VERSION') return rejected(error);
  return invalidUpdate(
    name,
    level,
    'Some voters do not support it or have not reported yet whether they do.',
  );
}

// Kafka's FeatureCommandTest compares this prefix.
const invalidUpdate = (name: string, level: number, why: string): Rejected =>
  rejected('INVALID_UPDATE_VERSION', `Invalid update version ${level} for feature ${name}. ${why}`);
