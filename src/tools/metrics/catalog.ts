/**
 * Every metric: its name, type, labels and meaning. Names that start with `kafka_` are those of
 * Strimzi's dashboards and of kafka_exporter. `npm run docs` copies this to
 * docs/reference/metrics.md.
 */

/** The definition of a metric. `Labels` lets the compiler check the number of label values. */
export interface Metric<Labels extends readonly string[] = readonly string[]> {
  readonly type: 'counter' | 'gauge' | 'histogram' | 'untyped';
  readonly help: string;
  readonly labels: Labels;
}

/** Returns a function that defines a metric of this type from its help text and label names. */
const createMetricFactory =
  (type: Metric['type']) =>
  <const Labels extends readonly string[]>(help: string, ...labels: Labels): Metric<Labels> => ({
    type,
    help,
    labels,
  });
const counter = createMetricFactory('counter');
const gauge = createMetricFactory('gauge');
const histogram = createMetricFactory('histogram');
const untyped = createMetricFactory('untyped');

/** The labels of a metric that has a series for each partition. */
const PARTITION = ['topic', 'partition'] as const;

// biome-ignore format: a table
const BROKER = {
  kafka_server_replicamanager_leadercount: gauge('Partitions that this broker leads.'),
  kafka_server_replicamanager_partitioncount: gauge('Replicas on this broker.'),
  kafka_server_replicamanager_underreplicatedpartitions: gauge(
    'Partitions that this broker leads and in which a replica is not in sync.'),
  kafka_server_replicamanager_underminisrpartitioncount: gauge(
    'Partitions that this broker leads with fewer in-sync replicas than min.insync.replicas.'),
  kafka_cluster_partition_atminisr: gauge(
    '1 if the partition has exactly min.insync.replicas in-sync replicas. 0 on followers.',
    ...PARTITION),
  kafka_cluster_partition_underminisr: gauge(
    '1 if the partition has fewer in-sync replicas than min.insync.replicas. 0 on followers.',
    ...PARTITION),
  kafka_cluster_partition_replicascount: gauge(
    'Replicas of the partition. 0 on followers.', ...PARTITION),
  kafka_log_log_size: gauge('Size of this replica in bytes.', ...PARTITION),
  ottla_topic_size_bytes: gauge("Bytes of the topic's replicas on this broker.", 'topic'),
  kafka_log_logmanager_offlinelogdirectorycount: gauge('Log directories that have failed.'),
  kafka_server_brokertopicmetrics_bytesin_total: counter(
    'Bytes of records from producers. Without a topic, the total.', 'topic'),
  kafka_server_brokertopicmetrics_bytesout_total: counter(
    'Bytes of records to consumers. Without a topic, the total.', 'topic'),
  kafka_server_brokertopicmetrics_messagesin_total: counter(
    'Records from producers. Without a topic, the total. Internal topics have none.', 'topic'),
  kafka_server_brokertopicmetrics_totalproducerequests_total: counter(
    'Produce requests, once for each partition. Without a topic, the total.', 'topic'),
  kafka_server_brokertopicmetrics_failedproducerequests_total: counter(
    'Failed produce requests.', 'topic'),
  kafka_server_brokertopicmetrics_totalfetchrequests_total: counter(
    'Fetch requests, once for each partition. Without a topic, the total.', 'topic'),
  kafka_server_brokertopicmetrics_failedfetchrequests_total: counter(
    'Failed fetch requests.', 'topic'),
  kafka_server_group_coordinator_metrics_group_count: gauge(
    'Groups that this broker coordinates: classic, consumer, share or streams.', 'protocol'),
  kafka_server_group_coordinator_metrics_classic_group_count: gauge(
    'Classic groups on this coordinator, by state.', 'state'),
  kafka_server_group_coordinator_metrics_consumer_group_count: gauge(
    'Consumer groups (KIP-848) on this coordinator, by state.', 'state'),
  kafka_server_group_coordinator_metrics_share_group_count: gauge(
    'Share groups on this coordinator, by state.', 'state'),
  kafka_server_group_coordinator_metrics_streams_group_count: gauge(
    'Streams groups on this coordinator, by state.', 'state'),
  kafka_server_sharesessioncache_sharesessionscount: gauge('Open share sessions.'),
  kafka_server_sharegroupmetrics_recordacknowledgements_total: counter(
    'Records that share consumers have acknowledged: Accept, Release, Reject or Renew.', 'ackType'),
  kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total: counter(
    'Records of share groups whose lock has expired.'),
  kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count: counter(
    'Records that this broker has written to dead-letter topics.'),
  ottla_lost_dead_letters_total: counter(
    'Records that were archived without their dead letter, because it could not be written.'),
  ottla_oldest_open_transaction_age_seconds: gauge(
    'Age of the oldest open transaction that this broker coordinates. 0 if there is none.'),
};

