/**
 * Formats log directories like Kafka's `kafka-storage format`: writes `meta.properties` to each
 * directory, and on a controller also the first snapshot of the metadata log, with the records that
 * start a cluster.
 */
import { METADATA_PARTITION, type NodeId, type Uuid } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { KRAFT_VERSION, supports } from '../../metadata/features';
import type { ScramCredential } from '../../metadata/image/access';
import { scramRecord } from '../../metadata/records/conversion';
import { type MetadataRecord, metadataRecordSerde } from '../../metadata/records/metadata-record';
import type { Clock, Disk, Random } from '../../platform/platform';
import { BOOTSTRAP_SNAPSHOT_ID } from '../../raft/core/log-view';
import type { VoterSet } from '../../raft/core/voter-set';
import { encodeSnapshot, snapshotName } from '../../raft/log/snapshots';
import { syncFile, writeFile } from '../../storage/files/sync';
import { CLEAN_SHUTDOWN_FILE } from '../../storage/log-dir/locked-dir';
import { readMetaProperties, writeMetaProperties } from '../../storage/log-dir/meta-properties';
import { type BootstrapFeatures, bootstrapFeatures, bootstrapRecords } from './bootstrap-features';
import { type InitialController, initialVoters } from './initial-controllers';
import { randomUuid } from './random-uuid';
import { kindOf } from './storage-info';

export { parseFeatures } from './bootstrap-features';
export { parseInitialControllers } from './initial-controllers';
export { randomUuid } from './random-uuid';
export { parseScramUser } from './scram-users';
export { storageInfo } from './storage-info';

export interface FormatOptions {
  /** The absolute paths in `log.dirs` and `metadata.log.dir`. */
  readonly dirs: readonly string[];
  /** The directory that contains `__cluster_metadata-0`. */
  readonly metadataDir: string;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Whether `process.roles` contains `controller`. */
  readonly isController: boolean;
  /** Whether `controller.quorum.voters` is set. Then the metadata log contains no voters. */
  readonly hasStaticVoters: boolean;
  /** The first of `controller.listener.names`. */
  readonly controllerListenerName: string;
  /**
   * The voters of a dynamic quorum: only this node at the given address (`standalone`), the given
   * controllers (`initial`), or none, because this node joins a quorum later (`none`). Undefined on
   * a broker without the controller role, or if `controller.quorum.voters` is set.
   */
  readonly initial:
    | { readonly kind: 'standalone'; readonly host: string; readonly port: number }
    | { readonly kind: 'initial'; readonly controllers: readonly InitialController[] }
    | { readonly kind: 'none' }
    | undefined;
  readonly ignoreFormatted: boolean;
  /** `--release-version`, for example `4.4` or `4.4-IV2`. By default the newest release. */
  readonly releaseVersion: string | undefined;
  /** `--feature name=level`. */
  readonly features: ReadonlyMap<string, number>;
  /** `--add-scram`. The credentials become part of a new cluster. */
  readonly scramUsers?: readonly ScramCredential[];
}

export interface FormatPlatform {
  readonly disk: Disk;
  readonly random: Random;
  readonly clock: Pick<Clock, 'wallMs'>;
}

export interface FormatReport {
  /** The lines to print. */
  readonly lines: readonly string[];
  /** The directories that this call has formatted. */
  readonly formatted: readonly string[];
  /** The features with which a new cluster starts. */
  readonly features: BootstrapFeatures;
}

/**
 * All files are durable when it resolves. `meta.properties` is written last, so a directory is
 * formatted completely or not at all.
 */
