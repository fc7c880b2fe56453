/** The feature levels of a new cluster, from `--release-version` and `--feature`. */
import { OperatorError } from '../../base/operator-error';
import {
  defaultLevel,
  FEATURES,
  KRAFT_VERSION,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  type MetadataVersion,
  MINIMUM_METADATA_VERSION,
  metadataVersionAt,
  parseMetadataVersion,
  SUPPORTED_FEATURES,
} from '../../metadata/features';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';

export interface FeatureChoice {
  /** For example `4.4` or `4.4-IV2`. By default the newest release. */
  readonly releaseVersion: string | undefined;
  /** `--feature name=level`. */
  readonly features: ReadonlyMap<string, number>;
  /** Whether the metadata log contains the voters (kraft.version 1). */
  readonly isDynamic: boolean;
}

export interface BootstrapFeatures {
  readonly metadataVersion: MetadataVersion;
  /** The levels of all features except metadata.version. */
  readonly levels: ReadonlyMap<string, number>;
}

/** Throws if ottla does not support a level, or if the levels contradict each other. */
export function bootstrapFeatures(choice: FeatureChoice): BootstrapFeatures {
  const metadataVersion = chooseMetadataVersion(choice);
  for (const name of choice.features.keys()) {
    if (name !== METADATA_VERSION && !SUPPORTED_FEATURES.has(name)) {
      const names = [...SUPPORTED_FEATURES.keys()].join(', ');
      throw new OperatorError(`--feature ${name} is unknown: use one of ${names}.`);
    }
  }
  const levels = new Map<string, number>();
  for (const feature of FEATURES) {
    const { name } = feature;
    const range = SUPPORTED_FEATURES.get(name);
    if (range === undefined) continue;
    const usual =
      name === KRAFT_VERSION
        ? Number(choice.isDynamic)
        : defaultLevel(feature, metadataVersion.level);
    const level = choice.features.get(name) ?? Math.min(usual, range.max);
    checkLevel(name, level, metadataVersion, choice.isDynamic);
    levels.set(name, level);
  }
  return { metadataVersion, levels };
}

/** The first records of a new metadata log: metadata.version, then the other features by name. */
export const bootstrapRecords = (features: BootstrapFeatures): MetadataRecord[] =>
  bootstrapLevels(features).map(([name, featureLevel]) =>
    metadataRecord('FeatureLevelRecord', 0, { name, featureLevel }),
  );

/** The name and level of each feature that gets a record. */
export function bootstrapLevels({ metadataVersion, levels }: BootstrapFeatures) {
  const others = [...levels]
    .filter(([name, level]) => name !== KRAFT_VERSION && level > 0)
    .sort(([one], [other]) => (one < other ? -1 : 1));
  return [[METADATA_VERSION, metadataVersion.level] as const, ...others];
}

/** Parses the values of `--feature`. */
export function parseFeatures(strings: readonly string[]): Map<string, number> {
  const features = new Map<string, number>();
  for (const text of strings) {
    const [, name, level] = /^\s*([^=]*?)\s*=\s*(-?\d+)\s*$/.exec(text) ?? [];
    if (!name || level === undefined) {
      throw new OperatorError(
        `--feature needs name=level, for example group.version=1, not '${text}'.`,
      );
    }
    features.set(name, Number(level));
  }
  return features;
}

function chooseMetadataVersion({ releaseVersion, features }: FeatureChoice): MetadataVersion {
  const level = features.get(METADATA_VERSION);
  if (level !== undefined && releaseVersion !== undefined) {
    throw new OperatorError(
      `Both --release-version and --feature set ${METADATA_VERSION}: remove one of them.`,
    );
  }
  if (releaseVersion !== undefined) {
    const version = parseMetadataVersion(releaseVersion);
    if (version !== undefined) return version;
    throw new OperatorError(
      `--release-version ${releaseVersion} is unknown: use a release from ` +
        `${nameOf(MINIMUM_METADATA_VERSION)} to ${nameOf(LATEST_METADATA_VERSION)}.`,
    );
  }
  const version = metadataVersionAt(level ?? LATEST_METADATA_VERSION);
  if (version !== undefined) return version;
  throw new OperatorError(`${METADATA_VERSION} has no level ${level}.`);
}

function checkLevel(
  name: string,
  level: number,
  metadataVersion: MetadataVersion,
  isDynamic: boolean,
): void {
  const range = SUPPORTED_FEATURES.get(name);
  if (range === undefined || level < range.min || level > range.max) {
    throw new OperatorError(
      `${name} cannot be ${level}: ottla supports ${range?.min} to ${range?.max}.`,
    );
  }
  if (name === KRAFT_VERSION && level > 0 !== isDynamic) {
    throw new OperatorError(
      isDynamic
        ? 'kraft.version cannot be 0 without controller.quorum.voters: remove the --feature flag.'
        : `kraft.version cannot be ${level} with controller.quorum.voters: remove that setting ` +
            'and pass --standalone, --initial-controllers or --no-initial-controllers.',
    );
  }
  const needed = FEATURES.find((feature) => feature.name === name)?.requires[level - 1] ?? 0;
  if (metadataVersion.level < needed) {
    throw new OperatorError(
      `${name}=${level} needs ${METADATA_VERSION} ${nameOf(needed)} or later, ` +
        `not ${metadataVersion.name}.`,
    );
  }
}

const nameOf = (level: number): string => metadataVersionAt(level)?.name ?? String(level);