// biome-ignore format: a table
const CLUSTER = {
  kafka_brokers: gauge('Brokers that are not fenced.'),
  kafka_broker_info: gauge(
    '1 for each of these brokers, with the address of its first listener.', 'id', 'address'),
  kafka_topic_partitions: gauge('Partitions of the topic.', 'topic'),
  kafka_topic_partition_leader: gauge('Id of the leader, or -1.', ...PARTITION),
  kafka_topic_partition_replicas: gauge('Replicas of the partition.', ...PARTITION),
  kafka_topic_partition_in_sync_replica: gauge('In-sync replicas of the partition.', ...PARTITION),
  kafka_topic_partition_leader_is_preferred: gauge(
    '1 if the first replica is the leader.', ...PARTITION),
  kafka_topic_partition_under_replicated_partition: gauge(
    '1 if a replica is not in sync.', ...PARTITION),
};

// biome-ignore format: a table
const LEADER = {
  kafka_topic_partition_current_offset: gauge('The high watermark.', ...PARTITION),
  kafka_topic_partition_oldest_offset: gauge('The log start offset.', ...PARTITION),
};

// biome-ignore format: a table
const COORDINATOR = {
  kafka_consumergroup_members: gauge('Members of the group.', 'consumergroup'),
  kafka_consumergroup_current_offset: gauge(
    'The committed offset, or -1.', 'consumergroup', ...PARTITION),
  kafka_consumergroup_lag: gauge(
    'The high watermark minus the committed offset. -1 without a committed offset.',
    'consumergroup', ...PARTITION),
  kafka_consumergroup_current_offset_sum: gauge(
    'Sum of the committed offsets in the topic.', 'consumergroup', 'topic'),
  kafka_consumergroup_lag_sum: gauge(
    'Sum of the lag in the partitions that have a committed offset.', 'consumergroup', 'topic'),
  ottla_consumergroup_unread_offsets: gauge(
    'Upper bound of the unread records, including partitions without a commit.',
    'consumergroup', 'topic'),
  ottla_consumergroup_lag_seconds: gauge(
    'Age of the oldest unread batch. 0 if there is none.', 'consumergroup', 'topic'),
  ottla_consumergroup_uncommitted_partitions: gauge(
    'Partitions without a committed offset, or without a start offset of a share group.',
    'consumergroup', 'topic'),
  ottla_sharegroup_unread_offsets: gauge(
    'Upper bound of the unfinished records, including partitions without a start offset.',
    'consumergroup', 'topic'),
  ottla_sharegroup_lag_seconds: gauge(
    'Age of the oldest batch that is not finished. 0 if there is none.', 'consumergroup', 'topic'),
  ottla_sharegroup_lag: gauge(
    'Sum of the lag in the partitions that have a start offset.', 'consumergroup', 'topic'),
  ottla_sharegroup_partition_lag: gauge(
    'Offsets from the start offset on that the share group has not finished, as Kafka counts.',
    'consumergroup', ...PARTITION),
  ottla_sharegroup_start_offset: gauge(
    'The first offset that the share group has not finished.', 'consumergroup', ...PARTITION),
  ottla_consumergroup_rebalances_total: counter(
    'Rebalances since this broker became the coordinator.', 'consumergroup', 'cause'),
};

// biome-ignore format: a table
const CONTROLLER = {
  kafka_controller_kafkacontroller_activecontrollercount: gauge(
    '1 on the active controller, 0 on the others.'),
  kafka_controller_kafkacontroller_offlinepartitionscount: gauge(
    'Partitions without a leader. 0 unless this controller is active.'),
  kafka_controller_controllerstats_uncleanleaderelections_total: counter(
    'Leaders that this controller elected although they may lack records.'),
};

