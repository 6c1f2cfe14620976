# Prometheus alerts for EscrowMQ. List this file under rule_files, and name the scrape job escrowmq.
# docs/operating/alerts.md explains each alert and its remedy.
#
# Alerts fire per group, member or shard wherever a sum or maximum would let one hide the others. Metrics are aggregated over the
# servers of a cluster, so that an alert does not restart when a shard moves to another server. The expression after "or" is for
# servers that do not export per-group metrics. An alert about a past loss lasts until its finding is acknowledged, and uses a counter
# only for servers that do not export escrowmq_findings_open.
groups:
  - name: escrowmq
    rules:
      - alert: EscrowMQDown
        expr: up{job="escrowmq"} == 0 or escrowmq_up == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} accepts no messages"
          runbook: docs/operating/alerts.md#escrowmqdown
      - alert: EscrowMQNotWatched
        expr: absent(up{job="escrowmq"})
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "Prometheus knows no server of the job escrowmq: no other alert can come"
          runbook: docs/operating/alerts.md#escrowmqnotwatched
      - alert: EscrowMQShardsUnserved
        expr: sum without (instance) (escrowmq_cluster_shards_served_here) < max without (instance) (escrowmq_cluster_shards)
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "only {{ $value }} shards of the cluster have a server"
          runbook: docs/operating/alerts.md#escrowmqshardsunserved
      - alert: EscrowMQDatabaseUnavailable
        expr: count without (instance) (escrowmq_database_up == 0)
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} servers cannot use the database {{ $labels.database }}"
          runbook: docs/operating/alerts.md#escrowmqdatabaseunavailable
      - alert: EscrowMQTransactionsParked
        expr: >-
          sum without (instance) (escrowmq_transactions_undecided{state="parked"}) > 0
          or (escrowmq_broker_transactions_parked > 0 unless on (job, instance) escrowmq_transactions_undecided{state="parked"})
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} transactions of {{ or $labels.producer_group $labels.instance }} wait for a person's decision"
          runbook: docs/operating/alerts.md#escrowmqtransactionsparked
      - alert: EscrowMQMoreTransactionsParked
        expr: >-
          sum without (instance) (increase(escrowmq_broker_transactions_given_up_total[15m])) > 0
          and sum without (instance) (escrowmq_broker_transactions_parked offset 15m) > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "more transactions wait for a person's decision, beside those that have waited for long"
          runbook: docs/operating/alerts.md#escrowmqmoretransactionsparked
      - alert: EscrowMQTransactionConflicts
        expr: >-
          sum without (instance, code, urgent) (escrowmq_findings_open{code="TRANSACTION_CONFLICTS"}) > 0
          or (increase(escrowmq_broker_transactions_conflicts_total[15m]) > 0 unless on (job, instance) escrowmq_findings_open)
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "a producer said both commit and rollback about a transaction{{ with $labels.instance }} on {{ . }}{{ end }}"
          runbook: docs/operating/alerts.md#escrowmqtransactionconflicts
      - alert: EscrowMQTransactionsUndecided
        expr: >-
          max without (instance) (escrowmq_transactions_undecided_oldest_ms{state="held"}) > 900000
          or (escrowmq_broker_transactions_oldest_open_ms > 900000 unless on (job, instance) escrowmq_transactions_undecided_oldest_ms{state="held"} > 900000)
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "a transaction of {{ or $labels.producer_group $labels.instance }} is undecided for more than 15 minutes"
          runbook: docs/operating/alerts.md#escrowmqtransactionsundecided
      - alert: EscrowMQProducersGone
        expr: >-
          sum without (instance) (escrowmq_transactions_without_producer) > 0
          or (escrowmq_broker_transactions_waiting_for_producer > 0 unless on (job, instance) escrowmq_transactions_without_producer)
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} transactions of {{ or $labels.producer_group $labels.instance }} have no producer that could be asked"
          runbook: docs/operating/alerts.md#escrowmqproducersgone
      - alert: EscrowMQSagasParked
        expr: sum without (instance) (escrowmq_broker_sagas_parked) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} sagas wait for a person"
          runbook: docs/operating/alerts.md#escrowmqsagasparked
      - alert: EscrowMQSagasFailing
        expr: sum without (instance) (escrowmq_broker_sagas_failing) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} sagas have a step that failed ten times or more"
          runbook: docs/operating/alerts.md#escrowmqsagasfailing
      - alert: EscrowMQSagaConflicts
        expr: increase(escrowmq_broker_sagas_conflicts_total[15m]) > 0 or increase(escrowmq_broker_sagas_events_set_aside_total[15m]) > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "an answer or a start on {{ $labels.instance }} contradicts its saga, or has none"
          runbook: docs/operating/alerts.md#escrowmqsagaconflicts
      - alert: EscrowMQSagasStalled
        expr: escrowmq_broker_sagas_oldest_event_ms > 10000
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "starts and answers of sagas wait to be read on {{ $labels.instance }}"
          runbook: docs/operating/alerts.md#escrowmqsagasstalled
      - alert: EscrowMQForwardsStalled
        expr: escrowmq_broker_forward_oldest_ms > 10000
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "messages on {{ $labels.instance }} wait for another shard"
          runbook: docs/operating/alerts.md#escrowmqforwardsstalled
      - alert: EscrowMQJobUnhealthy
        expr: max without (instance) (escrowmq_job_unhealthy) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "SQL job {{ $labels.name }} does not run, or cannot deliver"
          runbook: docs/operating/alerts.md#escrowmqjobunhealthy
      - alert: EscrowMQStreamParked
        expr: sum without (instance, broker) (escrowmq_stream_parked_tasks) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} tasks of stream application {{ $labels.stream }} wait for a person"
          runbook: docs/operating/alerts.md#escrowmqstreamparked
      - alert: EscrowMQStreamRefused
        expr: max without (instance, broker) (max_over_time(escrowmq_stream_refused[2m])) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "commits of stream application {{ $labels.stream }} are refused"
          runbook: docs/operating/alerts.md#escrowmqstreamrefused
      - alert: EscrowMQStreamStalled
        expr: max without (instance, broker) (max_over_time(escrowmq_stream_stalled[2m])) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "the watermark of stream application {{ $labels.stream }} does not advance"
          runbook: docs/operating/alerts.md#escrowmqstreamstalled
      - alert: EscrowMQStreamWithoutInstance
        expr: >-
          sum without (instance, broker) (escrowmq_stream_lag_events) > 0
          unless max without (instance, broker) (escrowmq_stream_instances) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} events wait for stream application {{ $labels.stream }}, and no instance runs"
          runbook: docs/operating/alerts.md#escrowmqstreamwithoutinstance
      - alert: EscrowMQStreamBehind
        expr: >-
          max without (instance, broker) (escrowmq_stream_oldest_waiting_ms) / 1000 > 300
          and max without (instance, broker) (escrowmq_stream_instances) > 0
          unless max without (instance, broker) (escrowmq_stream_parked_tasks + escrowmq_stream_refused) > 0
          unless max without (instance, broker) (escrowmq_stream_oldest_waiting_ms) < max without (instance, broker) (escrowmq_stream_oldest_waiting_ms offset 15m)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "stream application {{ $labels.stream }} is {{ $value | humanizeDuration }} behind, and does not catch up"
          runbook: docs/operating/alerts.md#escrowmqstreambehind
      - alert: EscrowMQStreamStateFilling
        expr: max without (instance, broker) (escrowmq_stream_state_used_percent) >= 80
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "the state of stream application {{ $labels.stream }} has used {{ $value }} % of its limit"
          runbook: docs/operating/alerts.md#escrowmqstreamstatefilling
      - alert: EscrowMQDeadLetters
        expr: >-
          sum without (instance) (escrowmq_consumer_dead_letters) > 0
          or (increase(escrowmq_broker_dead_letter_messages_total[15m]) > 0 unless on (job, instance) escrowmq_consumer_dead_letters)
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: "consumers of {{ or $labels.consumer_group $labels.instance }} gave up on messages"
          runbook: docs/operating/alerts.md#escrowmqdeadletters
      - alert: EscrowMQConsumersBehind
        expr: >-
          sum without (instance) (escrowmq_consumer_lag_messages unless on (job, instance, consumer_group, topic) escrowmq_consumer_lag_abandoned) > 10000
          unless sum without (instance) (escrowmq_consumer_lag_messages) <= sum without (instance) (escrowmq_consumer_lag_messages offset 15m)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "group {{ $labels.consumer_group }} is {{ $value }} messages behind in {{ $labels.topic }}, and falls back further"
          runbook: docs/operating/alerts.md#escrowmqconsumersbehind
      - alert: EscrowMQDiskFilling
        expr: disk_free_bytes / disk_total_bytes < 0.2 and on (instance) escrowmq_up
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "the disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          runbook: docs/operating/alerts.md#escrowmqdiskfilling
      - alert: EscrowMQStoreIndexesOutdated
        expr: escrowmq_storage_pending_schema_statements > 0
        for: 60m
        labels:
          severity: ticket
        annotations:
          summary: "the database of {{ $labels.instance }} needs new indexes"
          runbook: docs/operating/alerts.md#escrowmqstoreindexesoutdated
      - alert: EscrowMQStoreRewound
        expr: escrowmq_broker_store_rewinds > 0 unless on (job, instance) escrowmq_findings_open{code="RECOVERY_EVENT",urgent="true"} == 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "the database of {{ $labels.instance }} went back in time, and lost acknowledged writes"
          runbook: docs/operating/alerts.md#escrowmqstorerewound
      - alert: EscrowMQRecoveryEvent
        expr: >-
          max by (job, event, kind) (
          (escrowmq_recovery_event_open{kind!="BROKER_REWOUND"} or (escrowmq_recovery_event_open unless on (job) escrowmq_broker_store_rewinds > 0))
          unless on (job, instance) sum by (job, instance) (escrowmq_findings_open{code="RECOVERY_EVENT",urgent="true"}) == 0)
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "recovery event {{ $labels.event }} is open: {{ $labels.kind }}"
          runbook: docs/operating/alerts.md#escrowmqrecoveryevent
      - alert: EscrowMQKeptBacklog
        expr: sum without (instance) (escrowmq_consumer_kept_backlog_messages) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "group {{ $labels.consumer_group }} keeps an old backlog of {{ $value }} messages"
          runbook: docs/operating/alerts.md#escrowmqkeptbacklog
      - alert: EscrowMQBacklogQuota
        expr: sum without (code, urgent) (escrowmq_findings_open{code="BACKLOG_QUOTA"}) > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "a topic on {{ $labels.instance }} is near or at its backlog quota"
          runbook: docs/operating/alerts.md#escrowmqbacklogquota
      - alert: EscrowMQPossibleDrops
        expr: >-
          sum without (instance, code, urgent) (escrowmq_findings_open{code="GROUP_POSSIBLE_DROPS"}) > 0
          or (increase(escrowmq_broker_pop_possible_drops_total[15m]) > 0 unless on (job, instance) escrowmq_findings_open)
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: "POP consumers{{ with $labels.instance }} of {{ . }}{{ end }} may have dropped failed messages"
          runbook: docs/operating/alerts.md#escrowmqpossibledrops
      - alert: EscrowMQMessagesLost
        expr: sum without (instance, code, urgent) (escrowmq_findings_open{code="MESSAGES_LOST",urgent="true"}) > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "messages were deleted before a group, a device or a link had read them"
          runbook: docs/operating/alerts.md#escrowmqmessageslost
      - alert: EscrowMQFindingToReview
        expr: sum without (instance, urgent) (escrowmq_findings_open{code=~"MESSAGES_LOST|RECOVERY_EVENT",urgent="false"}) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "a finding {{ $labels.code }} waits for a review"
          runbook: docs/operating/alerts.md#escrowmqfindingtoreview
      - alert: EscrowMQOverloaded
        expr: increase(escrowmq_broker_overloaded_refusals_total[5m]) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} refuses messages because it has more than it can store"
          runbook: docs/operating/alerts.md#escrowmqoverloaded
      - alert: EscrowMQSharedClientIds
        expr: >-
          max without (instance) (escrowmq_consumer_shared_client_ids) > 0
          or (escrowmq_broker_shared_client_ids > 0 unless on (job, instance) escrowmq_consumer_shared_client_ids)
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "clients of {{ or $labels.consumer_group $labels.instance }} share an id and get messages twice"
          runbook: docs/operating/alerts.md#escrowmqsharedclientids
      - alert: EscrowMQDevicesShareClientIds
        expr: sum without (instance) (escrowmq_mqtt_shared_client_ids) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} client ids are used by several devices, which push each other out"
          runbook: docs/operating/alerts.md#escrowmqdevicesshareclientids
      - alert: EscrowMQDeviceTopicsElsewhere
        expr: sum without (instance) (escrowmq_mqtt_topics_elsewhere) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "devices get only a part of {{ $value }} topics, because other brokers have them too"
          runbook: docs/operating/alerts.md#escrowmqdevicetopicselsewhere
      - alert: EscrowMQDeviceLimitsNear
        expr: sum without (instance) (escrowmq_broker_device_limits_near) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "devices use at least 80 % of a limit on filters, sessions, retained messages or observations"
          runbook: docs/operating/alerts.md#escrowmqdevicelimitsnear
      - alert: EscrowMQOutboxSilent
        expr: max without (instance) (escrowmq_relay_silent) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "The relay of outbox {{ $labels.name }} has stopped reporting"
          runbook: docs/operating/alerts.md#escrowmqoutboxsilent
      - alert: EscrowMQOutboxStalled
        expr: max without (instance) (escrowmq_relay_stalled) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "A server cannot send the rows of outbox {{ $labels.name }}"
          runbook: docs/operating/alerts.md#escrowmqoutboxstalled
      - alert: EscrowMQOutboxBehind
        expr: max without (instance) (escrowmq_relay_oldest_row_ms) > 60000
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "Rows of outbox {{ $labels.name }} have waited for more than a minute"
          runbook: docs/operating/alerts.md#escrowmqoutboxbehind
      - alert: EscrowMQOutboxRejected
        expr: max without (instance) (escrowmq_relay_rejected_rows) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "Outbox {{ $labels.name }} has rejected rows"
          runbook: docs/operating/alerts.md#escrowmqoutboxrejected
      - alert: EscrowMQLinkSilent
        expr: max without (instance) (escrowmq_broker_link_sites_silent) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} linked sites have had no contact for 15 minutes"
          runbook: docs/operating/alerts.md#escrowmqlinksilent
      - alert: EscrowMQLinkStopped
        expr: max without (instance) (escrowmq_broker_link_sites_stopped) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} linked sites have a queue or topic that is not being copied"
          runbook: docs/operating/alerts.md#escrowmqlinkstopped
      - alert: EscrowMQLinkSiteReset
        expr: >-
          max without (instance) (escrowmq_broker_link_sites_reset
          unless on (job, instance) sum by (job, instance) (escrowmq_findings_open{code="LINK_SITE_RESET"}) == 0) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} linked sites were wiped or restored, or lost writes, during the last day"
          runbook: docs/operating/alerts.md#escrowmqlinksitereset
      - alert: EscrowMQLinkSiteTwice
        expr: max without (instance) (escrowmq_broker_link_sites_duplicated) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} linked sites have a name that two stores use"
          runbook: docs/operating/alerts.md#escrowmqlinksitetwice
      - alert: EscrowMQReplicaBehind
        expr: >-
          max without (instance) (escrowmq_replica_lag_ms) > 60000
          or (escrowmq_replica_lag_max_ms > 60000 unless on (job, instance) escrowmq_replica_lag_ms > 60000)
          or (escrowmq_cluster_replica_troubles > 0 unless on (job, instance) escrowmq_replica_lag_max_ms > 60000)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ with $labels.member }}member {{ . }} is silent, behind or full in shard {{ $labels.shard }}{{ else }}a member that replicates with {{ $labels.instance }} is silent, behind or full{{ end }}"
          runbook: docs/operating/alerts.md#escrowmqreplicabehind
      - alert: EscrowMQReplicasMissing
        expr: max without (instance) (escrowmq_placement_problem_shards{code="REPLICAS_MISSING"}) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} shards lack a replica"
          runbook: docs/operating/alerts.md#escrowmqreplicasmissing
      - alert: EscrowMQZoneMajority
        expr: max without (instance) (escrowmq_placement_problem_shards{code="ZONE_MAJORITY"}) > 0
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} shards have the majority of their replicas in one zone"
          runbook: docs/operating/alerts.md#escrowmqzonemajority
      - alert: EscrowMQMoveStalled
        expr: max without (instance) (escrowmq_placement_problem_shards{code="MOVE_STALLED"}) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "the moves of {{ $value }} shards make no progress"
          runbook: docs/operating/alerts.md#escrowmqmovestalled
      - alert: EscrowMQCertificateEnds
        expr: escrowmq_certificate_end_timestamp_seconds - time() < 604800
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "the certificate of {{ $labels.port }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          runbook: docs/operating/alerts.md#escrowmqcertificateends
      - alert: EscrowMQArchiveNotTaken
        expr: escrowmq_storage_archive_not_taken > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} is a restored or copied store, and uploads nothing to the archive"
          runbook: docs/operating/alerts.md#escrowmqarchivenottaken
      - alert: EscrowMQArchiveUnreachable
        expr: escrowmq_storage_archive_unreachable > 0
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} cannot use the archive's bucket"
          runbook: docs/operating/alerts.md#escrowmqarchiveunreachable
      - alert: EscrowMQArchiveDamaged
        expr: escrowmq_storage_archive_damaged > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} has found an archived object missing or damaged"
          runbook: docs/operating/alerts.md#escrowmqarchivedamaged
      - alert: EscrowMQArchiveBehind
        expr: escrowmq_storage_archive_behind > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} has messages that wait too long for the archive"
          runbook: docs/operating/alerts.md#escrowmqarchivebehind
      - alert: EscrowMQArchiveTooManyTopics
        expr: escrowmq_storage_archive_too_many_topics > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} archives more topics than a broker supports"
          runbook: docs/operating/alerts.md#escrowmqarchivetoomanytopics
      - alert: EscrowMQArchiveUndeletable
        expr: escrowmq_storage_archive_undeletable > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} cannot delete expired objects from the archive"
          runbook: docs/operating/alerts.md#escrowmqarchiveundeletable
      - alert: EscrowMQDelayedFailing
        expr: escrowmq_broker_delayed_failing > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} cannot release delayed messages that are due"
          runbook: docs/operating/alerts.md#escrowmqdelayedfailing
      - alert: EscrowMQEncryptionKeys
        expr: escrowmq_broker_key_file_unusable > 0 or escrowmq_broker_secrets_unreadable > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} cannot use its key file, or cannot decrypt the secrets of some users"
          runbook: docs/operating/alerts.md#escrowmqencryptionkeys
      - alert: EscrowMQSlowSends
        expr: rate(escrowmq_broker_slow_sends_total[5m]) / ignoring (cause) group_left () (rate(escrowmq_broker_acknowledge_seconds_count[5m]) > 1) > 0.05
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "Over 5 % of the sends to {{ $labels.instance }} take more than 20 ms, with the cause {{ $labels.cause }}"
          runbook: docs/operating/alerts.md#escrowmqslowsends
