/** Registration, heartbeats and unregistration of brokers (KIP-631, KIP-841, KIP-858, KIP-966). */
import type { BrokerEpoch, NodeId, Offset, Uuid } from '../../base/ids';
import {
  KRAFT_VERSION,
  METADATA_VERSION,
  recordVersion,
  singleNodeOnlyReason,
  supports,
  unsupportedFeatures,
} from '../../metadata/features';
import { type Broker, type FeatureRange, isActive } from '../../metadata/image/brokers';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { BrokerHeartbeat } from '../../protocol/apis/broker-heartbeat';
import type { BrokerRegistration } from '../../protocol/apis/broker-registration';
import type { UnregisterBroker } from '../../protocol/apis/unregister-broker';
import { Errors } from '../../protocol/errors';
import { SECURITY_PROTOCOLS } from '../../settings/listeners';
import type { BrokerSessionChange } from '../broker-sessions';
import type {
  ControllerContext,
  ControllerEnv,
  ControllerResult,
  Quorum,
  RequestEnv,
} from '../context';
import {
  fenceBroker,
  handleBrokerRestart,
  registrationChangeRecord,
  removeBroker,
  startControlledShutdown,
  unfenceBroker,
  updateLeadersAndIsrs,
} from '../partitions/leader-and-isr-updates';
import { reject } from '../rejections';

type Registration = RequestOf<typeof BrokerRegistration>;
type Heartbeat = RequestOf<typeof BrokerHeartbeat>;

/** A snapshot has one record for a broker and all its log directories, which must stay small. */
const MAX_LOG_DIRS = 1000;

export function registerBroker(
  context: ControllerContext,
  request: Registration,
  env: RequestEnv,
): ControllerResult<ResponseDraft<typeof BrokerRegistration>> {
  const existing = context.image.broker(request.brokerId);
  checkIdentity(context, request, existing, env);
  if (supports.directories(context.metadataVersion)) checkDirectories(context, request);
  checkFeatures(context, request, env.quorum);
  for (const { name, securityProtocol } of request.listeners) {
    if (SECURITY_PROTOCOLS[securityProtocol] !== undefined) continue;
    reject(
      'INVALID_REGISTRATION',
      `Unknown security protocol ${securityProtocol} in listener ${name}`,
    );
  }
  const broker = request.brokerId;
  if (existing !== undefined && existing.incarnationId === request.incarnationId) {
    const { isFenced: fenced, isInControlledShutdown: inControlledShutdown, epoch } = existing;
    const record = registrationRecord(context, request, epoch, { fenced, inControlledShutdown });
    return { records: [record], response: { errorCode: Errors.NONE, brokerEpoch: epoch } };
  }
  const epoch = env.nextOffset;
  // The previous broker epoch shows whether the broker was shut down cleanly. Brokers send it since
  // version 3. A broker that returns without one of its log directories may have lost records too.
  const wasClean =
    env.apiVersion >= 3 &&
    existing?.epoch === request.previousBrokerEpoch &&
    existing.directories.every((directory) => request.logDirs.includes(directory));
  return {
    // First remove the previous incarnation of the broker from its ISRs, then register the new one.
    records: [
      ...handleBrokerRestart(context, broker, wasClean),
      registrationRecord(context, request, epoch, { fenced: true, inControlledShutdown: false }),
    ],
    soft: [{ kind: 'registered', broker, epoch }],
    response: { errorCode: Errors.NONE, brokerEpoch: epoch },
  };
}

