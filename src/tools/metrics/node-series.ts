/** The series about the node itself: its process, its part in the quorum, and its requests. */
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

export type LoopTotals = RecentTotals<'idleMs' | 'activeMs'>;
export type RaftTotals = RecentTotals<
  'appendedRecords' | 'fetchedRecords' | 'commits' | 'commitMs'
>;

export function addProcess(out: Exposition, usage: ProcessUsage, recent: LoopTotals): void {
  const { growthOf } = recent.update(usage);
  const idle = ratio(growthOf('idleMs'), growthOf('idleMs') + growthOf('activeMs'));
  out.add('kafka_network_socketserver_networkprocessoravgidle_percent', idle);
  out.add('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent', idle);
  out.add('kafka_server_kafkaserver_linux_disk_read_bytes', usage.diskReadBytes);
  out.add('kafka_server_kafkaserver_linux_disk_write_bytes', usage.diskWrittenBytes);
  out.add('process_cpu_seconds_total', usage.cpuMs / 1000);
  out.add('process_resident_memory_bytes', usage.residentBytes);
  out.add('process_start_time_seconds', usage.startedAtMs / 1000);
  out.add('process_open_fds', usage.openDescriptors);
  out.add('nodejs_heap_size_used_bytes', usage.heapBytes);
  out.add('nodejs_eventloop_lag_p99_seconds', usage.loopDelayMs / 1000);
}

export function addDisk(out: Exposition, { services: { disk } }: KafkaNode): void {
  // A disk in memory never syncs.
  const { descriptorLimit, syncDurations = new SyncDurations() } = disk;
  if (Number.isFinite(descriptorLimit)) out.add('process_max_fds', descriptorLimit);
  out.addHistogram('ottla_fsync_duration_seconds', SYNC_BOUNDS_MS, syncDurations);
}

export function addQuorum(out: Exposition, { quorum }: KafkaNode, recent: RaftTotals): void {
  const { election, isVoter, highWatermark, endOffset, counters } = quorum.raftClient;
  const { state, epoch, leaderId = -1, votedId = -1 } = election;
  const isObserver = state === 'follower' && !isVoter;
  out.add('kafka_server_raftmetrics_current_state', 1, isObserver ? 'observer' : state);
  out.add('kafka_server_raftmetrics_current_leader', leaderId);
  out.add('kafka_server_raftmetrics_current_vote', votedId);
  out.add('kafka_server_raftmetrics_current_epoch', epoch);
  // Here 0 means unknown, for which Kafka reports -1.
  out.add('kafka_server_raftmetrics_high_watermark', highWatermark === 0 ? -1 : highWatermark);
  out.add('kafka_server_raftmetrics_log_end_offset', endOffset);

  const { seconds, growthOf } = recent.update(counters);
  const latencyMs = ratio(growthOf('commitMs'), growthOf('commits'));
  const rateOf = (name: 'appendedRecords' | 'fetchedRecords') => ratio(growthOf(name), seconds);
  out.add('kafka_server_raftmetrics_append_records_rate', rateOf('appendedRecords'));
  out.add('kafka_server_raftmetrics_fetch_records_rate', rateOf('fetchedRecords'));
  out.add('kafka_server_raftmetrics_commit_latency_avg', latencyMs);

  const { requests, responses, sentBytes, receivedBytes } = quorum.channelCounters;
  out.add('kafka_server_raftchannelmetrics_request_total', requests);
  out.add('kafka_server_raftchannelmetrics_response_total', responses);
  out.add('kafka_server_raftchannelmetrics_outgoing_byte_total', sentBytes);
  out.add('kafka_server_raftchannelmetrics_incoming_byte_total', receivedBytes);
}

const ratio = (part: number, whole: number): number => (whole > 0 ? part / whole : 0);

/** These exist from the start, so that panels and alerts have a series. Others come with use. */
const ALWAYS_LISTED = new Map<string, ErrorName>([
  ['Produce', 'NOT_ENOUGH_REPLICAS'],
  ['Fetch', 'OFFSET_OUT_OF_RANGE'],
]);

/** Clients choose the name of their software, and each name becomes a series. */
const MAX_SOFTWARE_NAMES = 100;
const MAX_SOFTWARE_BYTES = 64;