export async function formatDirs(
  platform: FormatPlatform,
  options: FormatOptions,
): Promise<FormatReport> {
  checkOptions(options);
  const isDynamic = !options.hasStaticVoters;
  const { releaseVersion, features: levels } = options;
  const features = bootstrapFeatures({ releaseVersion, features: levels, isDynamic });
  const records = firstRecords(features, options.scramUsers ?? []);
  const { disk } = platform;
  const { empty, formatted, taken } = scanDirs(disk, options);
  const [already] = formatted;
  if (already !== undefined && !options.ignoreFormatted) {
    // The entrypoint of the image apache/kafka and other scripts search for "already formatted".
    throw new OperatorError(`${already} is already formatted. Add --ignore-formatted to skip it.`);
  }
  if (empty.length === 0) {
    return {
      lines: ['Nothing to do: each log directory is already formatted.'],
      formatted: [],
      features,
    };
  }
  const lines: string[] = [];
  for (const dir of metadataFirst(empty, options)) {
    const isMetadata = dir === options.metadataDir;
    const voters = isMetadata ? chooseVoters(platform.random, options, taken) : undefined;
    const own = voters?.get(options.nodeId)?.key.directoryId;
    const directoryId = own ?? freshDirectoryId(platform.random, taken);
    taken.add(directoryId);
    const hasBootstrap = isMetadata && options.isController;
    // Everything is created before the first fsync starts, so that an error ends the work at once.
    const changedDirs = [...createDir(disk, dir), dir];
    // `rm -r DIR/*` leaves this file. A broker that lost records must not claim a clean shutdown.
    const cleanShutdownFile = `${dir}/${CLEAN_SHUTDOWN_FILE}`;
    if (disk.exists(cleanShutdownFile)) disk.remove(cleanShutdownFile);
    const files: string[] = [];
    if (hasBootstrap) {
      const logDir = `${dir}/${METADATA_PARTITION}`;
      disk.makeDir(logDir);
      changedDirs.push(logDir);
      files.push(writeBootstrap(platform, logDir, records, features, voters));
    }
    // The fsyncs need no order, but they must precede `meta.properties`.
    const syncs = [
      ...changedDirs.map((path) => disk.syncDir(path)),
      ...files.map((path) => syncFile(disk, path)),
    ];
    const { clusterId, nodeId } = options;
    await writeMetaProperties(disk, dir, { clusterId, nodeId, directoryId }, syncs);
    const kind = describe(options, isMetadata, own !== undefined);
    lines.push(`Formatting ${kind} ${dir} with metadata.version ${features.metadataVersion.name}.`);
  }
  return { lines, formatted: empty, features };
}

/** If formatting is interrupted after the metadata directory, the next start formats the others. */
const metadataFirst = (dirs: readonly string[], { metadataDir }: FormatOptions) => [
  ...dirs.filter((dir) => dir === metadataDir),
  ...dirs.filter((dir) => dir !== metadataDir),
];

function checkOptions(options: FormatOptions): void {
  const { dirs, initial, isController, hasStaticVoters, metadataDir } = options;
  if (dirs.length === 0) throw new OperatorError('There is no log directory to format.');
  if (options.clusterId === '') throw new OperatorError('The cluster id must not be empty.');
  if (options.nodeId < 0) throw new OperatorError('node.id must be set, to 0 or more.');
  if (!dirs.includes(metadataDir)) {
    throw new OperatorError(`metadata.log.dir ${metadataDir} is not one of the log directories.`);
  }
  const namesVoters = initial?.kind === 'standalone' || initial?.kind === 'initial';
  if (hasStaticVoters && namesVoters) {
    throw new OperatorError(
      '--standalone and --initial-controllers need a dynamic quorum: replace ' +
        'controller.quorum.voters with controller.quorum.bootstrap.servers.',
    );
  }
  if (initial?.kind === 'standalone' && !isController) {
    throw new OperatorError('--standalone can only be used if process.roles contains controller.');
  }
  if (isController && !hasStaticVoters && initial === undefined) {
    throw new OperatorError(
      'This controller needs one of --standalone, --initial-controllers and ' +
        '--no-initial-controllers, because controller.quorum.voters is not set.',
    );
  }
}

interface DirScan {
  readonly empty: readonly string[];
  readonly formatted: readonly string[];
  readonly taken: Set<Uuid>;
}