export function heartbeat(
  context: ControllerContext,
  request: Heartbeat,
  env: ControllerEnv,
): ControllerResult<ResponseDraft<typeof BrokerHeartbeat>> {
  const { brokerId: broker, brokerEpoch: epoch, currentMetadataOffset } = request;
  const registered = checkBrokerEpoch(context, broker, epoch);
  if (
    Math.max(request.offlineLogDirs.length, request.cordonedLogDirs?.length ?? 0) > MAX_LOG_DIRS
  ) {
    reject('INVALID_REQUEST', `A broker can have at most ${MAX_LOG_DIRS} log directories`);
  }
  const registeredAt = context.registrationOffset(broker) ?? epoch;
  const current = stateOf(context, registered);
  const lost = lostDirectories(context, registered, request);
  const next = nextState(context, registered, current, request, lost, registeredAt);
  const records: MetadataRecord[] = [
    ...(next === current ? [] : transition(context, registered, next)),
    ...directoryRecords(context, registered, lost),
    ...cordonRecords(context, registered, request),
  ];
  const lastOffset = env.nextOffset + records.length - 1;
  const soft: BrokerSessionChange[] = [
    { kind: 'heartbeat', broker, epoch, atMs: env.nowMs },
    { kind: 'applied', broker, offset: currentMetadataOffset },
  ];
  const isFenced = next === 'fenced' || next === 'shutdown-now';
  if (next === 'controlled-shutdown') {
    soft.push({ kind: 'shutting-down', broker, offset: lastOffset });
  } else if (isFenced) {
    soft.push({ kind: 'shutdown-ended', broker });
  }
  const isCaughtUp = currentMetadataOffset >= registeredAt;
  const shouldShutDown = next === 'shutdown-now';
  return {
    records,
    soft,
    response: { errorCode: Errors.NONE, isCaughtUp, isFenced, shouldShutDown },
  };
}

export function unregisterBroker(
  context: ControllerContext,
  request: RequestOf<typeof UnregisterBroker>,
): ControllerResult<ResponseDraft<typeof UnregisterBroker>> {
  const broker = request.brokerId;
  const registered = context.image.broker(broker);
  if (registered === undefined) {
    reject('BROKER_ID_NOT_REGISTERED', `Broker ID ${broker} is not currently registered`);
  }
  return {
    records: removeBroker(context, broker, registered.epoch),
    soft: [{ kind: 'unregistered', broker }],
    response: { errorCode: Errors.NONE, errorMessage: null },
  };
}

/** Returns the broker's registration. Rejects the request if it is from a previous incarnation. */
export function checkBrokerEpoch(
  context: ControllerContext,
  broker: NodeId,
  epoch: BrokerEpoch,
): Broker {
  const registered = context.image.broker(broker);
  if (registered === undefined) {
    reject('STALE_BROKER_EPOCH', `Broker ${broker} has to register first.`);
  }
  if (registered.epoch !== epoch) {
    reject(
      'STALE_BROKER_EPOCH',
      `Broker ${broker} is registered with epoch ${registered.epoch}, not ${epoch}.`,
    );
  }
  return registered;
}

type BrokerState = 'fenced' | 'unfenced' | 'controlled-shutdown' | 'shutdown-now';

function stateOf(context: ControllerContext, broker: Broker): BrokerState {
  if (context.sessions.isShuttingDown(broker.id)) return 'controlled-shutdown';
  return broker.isFenced ? 'fenced' : 'unfenced';
}

function nextState(
  context: ControllerContext,
  broker: Broker,
  current: BrokerState,
  { wantFence, wantShutDown, currentMetadataOffset }: Heartbeat,
  lost: readonly Uuid[],
  registeredAt: Offset,
): BrokerState {
  const leads = context.indexes.leadsAny(broker.id);
  switch (current) {
    case 'fenced':
      if (wantShutDown) return 'shutdown-now';
      // Mark the failed log directories as offline first, so that the broker does not lead
      // partitions in them.
      if (wantFence || lost.length > 0) return 'fenced';
      return currentMetadataOffset >= registeredAt ? 'unfenced' : 'fenced';
    case 'unfenced':
      if (wantFence || isLast(broker, lost)) return wantShutDown ? 'shutdown-now' : 'fenced';
      if (!wantShutDown) return 'unfenced';
      return leads ? 'controlled-shutdown' : 'shutdown-now';
    default: {
      const session = context.sessions.get(broker.id);
      const until = session?.controlledShutdownOffset ?? -1;
      // Wait until all active brokers know the new leaders.
      const isKnown = until <= lowestActiveOffset(context);
      return !leads && isKnown ? 'shutdown-now' : 'controlled-shutdown';
    }
  }
}