// biome-ignore format: a table
const NODE = {
  ottla_request_duration_seconds: histogram(
    'Time until the response is ready. It includes waits, such as that of a Fetch for records.',
    'api'),
  ottla_request_errors_total: counter(
    "Errors in responses, by Kafka's name of the error code.", 'api', 'error'),
  ottla_connections: gauge(
    'Open connections by client software name and version.', 'software_name', 'software_version'),
  kafka_server_socket_server_metrics_connection_count: gauge(
    'Open connections. The network processor is always 0.', 'listener', 'networkProcessor'),
  ottla_fsync_duration_seconds: histogram('Time for an fsync of a file.'),
  kafka_network_socketserver_networkprocessoravgidle_percent: gauge(
    'Recent share of time in which the event loop was idle, from 0 to 1.'),
  kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent: gauge(
    'The same idle share, because one event loop does the network and the requests.'),
  kafka_server_raftmetrics_current_state: untyped(
    "Always 1. The label is this node's state in the metadata quorum.", 'current_state'),
  kafka_server_raftmetrics_current_leader: gauge("Id of the quorum's leader, or -1."),
  kafka_server_raftmetrics_current_vote: gauge('Id of the node for which this one voted, or -1.'),
  kafka_server_raftmetrics_current_epoch: gauge('The epoch of the quorum.'),
  kafka_server_raftmetrics_high_watermark: gauge('High watermark of the metadata log, or -1.'),
  kafka_server_raftmetrics_log_end_offset: gauge('End offset of the metadata log.'),
  kafka_server_raftmetrics_append_records_rate: gauge(
    'Metadata records per second that this node recently wrote as the leader.'),
  kafka_server_raftmetrics_fetch_records_rate: gauge(
    'Metadata records per second that this node recently fetched.'),
  kafka_server_raftmetrics_commit_latency_avg: gauge(
    'Average milliseconds until its recent writes were committed. 0 without any.'),
  kafka_server_raftchannelmetrics_request_total: counter(
    'Requests that this node sent to the quorum.'),
  kafka_server_raftchannelmetrics_response_total: counter('Responses received from the quorum.'),
  kafka_server_raftchannelmetrics_outgoing_byte_total: counter(
    'Bytes of requests sent to the quorum.'),
  kafka_server_raftchannelmetrics_incoming_byte_total: counter(
    'Bytes of the responses from the quorum.'),
  process_cpu_seconds_total: counter('CPU time of the process.'),
  process_resident_memory_bytes: gauge('Resident memory of the process.'),
  process_start_time_seconds: gauge('When the process started, in seconds since 1970.'),
  process_open_fds: gauge('Open files and connections. Only on Linux.'),
  process_max_fds: gauge('The limit of open files and connections. Only on Linux.'),
  kafka_server_kafkaserver_linux_disk_read_bytes: gauge(
    'Bytes that the process has read from disks. Only on Linux.'),
  kafka_server_kafkaserver_linux_disk_write_bytes: gauge(
    'Bytes that the process has written to disks. Only on Linux.'),
  nodejs_heap_size_used_bytes: gauge('Memory that JavaScript objects use.'),
  nodejs_eventloop_lag_p99_seconds: gauge(
    '99th percentile of the delay of the event loop since the previous scrape.'),
  ottla_scrape_truncated: gauge(
    '1 if series are missing because the response has reached its size limit.'),
};

/** All metrics by name. A scrape can contain no others. */
export const METRICS = { ...BROKER, ...CLUSTER, ...LEADER, ...COORDINATOR, ...CONTROLLER, ...NODE };

export type MetricName = keyof typeof METRICS;

/** Groups the metrics for the reference. Each key is a heading that says who reports them. */
export const METRICS_BY_REPORTER: Readonly<Record<string, Readonly<Record<string, Metric>>>> = {
  'Metrics that each broker reports about itself': BROKER,
  'Cluster metrics, from the unfenced broker with the lowest id': CLUSTER,
  'Partition metrics, from the leader': LEADER,
  'Group metrics, from the coordinator': COORDINATOR,
  'Metrics that each controller reports': CONTROLLER,
  'Metrics that each node reports about itself': NODE,
};
