# Alert rules for Prometheus. They expect one job for each cluster. See guides/monitoring.md.
groups:
  - name: ottla
    rules:
      - alert: NodeDown
        expr: up{job=~"ottla.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Check whether the node runs, what its /readyz says, and the token."

      - alert: UnderReplicatedPartitions
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions have a replica that is not in sync."
          description: "A broker is down or too slow. `ottla topics describe` shows the replicas of a topic."

      - alert: UnderMinIsrPartitionCount
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have fewer in-sync replicas than min.insync.replicas."
          description: "They refuse writes with acks=all. Start the brokers that are down."

      - alert: OfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader."
          description: "Nobody can read or write them. Start a broker that has their replicas."

      - alert: AbnormalControllerState
        # The second part covers the case that no controller can be scraped.
        expr: >-
          (
            sum by (job) (kafka_controller_kafkacontroller_activecontrollercount)
            or 0 * count by (job) (kafka_server_replicamanager_leadercount)
          ) != 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of one."
          description: "A majority of the controllers must run and reach each other. Scrape all of them."

      - alert: UncleanLeaderElection
        expr: sum by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A replica became the leader although it may lack records."
          description: "The log of the active controller names the partition."

      - alert: OfflineLogDirectoryCount
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "A log directory of {{ $labels.instance }} has failed."
          description: "Repair the disk or free space on it, then restart the node."

      - alert: TooLargeConsumerGroupLag
        expr: max by (job, consumergroup, topic) (ottla_consumergroup_unread_offsets) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.consumergroup }} has up to {{ $value }} unread records in {{ $labels.topic }}."
          description: "`ottla groups describe` shows the partitions. One without a commit counts from its start."

      - alert: ConsumerGroupIsLate
        expr: max by (job, consumergroup, topic) (ottla_consumergroup_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Records in {{ $labels.topic }} have waited {{ $value | humanizeDuration }} for group {{ $labels.consumergroup }}."
          description: "If the group gets nothing, `ottla groups explain` says why."

      - alert: TooLargeShareGroupLag
        expr: max by (job, consumergroup, topic) (ottla_sharegroup_unread_offsets) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Share group {{ $labels.consumergroup }} has up to {{ $value }} unfinished records in {{ $labels.topic }}."
          description: "`ottla groups describe` shows the partitions."

      - alert: ShareGroupIsLate
        expr: max by (job, consumergroup, topic) (ottla_sharegroup_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Records in {{ $labels.topic }} have waited {{ $value | humanizeDuration }} for share group {{ $labels.consumergroup }}."
          description: "If the group gets nothing, `ottla groups explain` says why."

      - alert: GroupLagIsUnknown
        # An unknown lag has no series, which ends the four alerts above.
        expr: >-
          max by (job, consumergroup, topic) (ottla_consumergroup_uncommitted_partitions)
          unless on (job, consumergroup, topic)
          (ottla_consumergroup_unread_offsets or ottla_sharegroup_unread_offsets)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Nobody knows how far group {{ $labels.consumergroup }} is behind in {{ $labels.topic }}."
          description: "A leader does not answer, or the group has committed an offset beyond the end."

      - alert: LostDeadLetters
        expr: sum by (job) (increase(ottla_lost_dead_letters_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A share group has given up records whose dead letters could not be written."
          description: "Check that its dead-letter topic exists and accepts records."

      - alert: FrequentRebalances
        expr: sum by (job, consumergroup) (increase(ottla_consumergroup_rebalances_total[10m])) > 10
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.consumergroup }} rebalances again and again."
          description: "The label `cause` of the metric says why."

      - alert: LongOpenTransaction
        expr: max by (job) (ottla_oldest_open_transaction_age_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A transaction has been open for {{ $value | humanizeDuration }}."
          description: "Consumers with read_committed cannot read past it."

      - alert: BrokerIsOverloaded
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} is almost never idle."
          description: "Let producers send larger batches, or add brokers."

      - alert: FewFileDescriptorsLeft
        expr: process_open_fds{job=~"ottla.*"} / process_max_fds > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: "Raise the limit, or look for a client that does not close its connections."

      - alert: MetricsAreIncomplete
        expr: ottla_scrape_truncated > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has more series than fit into a response."
          description: "Set ottla.metrics.per.partition=false."