function lowestActiveOffset(context: ControllerContext): Offset {
  let lowest = Number.POSITIVE_INFINITY;
  for (const { id, isFenced } of context.image.brokers.values()) {
    if (isFenced || context.sessions.isShuttingDown(id)) continue;
    lowest = Math.min(lowest, context.sessions.get(id)?.metadataOffset ?? -1);
  }
  return lowest;
}

function transition(
  context: ControllerContext,
  broker: Broker,
  next: BrokerState,
): MetadataRecord[] {
  switch (next) {
    case 'fenced':
    case 'shutdown-now':
      return fenceBroker(context, broker.id);
    case 'unfenced':
      return unfenceBroker(context, broker.id, broker.epoch);
    case 'controlled-shutdown':
      return startControlledShutdown(context, broker.id, broker.epoch);
  }
}

/** The log directories that the broker registered and now reports as offline. */
function lostDirectories(
  context: ControllerContext,
  broker: Broker,
  request: Heartbeat,
): readonly Uuid[] {
  if (!supports.directories(context.metadataVersion)) return [];
  const offline = new Set(request.offlineLogDirs);
  return broker.directories.filter((directory) => offline.has(directory));
}

/** All log directories failed. A record cannot describe that, so the broker is fenced instead. */
const isLast = (broker: Broker, lost: readonly Uuid[]): boolean =>
  lost.length > 0 && lost.length === broker.directories.length;

/** Removes the broker from the leaders and ISRs of partitions in its failed log directories. */
function directoryRecords(
  context: ControllerContext,
  broker: Broker,
  lost: readonly Uuid[],
): MetadataRecord[] {
  if (lost.length === 0 || isLast(broker, lost)) return [];
  const logDirs = broker.directories.filter((directory) => !lost.includes(directory));
  return [
    ...lost.flatMap((directory) =>
      updateLeadersAndIsrs(context, context.indexes.inDirectory(directory), { leaves: broker.id }),
    ),
    registrationChangeRecord(broker.id, broker.epoch, 2, { logDirs }),
  ];
}

/** Records which log directories accept no new replicas. */
function cordonRecords(
  context: ControllerContext,
  broker: Broker,
  request: Heartbeat,
): MetadataRecord[] {
  const { cordonedLogDirs } = request;
  if (!supports.cordonedDirectories(context.metadataVersion)) return [];
  if (!isNewCordon(broker, cordonedLogDirs)) return [];
  return [registrationChangeRecord(broker.id, broker.epoch, 3, { cordonedLogDirs })];
}

function isNewCordon(
  { cordonedDirectories: known }: Broker,
  reported: readonly Uuid[] | null,
): reported is readonly Uuid[] {
  // Null until the broker has loaded the setting that names them.
  if (reported === null) return false;
  if (known === null) return true;
  const before = new Set(known);
  return known.length !== reported.length || !reported.every((directory) => before.has(directory));
}

function checkIdentity(
  context: ControllerContext,
  request: Registration,
  existing: Broker | undefined,
  env: ControllerEnv,
): void {
  const { clusterId } = context.settings;
  if (request.clusterId !== clusterId) {
    reject(
      'INCONSISTENT_CLUSTER_ID',
      `The broker belongs to cluster ${request.clusterId}, but this is cluster ${clusterId}.`,
    );
  }
  // Replace a broker at once if it is fenced or shutting down (KAFKA-19047), or if it never
  // contacted this controller. In the latter case its session only started because the controller
  // changed.
  if (existing !== undefined && existing.incarnationId !== request.incarnationId) {
    if (isActive(existing) && context.sessions.isAlive(existing.id, existing.epoch, env.nowMs)) {
      reject(
        'DUPLICATE_BROKER_REGISTRATION',
        `Another process still has a session as broker ${existing.id}. Use a different node.id, ` +
          'or wait for broker.session.timeout.ms if that process has stopped.',
      );
    }
  }
  if (request.isMigratingZkBroker) {
    reject('BROKER_ID_NOT_REGISTERED', 'ottla cannot migrate a broker from ZooKeeper.');
  }
}