/** Counts the open connections. Software beyond the limit has the name and version `other`. */
export function countConnections({ connections }: KafkaNode) {
  const byListener = new Map<string, number>();
  const bySoftware = new Map<string, { name: string; version: string; count: number }>();
  for (const { session } of connections) {
    const { listener, clientSoftwareName, clientSoftwareVersion, isConsole } = session;
    if (isConsole) continue;
    byListener.set(listener, (byListener.get(listener) ?? 0) + 1);
    let name = truncate(clientSoftwareName, MAX_SOFTWARE_BYTES);
    let version = truncate(clientSoftwareVersion, MAX_SOFTWARE_BYTES);
    if (bySoftware.size >= MAX_SOFTWARE_NAMES && !bySoftware.has(`${name} ${version}`)) {
      name = version = 'other';
    }
    const software = bySoftware.get(`${name} ${version}`) ?? { name, version, count: 0 };
    software.count += 1;
    bySoftware.set(`${name} ${version}`, software);
  }
  return { byListener, bySoftware: [...bySoftware.values()] };
}

export function* requestSeries(out: Exposition, node: KafkaNode): Steps {
  const { counters, listeners } = node;
  const { byListener, bySoftware } = countConnections(node);
  for (const { name } of listeners) {
    const count = byListener.get(name) ?? 0;
    out.add('kafka_server_socket_server_metrics_connection_count', count, name, 0);
  }
  for (const { name, version, count } of bySoftware) {
    out.add('ottla_connections', count, name, version);
  }
  const unused = [...ALWAYS_LISTED.keys()].map((name) => new ApiCounters(name));
  const apis = new Map([...unused, ...counters.apis].map((api) => [api.name, api]));
  for (const [name, api] of apis) {
    yield;
    out.addHistogram('ottla_request_duration_seconds', DURATION_BOUNDS_MS, api, name);
    const listed = ALWAYS_LISTED.get(name);
    const errors = new Map<ErrorName, number>(listed && [[listed, 0]]);
    // All codes that this release does not know have the same name.
    for (const [code, count] of api.errors) {
      errors.set(errorName(code), count + (errors.get(errorName(code)) ?? 0));
    }
    for (const [error, count] of errors) out.add('ottla_request_errors_total', count, name, error);
  }
}

export function addDeliveries(out: Exposition, { counters, brokerRole }: KafkaNode): void {
  const { acknowledged, lockTimeouts, deadLetters, lostDeadLetters } = counters.deliveries;
  // As in Kafka, gaps are left out, because they are not records.
  const { accept: Accept, release: Release, reject: Reject, renew: Renew } = acknowledged;
  for (const [type, count] of Object.entries({ Accept, Release, Reject, Renew })) {
    out.add('kafka_server_sharegroupmetrics_recordacknowledgements_total', count, type);
  }
  out.add('kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total', lockTimeouts);
  out.add('kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count', deadLetters);
  out.add('ottla_lost_dead_letters_total', lostDeadLetters);
  // A scrape must not load the code of share groups.
  const sessions = brokerRole.loadedShare?.leader.sessions.size ?? 0;
  out.add('kafka_server_sharesessioncache_sharesessionscount', sessions);
}

const TOPIC_COUNTERS = [
  ['bytesin', 'bytesIn'],
  ['bytesout', 'bytesOut'],
  ['messagesin', 'messagesIn'],
  ['totalproducerequests', 'produceRequests'],
  ['failedproducerequests', 'failedProduceRequests'],
  ['totalfetchrequests', 'fetchRequests'],
  ['failedfetchrequests', 'failedFetchRequests'],
] as const;
const TOPIC_METRICS = TOPIC_COUNTERS.map(
  ([name, field]) => [`kafka_server_brokertopicmetrics_${name}_total`, field] as const,
);

/** A topic has its counters as soon as it has a replica here, so `rate()` sees its first use. */
export function* trafficSeries(out: Exposition, node: KafkaNode, image: MetadataImage): Steps {
  const { counters } = node;
  const add = (topic: string, counts: Readonly<TopicCounters>): void => {
    for (const [name, field] of TOPIC_METRICS) out.add(name, counts[field], topic);
  };
  add('', counters.allTopics());
  const unused = new TopicCounters();
  for (const { name, partitions } of image.topics()) {
    yield;
    // Coordinators' writes are not counted.
    if (isInternalTopic(name)) continue;
    const counts = counters.topics.get(name);
    const isHere = () => [...partitions].some(({ replicas }) => replicas.includes(node.nodeId));
    if (counts !== undefined || isHere()) add(name, counts ?? unused);
  }
}