function scanDirs(disk: Disk, { dirs, clusterId, nodeId }: FormatOptions): DirScan {
  const empty: string[] = [];
  const formatted: string[] = [];
  const taken = new Set<Uuid>();
  for (const dir of [...new Set(dirs)].sort()) {
    if (kindOf(disk, dir) === 'file') throw new OperatorError(`${dir} is not a directory.`);
    const properties = readMetaProperties(disk, dir);
    if (properties === undefined) {
      empty.push(dir);
      continue;
    }
    formatted.push(dir);
    if (properties.directoryId !== undefined) taken.add(properties.directoryId);
    const named = { 'cluster.id': clusterId, 'node.id': nodeId };
    const read = { 'cluster.id': properties.clusterId, 'node.id': properties.nodeId };
    for (const name of ['cluster.id', 'node.id'] as const) {
      if (named[name] === read[name]) continue;
      throw new OperatorError(
        `${dir} is already formatted with ${name} ${read[name]}, not ${named[name]}.`,
      );
    }
  }
  return { empty, formatted, taken };
}

/** Undefined if the quorum is static, or if this node joins a quorum later. */
function chooseVoters(
  random: Random,
  { initial, nodeId, controllerListenerName }: FormatOptions,
  taken: ReadonlySet<Uuid>,
): VoterSet | undefined {
  switch (initial?.kind) {
    case 'standalone': {
      const { host, port } = initial;
      const directoryId = freshDirectoryId(random, taken);
      return initialVoters([{ id: nodeId, host, port, directoryId }], controllerListenerName);
    }
    case 'initial':
      return initialVoters(initial.controllers, controllerListenerName);
    default:
      return undefined;
  }
}

function freshDirectoryId(random: Random, taken: ReadonlySet<Uuid>): Uuid {
  for (;;) {
    const id = randomUuid(random);
    if (!taken.has(id)) return id;
  }
}

function firstRecords(
  features: BootstrapFeatures,
  scramUsers: readonly ScramCredential[],
): readonly MetadataRecord[] {
  const { level, name } = features.metadataVersion;
  if (scramUsers.length > 0 && !supports.scram(level)) {
    throw new OperatorError(`--add-scram needs --release-version 3.5 or later, not ${name}.`);
  }
  return [...bootstrapRecords(features), ...scramUsers.map(scramRecord)];
}

/** Returns the path of the snapshot, which is not synced yet. */
function writeBootstrap(
  { disk, clock }: FormatPlatform,
  path: string,
  records: readonly MetadataRecord[],
  features: BootstrapFeatures,
  voters: VoterSet | undefined,
): string {
  // The snapshot can contain SCRAM credentials. If this fails, the node warns at startup.
  disk.makePrivate?.(path);
  const nowMs = clock.wallMs();
  const parts = encodeSnapshot({
    serde: metadataRecordSerde,
    epoch: BOOTSTRAP_SNAPSHOT_ID.epoch,
    lastContainedLogTimestampMs: nowMs,
    nowMs,
    kraftVersion: features.levels.get(KRAFT_VERSION) ?? 0,
    voters,
    records: [records],
  });
  // It needs no temporary name, because nobody reads it in a directory without `meta.properties`.
  const file = `${path}/${snapshotName(BOOTSTRAP_SNAPSHOT_ID)}`;
  writeFile(disk, file, Buffer.concat([...parts]));
  return file;
}

/** Creates a directory and its parents. They are durable once the returned paths are synced. */
function createDir(disk: Disk, path: string): string[] {
  const parents = changedParents(disk, path);
  disk.makeDir(path);
  return parents;
}

/** The missing parents of a path, after the nearest one that exists. */
function changedParents(disk: Disk, path: string): string[] {
  const parent = disk.resolve(`${path}/..`);
  // Even a root can be missing, for example the drive `X:\` on Windows.
  if (parent.length >= path.length) return [];
  return disk.exists(parent) ? [parent] : [...changedParents(disk, parent), parent];
}

function describe(options: FormatOptions, isMetadata: boolean, isVoter: boolean): string {
  if (!isMetadata) return 'data directory';
  if (isVoter) return 'dynamic metadata voter directory';
  return options.initial?.kind === 'initial' ? 'dynamic metadata directory' : 'metadata directory';
}