function checkDirectories(context: ControllerContext, { brokerId, logDirs }: Registration): void {
  const invalid = (message: string): never => reject('INVALID_REGISTRATION', message);
  if (logDirs.length === 0) invalid('No directories specified in request');
  if (logDirs.length > MAX_LOG_DIRS) invalid(`More than ${MAX_LOG_DIRS} directories`);
  if (logDirs.some(isReserved)) invalid('Reserved directory ID in request');
  if (new Set(logDirs).size < logDirs.length) invalid('Duplicate directory ID in request');
  for (const { id, directories } of context.image.brokers.values()) {
    if (id === brokerId) continue;
    const taken = directories.find((directory) => logDirs.includes(directory));
    if (taken !== undefined) {
      invalid(`Broker ${id} is already registered with directory ${taken}`);
    }
  }
}

/** Kafka reserves the first 100 ids (KIP-858). */
function isReserved(directory: Uuid): boolean {
  const bytes = Buffer.from(directory, 'base64url');
  return bytes.subarray(0, 15).every((byte) => byte === 0) && (bytes[15] ?? 0) < 100;
}

/** Every broker must support all finalized feature levels to be able to read the metadata log. */
function checkFeatures(context: ControllerContext, request: Registration, quorum: Quorum): void {
  const finalized = new Map(context.image.features);
  if (request.brokerId === context.settings.nodeId) {
    // With unsupported features, this node can only run as a single-node cluster.
    for (const name of unsupportedFeatures(finalized)) finalized.delete(name);
  }
  const reason = singleNodeOnlyReason(finalized);
  if (reason !== undefined) reject('UNSUPPORTED_VERSION', reason);
  if (quorum.kraftVersion > 0) finalized.set(KRAFT_VERSION, quorum.kraftVersion);
  const supported = new Map<string, FeatureRange>(
    request.features.map((feature) => [
      feature.name,
      { min: feature.minSupportedVersion, max: feature.maxSupportedVersion },
    ]),
  );
  for (const [name, range] of supported) checkLevel(name, finalized.get(name) ?? 0, range);
  if (!supported.has(METADATA_VERSION)) {
    reject('INVALID_REGISTRATION', `The broker must list its levels of ${METADATA_VERSION}.`);
  }
  for (const [name, level] of finalized) {
    if (!supported.has(name)) checkLevel(name, level, { min: 0, max: 0 });
  }
}

function checkLevel(name: string, level: number, { min, max }: FeatureRange): void {
  if (level >= min && level <= max) return;
  reject(
    'UNSUPPORTED_VERSION',
    `The cluster uses level ${level} of ${name}, but the broker supports ${min} to ${max}. ` +
      'Run a release that supports this level.',
  );
}

function registrationRecord(
  context: ControllerContext,
  request: Registration,
  brokerEpoch: BrokerEpoch,
  flags: { readonly fenced: boolean; readonly inControlledShutdown: boolean },
): MetadataRecord {
  const level = context.metadataVersion;
  return metadataRecord('RegisterBrokerRecord', recordVersion.registerBroker(level), {
    brokerId: request.brokerId,
    incarnationId: request.incarnationId,
    brokerEpoch,
    endPoints: request.listeners,
    features: request.features,
    rack: request.rack,
    ...flags,
    logDirs: supports.directories(level) ? request.logDirs : [],
  });
}
