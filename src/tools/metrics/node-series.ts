/**
 * Adds the series about the node itself to a scrape: its process, its part in the quorum, its
 * connections and its requests. `catalog.ts` says what each metric means.
 */
import { isInternalTopic } from '../../base/ids';
import type { Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { MetadataImage } from '../../metadata/image/image';
import { SYNC_BOUNDS_MS, SyncDurations } from '../../platform/disk/sync-durations';
import type { ProcessUsage } from '../../platform/process/process-usage';
import { type ErrorName, errorName } from '../../protocol/errors';
import { truncate } from '../../protocol/truncate';
import { ApiCounters, DURATION_BOUNDS_MS, TopicCounters } from '../../server/counters';
import type { Exposition } from './exposition';
import type { RecentTotals } from './recent-totals';

/** The recent idle and busy time of the event loop. */
export type LoopTotals = RecentTotals<'idleMs' | 'activeMs'>;
/** The recent activity in the metadata log. */
export type RaftTotals = RecentTotals<
  'appendedRecords' | 'fetchedRecords' | 'commits' | 'commitMs'
>;

interface Software {
  readonly name: string;
  readonly version: string;
}

interface SoftwareCount extends Software {
  readonly count: number;
}

interface ConnectionCounts {
  readonly byListener: ReadonlyMap<string, number>;
  readonly bySoftware: readonly SoftwareCount[];
}

/**
 * These APIs, with one error each, have series from the start, so that panels and alerts have data.
 * Other APIs and errors get their series when they first occur.
 */
const INITIAL_ERROR_BY_API = new Map<string, ErrorName>([
  ['Produce', 'NOT_ENOUGH_REPLICAS'],
  ['Fetch', 'OFFSET_OUT_OF_RANGE'],
]);

/** Clients choose the name and version of their software, and each pair becomes a series. */
const MAX_SOFTWARE_SERIES = 100;
const MAX_SOFTWARE_BYTES = 64;
const OTHER_SOFTWARE: Software = { name: 'other', version: 'other' };

/** Adds the CPU, memory and I/O usage of the process, and the load of its event loop. */
export function addProcessSeries(out: Exposition, usage: ProcessUsage, totals: LoopTotals): void {
  const { getGrowth } = totals.update(usage);
  const idleRatio = divideOrZero(getGrowth('idleMs'), getGrowth('idleMs') + getGrowth('activeMs'));
  out.add('kafka_network_socketserver_networkprocessoravgidle_percent', idleRatio);
  out.add('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent', idleRatio);
  out.add('kafka_server_kafkaserver_linux_disk_read_bytes', usage.diskReadBytes);
  out.add('kafka_server_kafkaserver_linux_disk_write_bytes', usage.diskWrittenBytes);
  out.add('process_cpu_seconds_total', usage.cpuMs / 1000);
  out.add('process_resident_memory_bytes', usage.residentBytes);
  out.add('process_start_time_seconds', usage.startedAtMs / 1000);
  out.add('process_open_fds', usage.openDescriptors);
  out.add('nodejs_heap_size_used_bytes', usage.heapBytes);
  out.add('nodejs_eventloop_lag_p99_seconds', usage.loopDelayMs / 1000);
}

/** Adds the limit of open files and the durations of fsync. */
export function addDiskSeries(out: Exposition, { services: { disk } }: KafkaNode): void {
  // A disk in memory never syncs.
  const { descriptorLimit, syncDurations = new SyncDurations() } = disk;
  if (Number.isFinite(descriptorLimit)) out.add('process_max_fds', descriptorLimit);
  out.addHistogram('ottla_fsync_duration_seconds', SYNC_BOUNDS_MS, syncDurations);
}

/** Adds the node's state in the metadata quorum, and its traffic with the quorum. */
export function addQuorumSeries(out: Exposition, { quorum }: KafkaNode, totals: RaftTotals): void {
  const { election, isVoter, highWatermark, endOffset, counters } = quorum.raftClient;
  const { state, epoch, leaderId = -1, votedId = -1 } = election;
  const isObserver = state === 'follower' && !isVoter;
  out.add('kafka_server_raftmetrics_current_state', 1, isObserver ? 'observer' : state);
  out.add('kafka_server_raftmetrics_current_leader', leaderId);
  out.add('kafka_server_raftmetrics_current_vote', votedId);
  out.add('kafka_server_raftmetrics_current_epoch', epoch);
  // The Raft client uses 0 for an unknown high watermark, but Kafka reports -1.
  out.add('kafka_server_raftmetrics_high_watermark', highWatermark === 0 ? -1 : highWatermark);
  out.add('kafka_server_raftmetrics_log_end_offset', endOffset);

  const { seconds, getGrowth } = totals.update(counters);
  const latencyMs = divideOrZero(getGrowth('commitMs'), getGrowth('commits'));
  const appendRate = divideOrZero(getGrowth('appendedRecords'), seconds);
  const fetchRate = divideOrZero(getGrowth('fetchedRecords'), seconds);
  out.add('kafka_server_raftmetrics_append_records_rate', appendRate);
  out.add('kafka_server_raftmetrics_fetch_records_rate', fetchRate);
  out.add('kafka_server_raftmetrics_commit_latency_avg', latencyMs);

  const { requests, responses, sentBytes, receivedBytes } = quorum.channelCounters;
  out.add('kafka_server_raftchannelmetrics_request_total', requests);
  out.add('kafka_server_raftchannelmetrics_response_total', responses);
  out.add('kafka_server_raftchannelmetrics_outgoing_byte_total', sentBytes);
  out.add('kafka_server_raftchannelmetrics_incoming_byte_total', receivedBytes);
}

const divideOrZero = (part: number, whole: number): number => (whole > 0 ? part / whole : 0);

/** Adds the number of open connections by listener and by client software. */
export function addConnectionSeries(out: Exposition, node: KafkaNode): void {
  const { byListener, bySoftware } = countConnections(node);
  // Kafka has a series for each network thread, and a node has only one.
  const networkProcessor = 0;
  for (const { name } of node.listeners) {
    const count = byListener.get(name) ?? 0;
    out.add('kafka_server_socket_server_metrics_connection_count', count, name, networkProcessor);
  }
  for (const { name, version, count } of bySoftware) {
    out.add('ottla_connections', count, name, version);
  }
}

/** Counts the open connections. Software beyond the limit has the name and version `other`. */
export function countConnections({ connections }: KafkaNode): ConnectionCounts {
  const byListener = new Map<string, number>();
  const bySoftware = new Map<string, SoftwareCount>();
  for (const { session } of connections) {
    const { listener, clientSoftwareName, clientSoftwareVersion, isConsole } = session;
    if (isConsole) continue;
    byListener.set(listener, (byListener.get(listener) ?? 0) + 1);

    const reported = {
      name: truncate(clientSoftwareName, MAX_SOFTWARE_BYTES),
      version: truncate(clientSoftwareVersion, MAX_SOFTWARE_BYTES),
    };
    const fits = bySoftware.size < MAX_SOFTWARE_SERIES || bySoftware.has(toSoftwareKey(reported));
    const software = fits ? reported : OTHER_SOFTWARE;
    const key = toSoftwareKey(software);
    bySoftware.set(key, { ...software, count: (bySoftware.get(key)?.count ?? 0) + 1 });
  }
  return { byListener, bySoftware: [...bySoftware.values()] };
}

const toSoftwareKey = ({ name, version }: Software): string => `${name} ${version}`;

/** Adds the request durations and the error counts of each API. */
export function* addRequestSeries(out: Exposition, { counters }: KafkaNode): Steps {
  const apis = new Map<string, ApiCounters>();
  for (const name of INITIAL_ERROR_BY_API.keys()) apis.set(name, new ApiCounters(name));
  for (const api of counters.apis) apis.set(api.name, api);

  for (const [name, api] of apis) {
    yield;
    out.addHistogram('ottla_request_duration_seconds', DURATION_BOUNDS_MS, api, name);
    for (const [error, count] of countErrorsByName(api)) {
      out.add('ottla_request_errors_total', count, name, error);
    }
  }
}

function countErrorsByName(api: ApiCounters): Map<ErrorName, number> {
  const counts = new Map<ErrorName, number>();
  const initialError = INITIAL_ERROR_BY_API.get(api.name);
  if (initialError !== undefined) counts.set(initialError, 0);
  for (const [code, count] of api.errors) {
    // All codes that this release does not know have the same name, so their counts add up.
    const name = errorName(code);
    counts.set(name, (counts.get(name) ?? 0) + count);
  }
  return counts;
}

/** Adds what has happened to the records that this broker delivered to share groups. */
export function addDeliverySeries(out: Exposition, { counters, brokerRole }: KafkaNode): void {
  const { acknowledged, lockTimeouts, deadLetters, lostDeadLetters } = counters.deliveries;
  // As in Kafka, acknowledgements of the type Gap are left out: those offsets have no records.
  const ackMetric = 'kafka_server_sharegroupmetrics_recordacknowledgements_total';
  out.add(ackMetric, acknowledged.accept, 'Accept');
  out.add(ackMetric, acknowledged.release, 'Release');
  out.add(ackMetric, acknowledged.reject, 'Reject');
  out.add(ackMetric, acknowledged.renew, 'Renew');
  out.add('kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total', lockTimeouts);
  out.add('kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count', deadLetters);
  out.add('ottla_lost_dead_letters_total', lostDeadLetters);
  // A scrape must not load the code of share groups.
  const sessions = brokerRole.loadedShare?.leader.sessions.size ?? 0;
  out.add('kafka_server_sharesessioncache_sharesessionscount', sessions);
}

/** Adds the bytes, records and requests of each topic, and their totals without a topic label. */
export function* addTrafficSeries(out: Exposition, node: KafkaNode, image: MetadataImage): Steps {
  const { counters, nodeId } = node;
  // `Exposition` omits an empty label.
  addTopicCounters(out, '', counters.allTopics());

  const zeroCounts = new TopicCounters();
  for (const { name, partitions } of image.topics()) {
    yield;
    // Coordinators' writes are not counted.
    if (isInternalTopic(name)) continue;
    const counts = counters.topics.get(name);
    if (counts !== undefined) {
      addTopicCounters(out, name, counts);
    } else if ([...partitions].some(({ replicas }) => replicas.includes(nodeId))) {
      // An unused topic with a replica here reports zeros, so that `rate()` sees its first use.
      addTopicCounters(out, name, zeroCounts);
    }
  }
}

function addTopicCounters(out: Exposition, topic: string, counts: Readonly<TopicCounters>): void {
  const prefix = 'kafka_server_brokertopicmetrics';
  out.add(`${prefix}_bytesin_total`, counts.bytesIn, topic);
  out.add(`${prefix}_bytesout_total`, counts.bytesOut, topic);
  out.add(`${prefix}_messagesin_total`, counts.messagesIn, topic);
  out.add(`${prefix}_totalproducerequests_total`, counts.produceRequests, topic);
  out.add(`${prefix}_failedproducerequests_total`, counts.failedProduceRequests, topic);
  out.add(`${prefix}_totalfetchrequests_total`, counts.fetchRequests, topic);
  out.add(`${prefix}_failedfetchrequests_total`, counts.failedFetchRequests, topic);
}
