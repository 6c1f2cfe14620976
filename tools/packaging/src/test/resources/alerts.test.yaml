# What the alerts are silent about and what not, for `promtool test rules`. RULES is replaced by the file with the rules.
rule_files: [RULES]
evaluation_interval: 1m
tests:
  - name: a group that is behind for ever hides no other one
    interval: 1m
    input_series:
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="a",consumer_group="old",topic="t"}', values: '1000000x60'}
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="a",consumer_group="payments",topic="t"}', values: '0+10000x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: EscrowMQConsumersBehind
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, consumer_group: payments, topic: t}
            exp_annotations:
              summary: group payments is 500000 messages behind in t, and falls back further
              runbook: docs/operating/alerts.md#escrowmqconsumersbehind

  - name: a group that nobody runs any more is no alarm, though its topic gets messages
    interval: 1m
    input_series:
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="a",consumer_group="old",topic="t"}', values: '1000000+1000x60'}
      - {series: 'escrowmq_consumer_lag_abandoned{job="escrowmq",instance="a",consumer_group="old",topic="t"}', values: '1x60'}
    alert_rule_test: [{eval_time: 50m, alertname: EscrowMQConsumersBehind, exp_alerts: []}]

  - name: a group that catches up is no alarm, and a shard that moves begins none anew
    interval: 1m
    input_series:
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="a",consumer_group="fast",topic="t"}', values: '900000-10000x60'}
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="a",consumer_group="slow",topic="t"}', values: '20000+1000x24 stale'}
      - {series: 'escrowmq_consumer_lag_messages{job="escrowmq",instance="b",consumer_group="slow",topic="t"}', values: '_x25 45000+1000x40'}
    alert_rule_test:
      - eval_time: 32m
        alertname: EscrowMQConsumersBehind
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, consumer_group: slow, topic: t}
            exp_annotations:
              summary: group slow is 52000 messages behind in t, and falls back further
              runbook: docs/operating/alerts.md#escrowmqconsumersbehind

  - name: a transaction that is parked for ever hides neither other groups nor new ones
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_transactions_parked{job="escrowmq",instance="a"}', values: '1x40 6x20'}
      - {series: 'escrowmq_broker_transactions_given_up_total{job="escrowmq",instance="a"}', values: '0x40 5x20'}
      - {series: 'escrowmq_transactions_undecided{job="escrowmq",instance="a",producer_group="old",state="parked"}', values: '1x60'}
      - {series: 'escrowmq_transactions_undecided{job="escrowmq",instance="a",producer_group="billing",state="parked"}', values: '_x41 5x20'}
    alert_rule_test:
      - {eval_time: 38m, alertname: EscrowMQMoreTransactionsParked, exp_alerts: []}
      - eval_time: 50m
        alertname: EscrowMQMoreTransactionsParked
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: more transactions wait for a person's decision, beside those that have waited for long
              runbook: docs/operating/alerts.md#escrowmqmoretransactionsparked
      - eval_time: 50m
        alertname: EscrowMQTransactionsParked
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, producer_group: old, state: parked}
            exp_annotations:
              summary: 1 transactions of old wait for a person's decision
              runbook: docs/operating/alerts.md#escrowmqtransactionsparked
          - exp_labels: {severity: page, job: escrowmq, producer_group: billing, state: parked}
            exp_annotations:
              summary: 5 transactions of billing wait for a person's decision
              runbook: docs/operating/alerts.md#escrowmqtransactionsparked

  - name: the parked tasks of a stream application add up, and a shard that moves begins no alarm anew
    interval: 1m
    input_series:
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="fraud"}', values: '0x9 1x2 stale'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="b",broker="b0",stream="fraud"}', values: '_x13 1x20'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="b",broker="b1",stream="fraud"}', values: '0x14 2x20'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="well"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: EscrowMQStreamParked, exp_alerts: []}
      - eval_time: 16m
        alertname: EscrowMQStreamParked
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, stream: fraud}
            exp_annotations:
              summary: 3 tasks of stream application fraud wait for a person
              runbook: docs/operating/alerts.md#escrowmqstreamparked

  - name: a stalled watermark is reported only if the stall lasts
    interval: 1m
    input_series:
      - {series: 'escrowmq_stream_stalled{job="escrowmq",instance="a",broker="b0",stream="fraud"}', values: '1x15'}
      - {series: 'escrowmq_stream_stalled{job="escrowmq",instance="a",broker="b0",stream="once"}', values: '0x8 1x6'}
    alert_rule_test:
      - eval_time: 12m
        alertname: EscrowMQStreamStalled
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, stream: fraud}
            exp_annotations:
              summary: the watermark of stream application fraud does not advance
              runbook: docs/operating/alerts.md#escrowmqstreamstalled

  - name: refusals are an alarm though some commits pass, a single one is none, and full state is told before
    interval: 1m
    input_series:
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="fraud"}', values: '1 0 1 0 1 0 1 0 1 0 1 0'}
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="once"}', values: '0 0 0 0 0 0 0 0 1 0 0 0'}
      - {series: 'escrowmq_stream_state_used_percent{job="escrowmq",instance="a",broker="b0",stream="fraud"}', values: '85x30'}
      - {series: 'escrowmq_stream_state_used_percent{job="escrowmq",instance="b",broker="b1",stream="fraud"}', values: '10x30'}
      - {series: 'escrowmq_stream_state_used_percent{job="escrowmq",instance="a",broker="b0",stream="once"}', values: '79x30'}
    alert_rule_test:
      - eval_time: 9m
        alertname: EscrowMQStreamRefused
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, stream: fraud}
            exp_annotations:
              summary: commits of stream application fraud are refused
              runbook: docs/operating/alerts.md#escrowmqstreamrefused
      - eval_time: 20m
        alertname: EscrowMQStreamStateFilling
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, stream: fraud}
            exp_annotations:
              summary: the state of stream application fraud has used 85 % of its limit
              runbook: docs/operating/alerts.md#escrowmqstreamstatefilling

  - name: a stream application without an instance is an alarm only if events wait
    interval: 1m
    input_series:
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '0x30'}
      - {series: 'escrowmq_stream_lag_events{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '7x30'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="idle"}', values: '0x30'}
      - {series: 'escrowmq_stream_lag_events{job="escrowmq",instance="a",broker="b0",stream="idle"}', values: '0x30'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="busy"}', values: '2x30'}
      - {series: 'escrowmq_stream_lag_events{job="escrowmq",instance="a",broker="b0",stream="busy"}', values: '900x30'}
    alert_rule_test:
      - eval_time: 12m
        alertname: EscrowMQStreamWithoutInstance
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, stream: gone}
            exp_annotations:
              summary: 7 events wait for stream application gone, and no instance runs
              runbook: docs/operating/alerts.md#escrowmqstreamwithoutinstance

  - name: a stream application is behind unless it catches up, or another alarm says why
    interval: 1m
    input_series:
      - {series: 'escrowmq_stream_oldest_waiting_ms{job="escrowmq",instance="a",broker="b0",stream="slow"}', values: '0+30000x60'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="slow"}', values: '1x60'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="slow"}', values: '0x60'}
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="slow"}', values: '0x60'}
      - {series: 'escrowmq_stream_oldest_waiting_ms{job="escrowmq",instance="a",broker="b0",stream="catching-up"}', values: '9000000-60000x60'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="catching-up"}', values: '1x60'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="catching-up"}', values: '0x60'}
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="catching-up"}', values: '0x60'}
      - {series: 'escrowmq_stream_oldest_waiting_ms{job="escrowmq",instance="a",broker="b0",stream="parked"}', values: '0+60000x60'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="parked"}', values: '1x60'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="parked"}', values: '1x60'}
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="parked"}', values: '0x60'}
      - {series: 'escrowmq_stream_oldest_waiting_ms{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '0+60000x60'}
      - {series: 'escrowmq_stream_instances{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '0x60'}
      - {series: 'escrowmq_stream_parked_tasks{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '0x60'}
      - {series: 'escrowmq_stream_refused{job="escrowmq",instance="a",broker="b0",stream="gone"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: EscrowMQStreamBehind
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, stream: slow}
            exp_annotations:
              summary: stream application slow is 20m 0s behind, and does not catch up
              runbook: docs/operating/alerts.md#escrowmqstreambehind

  - name: a member that is gone for ever hides no other one
    interval: 1m
    input_series:
      - {series: 'escrowmq_replica_lag_max_ms{job="escrowmq",instance="a"}', values: '900000000x60'}
      - {series: 'escrowmq_replica_lag_ms{job="escrowmq",instance="a",shard="0",member="gone"}', values: '900000000x60'}
      - {series: 'escrowmq_replica_lag_ms{job="escrowmq",instance="a",shard="0",member="b"}', values: '0x30 90000x30'}
    alert_rule_test:
      - eval_time: 50m
        alertname: EscrowMQReplicaBehind
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, shard: 0, member: gone}
            exp_annotations:
              summary: member gone is silent, behind or full in shard 0
              runbook: docs/operating/alerts.md#escrowmqreplicabehind
          - exp_labels: {severity: ticket, job: escrowmq, shard: 0, member: b}
            exp_annotations:
              summary: member b is silent, behind or full in shard 0
              runbook: docs/operating/alerts.md#escrowmqreplicabehind

  - name: a problem of the placement is one alert for the cluster, and a brief one is none
    interval: 1m
    input_series:
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="a",code="REPLICAS_MISSING"}', values: '2x5 0x20 2x90'}
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="b",code="REPLICAS_MISSING"}', values: '2x5 0x20 2x90'}
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="a",code="ZONE_MAJORITY"}', values: '2x5 0x20 2x90'}
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="b",code="ZONE_MAJORITY"}', values: '2x5 0x20 2x90'}
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="a",code="MOVE_STALLED"}', values: '2x5 0x20 2x90'}
      - {series: 'escrowmq_placement_problem_shards{job="escrowmq",instance="b",code="MOVE_STALLED"}', values: '2x5 0x20 2x90'}
    alert_rule_test:
      - {eval_time: 5m, alertname: EscrowMQReplicasMissing, exp_alerts: []}
      - eval_time: 100m
        alertname: EscrowMQReplicasMissing
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, code: REPLICAS_MISSING}
            exp_annotations:
              summary: 2 shards lack a replica
              runbook: docs/operating/alerts.md#escrowmqreplicasmissing
      - {eval_time: 5m, alertname: EscrowMQZoneMajority, exp_alerts: []}
      - eval_time: 100m
        alertname: EscrowMQZoneMajority
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, code: ZONE_MAJORITY}
            exp_annotations:
              summary: 2 shards have the majority of their replicas in one zone
              runbook: docs/operating/alerts.md#escrowmqzonemajority
      - {eval_time: 5m, alertname: EscrowMQMoveStalled, exp_alerts: []}
      - eval_time: 100m
        alertname: EscrowMQMoveStalled
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, code: MOVE_STALLED}
            exp_annotations:
              summary: the moves of 2 shards make no progress
              runbook: docs/operating/alerts.md#escrowmqmovestalled

  - name: a database is named, also if only one server cannot use it
    interval: 1m
    input_series:
      - {series: 'escrowmq_database_up{job="escrowmq",instance="a",database="home"}', values: '1x30'}
      - {series: 'escrowmq_database_up{job="escrowmq",instance="a",database="second"}', values: '1x30'}
      - {series: 'escrowmq_database_up{job="escrowmq",instance="b",database="second"}', values: '1x10 0x10 1x10'}
    alert_rule_test:
      - {eval_time: 5m, alertname: EscrowMQDatabaseUnavailable, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQDatabaseUnavailable
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, database: second}
            exp_annotations:
              summary: 1 servers cannot use the database second
              runbook: docs/operating/alerts.md#escrowmqdatabaseunavailable
      - {eval_time: 25m, alertname: EscrowMQDatabaseUnavailable, exp_alerts: []}

  - name: clients that share an id for ever hide no other ones
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_shared_client_ids{job="escrowmq",instance="a"}', values: '1x30 2x30'}
      - {series: 'escrowmq_consumer_shared_client_ids{job="escrowmq",instance="a",consumer_group="old"}', values: '1x60'}
      - {series: 'escrowmq_consumer_shared_client_ids{job="escrowmq",instance="a",consumer_group="billing"}', values: '_x31 1x30'}
    alert_rule_test:
      - eval_time: 50m
        alertname: EscrowMQSharedClientIds
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, consumer_group: old}
            exp_annotations:
              summary: clients of old share an id and get messages twice
              runbook: docs/operating/alerts.md#escrowmqsharedclientids
          - exp_labels: {severity: ticket, job: escrowmq, consumer_group: billing}
            exp_annotations:
              summary: clients of billing share an id and get messages twice
              runbook: docs/operating/alerts.md#escrowmqsharedclientids

  - name: a shard without a server is an alarm though the others are served
    interval: 1m
    input_series:
      - {series: 'escrowmq_cluster_shards{job="escrowmq",instance="a"}', values: '3x60'}
      - {series: 'escrowmq_cluster_shards{job="escrowmq",instance="b"}', values: '3x60'}
      - {series: 'escrowmq_cluster_shards_served_here{job="escrowmq",instance="a"}', values: '2x60'}
      - {series: 'escrowmq_cluster_shards_served_here{job="escrowmq",instance="b"}', values: '1x30 0x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: EscrowMQShardsUnserved, exp_alerts: []}
      - eval_time: 50m
        alertname: EscrowMQShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: only 2 shards of the cluster have a server
              runbook: docs/operating/alerts.md#escrowmqshardsunserved

  - name: a kept backlog is summed over the servers, and clears when the group has caught up
    interval: 1m
    input_series:
      - {series: 'escrowmq_consumer_kept_backlog_messages{job="escrowmq",instance="a",consumer_group="billing"}', values: '3x30 stale'}
      - {series: 'escrowmq_consumer_kept_backlog_messages{job="escrowmq",instance="b",consumer_group="billing"}', values: '4x30 stale'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EscrowMQKeptBacklog, exp_alerts: []}
      - eval_time: 20m
        alertname: EscrowMQKeptBacklog
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, consumer_group: billing}
            exp_annotations:
              summary: group billing keeps an old backlog of 7 messages
              runbook: docs/operating/alerts.md#escrowmqkeptbacklog
      - {eval_time: 35m, alertname: EscrowMQKeptBacklog, exp_alerts: []}

  - name: servers that do not tell single groups are understood, and nobody to ask is an alarm
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_dead_letter_messages_total{job="escrowmq",instance="a"}', values: '7x40 8x20'}
      - {series: 'escrowmq_broker_transactions_oldest_open_ms{job="escrowmq",instance="a"}', values: '0+60000x60'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EscrowMQDeadLetters, exp_alerts: []}
      - eval_time: 45m
        alertname: EscrowMQDeadLetters
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, instance: a}
            exp_annotations:
              summary: consumers of a gave up on messages
              runbook: docs/operating/alerts.md#escrowmqdeadletters
      - eval_time: 45m
        alertname: EscrowMQTransactionsUndecided
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, instance: a}
            exp_annotations:
              summary: a transaction of a is undecided for more than 15 minutes
              runbook: docs/operating/alerts.md#escrowmqtransactionsundecided
      - eval_time: 45m
        alertname: EscrowMQNotWatched
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: "Prometheus knows no server of the job escrowmq: no other alert can come"
              runbook: docs/operating/alerts.md#escrowmqnotwatched

  - name: links
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_link_sites_silent{job="escrowmq",instance="a"}', values: '0x10 2x10'}
      - {series: 'escrowmq_broker_link_sites_stopped{job="escrowmq",instance="a"}', values: '0x10 2x10'}
      - {series: 'escrowmq_broker_link_sites_reset{job="escrowmq",instance="a"}', values: '0x10 2x10'}
      - {series: 'escrowmq_broker_link_sites_duplicated{job="escrowmq",instance="a"}', values: '0x10 2x10'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EscrowMQLinkSilent, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQLinkSilent
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq}
            exp_annotations:
              summary: 2 linked sites have had no contact for 15 minutes
              runbook: docs/operating/alerts.md#escrowmqlinksilent
      - {eval_time: 10m, alertname: EscrowMQLinkStopped, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQLinkStopped
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: 2 linked sites have a queue or topic that is not being copied
              runbook: docs/operating/alerts.md#escrowmqlinkstopped
      - {eval_time: 10m, alertname: EscrowMQLinkSiteReset, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQLinkSiteReset
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq}
            exp_annotations:
              summary: 2 linked sites were wiped or restored, or lost writes, during the last day
              runbook: docs/operating/alerts.md#escrowmqlinksitereset
      - {eval_time: 10m, alertname: EscrowMQLinkSiteTwice, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQLinkSiteTwice
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: 2 linked sites have a name that two stores use
              runbook: docs/operating/alerts.md#escrowmqlinksitetwice
  - name: troubles of devices are alarms, but not a client id that was shared for a moment
    interval: 1m
    input_series:
      - {series: 'escrowmq_mqtt_shared_client_ids{job="escrowmq",instance="a"}', values: '1x11 0x10 2x40'}
      - {series: 'escrowmq_mqtt_topics_elsewhere{job="escrowmq",instance="a"}', values: '0x30 2x30'}
      - {series: 'escrowmq_broker_device_limits_near{job="escrowmq",instance="a"}', values: '0x30 1x30'}
    alert_rule_test:
      - {eval_time: 11m, alertname: EscrowMQDevicesShareClientIds, exp_alerts: []}
      - {eval_time: 30m, alertname: EscrowMQDeviceTopicsElsewhere, exp_alerts: []}
      - {eval_time: 30m, alertname: EscrowMQDeviceLimitsNear, exp_alerts: []}
      - eval_time: 45m
        alertname: EscrowMQDeviceLimitsNear
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq}
            exp_annotations:
              summary: devices use at least 80 % of a limit on filters, sessions, retained messages or observations
              runbook: docs/operating/alerts.md#escrowmqdevicelimitsnear
      - eval_time: 45m
        alertname: EscrowMQDevicesShareClientIds
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq}
            exp_annotations:
              summary: 2 client ids are used by several devices, which push each other out
              runbook: docs/operating/alerts.md#escrowmqdevicesshareclientids
      - eval_time: 45m
        alertname: EscrowMQDeviceTopicsElsewhere
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: devices get only a part of 2 topics, because other brokers have them too
              runbook: docs/operating/alerts.md#escrowmqdevicetopicselsewhere
  - name: one alert for each recovery event
    interval: 1m
    input_series:
      - {series: 'escrowmq_recovery_event_open{job="escrowmq",instance="a",event="e1",kind="SENDER_REWOUND"}', values: '1+0x9 stale'}
      - {series: 'escrowmq_recovery_event_open{job="escrowmq",instance="b",event="e1",kind="SENDER_REWOUND"}', values: '1+0x9 stale'}
      - {series: 'escrowmq_recovery_event_open{job="escrowmq",instance="a",event="e2",kind="BROKER_REWOUND"}', values: '1+0x20'}
      - {series: 'escrowmq_broker_store_rewinds{job="escrowmq",instance="b"}', values: '1+0x9 0x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: EscrowMQRecoveryEvent
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, event: e1, kind: SENDER_REWOUND}
            exp_annotations:
              summary: "recovery event e1 is open: SENDER_REWOUND"
              runbook: docs/operating/alerts.md#escrowmqrecoveryevent
      - eval_time: 15m
        alertname: EscrowMQRecoveryEvent
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, event: e2, kind: BROKER_REWOUND}
            exp_annotations:
              summary: "recovery event e2 is open: BROKER_REWOUND"
              runbook: docs/operating/alerts.md#escrowmqrecoveryevent
  - name: a loss alerts until it is acknowledged, also after its shard has moved
    interval: 1m
    input_series:
      - {series: 'escrowmq_findings_open{job="escrowmq",instance="a",code="MESSAGES_LOST",urgent="true"}', values: '0 1x9 0x30'}
      - {series: 'escrowmq_findings_open{job="escrowmq",instance="b",code="MESSAGES_LOST",urgent="true"}', values: '0x10 1x14 0x15'}
      - {series: 'escrowmq_findings_open{job="escrowmq",instance="a",code="MESSAGES_LOST",urgent="false"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: EscrowMQMessagesLost
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq}
            exp_annotations:
              summary: messages were deleted before a group, a device or a link had read them
              runbook: docs/operating/alerts.md#escrowmqmessageslost
      - {eval_time: 30m, alertname: EscrowMQMessagesLost, exp_alerts: []}
      - eval_time: 30m
        alertname: EscrowMQFindingToReview
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, code: MESSAGES_LOST}
            exp_annotations:
              summary: a finding MESSAGES_LOST waits for a review
              runbook: docs/operating/alerts.md#escrowmqfindingtoreview
  - name: a repaired restore pages nobody
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_store_rewinds{job="escrowmq",instance="a"}', values: '1x10'}
      - {series: 'escrowmq_recovery_event_open{job="escrowmq",instance="a",event="e1",kind="RECEIVER_REWOUND"}', values: '1x10'}
      - {series: 'escrowmq_findings_open{job="escrowmq",instance="a",code="RECOVERY_EVENT",urgent="true"}', values: '0x10'}
    alert_rule_test:
      - {eval_time: 5m, alertname: EscrowMQStoreRewound, exp_alerts: []}
      - {eval_time: 5m, alertname: EscrowMQRecoveryEvent, exp_alerts: []}
  - name: outboxes
    interval: 1m
    input_series:
      - {series: 'escrowmq_relay_silent{job="escrowmq",instance="a",name="bank"}', values: '0x10 1+0x10'}
      - {series: 'escrowmq_relay_stalled{job="escrowmq",instance="a",name="bank"}', values: '0x10 1+0x10'}
      - {series: 'escrowmq_relay_oldest_row_ms{job="escrowmq",instance="a",name="bank"}', values: '0x10 90000+0x10'}
      - {series: 'escrowmq_relay_rejected_rows{job="escrowmq",instance="a",name="bank"}', values: '0x10 2+0x10'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EscrowMQOutboxSilent, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQOutboxSilent
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, name: bank}
            exp_annotations:
              summary: The relay of outbox bank has stopped reporting
              runbook: docs/operating/alerts.md#escrowmqoutboxsilent
      - {eval_time: 10m, alertname: EscrowMQOutboxStalled, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQOutboxStalled
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, name: bank}
            exp_annotations:
              summary: A server cannot send the rows of outbox bank
              runbook: docs/operating/alerts.md#escrowmqoutboxstalled
      - {eval_time: 10m, alertname: EscrowMQOutboxBehind, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQOutboxBehind
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, name: bank}
            exp_annotations:
              summary: Rows of outbox bank have waited for more than a minute
              runbook: docs/operating/alerts.md#escrowmqoutboxbehind
      - {eval_time: 10m, alertname: EscrowMQOutboxRejected, exp_alerts: []}
      - eval_time: 15m
        alertname: EscrowMQOutboxRejected
        exp_alerts:
          - exp_labels: {severity: page, job: escrowmq, name: bank}
            exp_annotations:
              summary: Outbox bank has rejected rows
              runbook: docs/operating/alerts.md#escrowmqoutboxrejected
  - name: only a frequent cause of slow sends on a server with traffic
    interval: 1m
    input_series:
      - {series: 'escrowmq_broker_acknowledge_seconds_count{job="escrowmq",instance="a"}', values: '0+1000x30'}
      - {series: 'escrowmq_broker_slow_sends_total{job="escrowmq",instance="a",cause="disk"}', values: '0+100x30'}
      - {series: 'escrowmq_broker_slow_sends_total{job="escrowmq",instance="a",cause="gc"}', values: '0+10x30'}
      - {series: 'escrowmq_broker_acknowledge_seconds_count{job="escrowmq",instance="b"}', values: '0+2x30'}
      - {series: 'escrowmq_broker_slow_sends_total{job="escrowmq",instance="b",cause="disk"}', values: '0+1x30'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EscrowMQSlowSends, exp_alerts: []}
      - eval_time: 25m
        alertname: EscrowMQSlowSends
        exp_alerts:
          - exp_labels: {severity: ticket, job: escrowmq, instance: a, cause: disk}
            exp_annotations:
              summary: Over 5 % of the sends to a take more than 20 ms, with the cause disk
              runbook: docs/operating/alerts.md#escrowmqslowsends
