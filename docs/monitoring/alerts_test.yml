# promtool test rules alerts_test.yml
# In each test node a has the fault, and node b does not.
rule_files:
  - alerts.yml

tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="a"}', values: '0x30'}
      - {series: 'up{job="raftd",instance="b"}', values: '1x30'}
    alert_rule_test:
      - alertname: RaftdNodeDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a cannot be scraped. Check its process and its log."}

  - interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="a"}', values: '0x30'}
      - {series: 'up{job="raftd",instance="b"}', values: '1x30'}
    alert_rule_test:
      - alertname: RaftdMajorityDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations: {summary: "At least half of the nodes of raftd are down. Start them."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_has_leader{job="raftd",instance="a"}', values: '0x30'}
      - {series: 'raftd_server_has_leader{job="raftd",instance="b"}', values: '1x19 0'}
    alert_rule_test:
      - alertname: RaftdNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "a has no leader. Check raftctl status and the network."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_is_ready{job="raftd",instance="a"}', values: '0x30'}
      - {series: 'raftd_server_is_ready{job="raftd",instance="b"}', values: '1x17 0x5'}
    alert_rule_test:
      - alertname: RaftdNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a is not ready. Its /readyz has the reason."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_leader_changes_seen_total{job="raftd",instance="a"}', values: '1+1x30'}
      - {series: 'raftd_server_leader_changes_seen_total{job="raftd",instance="b"}', values: '1x10 2 3 4x20'}
    alert_rule_test:
      - alertname: RaftdFrequentLeaderChanges
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a sees frequent leader changes. raftctl status has the last reason."}

  - interval: 1m
    input_series:
      - {series: 'raftd_network_active_peers{job="raftd",instance="a",Remote="3"}', values: '0x30'}
      - {series: 'raftd_network_active_peers{job="raftd",instance="b",Remote="3"}', values: '1x30'}
    alert_rule_test:
      - alertname: RaftdPeerUnreachable
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, Remote: 3}
            exp_annotations: {summary: "a does not reach node 3. Its log has the reason."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_requests_total{job="raftd",instance="a",outcome="ok"}', values: '0+100x30'}
      - {series: 'raftd_server_requests_total{job="raftd",instance="b",outcome="ok"}', values: '0+100x30'}
      - {series: 'raftd_server_requests_total{job="raftd",instance="a",outcome="timeout"}', values: '0+2x30'}
      - {series: 'raftd_server_requests_total{job="raftd",instance="b",outcome="timeout"}', values: '0x30'}
      - {series: 'raftd_server_requests_total{job="raftd",instance="a",outcome="rejected"}', values: '0x30'}
      - {series: 'raftd_server_requests_total{job="raftd",instance="b",outcome="rejected"}', values: '0+50x30'}
    alert_rule_test:
      - alertname: RaftdRequestsFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "More than 1 % of the requests to a fail. Check their outcomes."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_request_duration_seconds_bucket{job="raftd",instance="a",operation="write",outcome="ok",le="0.001"}', values: '0x30'}
      - {series: 'raftd_server_request_duration_seconds_bucket{job="raftd",instance="a",operation="write",outcome="ok",le="1.024"}', values: '0+60x30'}
      - {series: 'raftd_server_request_duration_seconds_bucket{job="raftd",instance="a",operation="write",outcome="ok",le="+Inf"}', values: '0+60x30'}
      - {series: 'raftd_server_request_duration_seconds_bucket{job="raftd",instance="b",operation="write",outcome="ok",le="0.001"}', values: '0+60x30'}
      - {series: 'raftd_server_request_duration_seconds_bucket{job="raftd",instance="b",operation="write",outcome="ok",le="+Inf"}', values: '0+60x30'}
    alert_rule_test:
      - alertname: RaftdSlowRequests
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, operation: write, outcome: ok}
            exp_annotations: {summary: "Requests to a are slow. Check fsync, round trips and CPU."}

  - interval: 1m
    input_series:
      - {series: 'raftd_disk_wal_fsync_duration_seconds_bucket{job="raftd",instance="a",le="0.001"}', values: '0x30'}
      - {series: 'raftd_disk_wal_fsync_duration_seconds_bucket{job="raftd",instance="a",le="1.024"}', values: '0+60x30'}
      - {series: 'raftd_disk_wal_fsync_duration_seconds_bucket{job="raftd",instance="a",le="+Inf"}', values: '0+60x30'}
      - {series: 'raftd_disk_wal_fsync_duration_seconds_bucket{job="raftd",instance="b",le="0.001"}', values: '0+60x30'}
      - {series: 'raftd_disk_wal_fsync_duration_seconds_bucket{job="raftd",instance="b",le="+Inf"}', values: '0+60x30'}
    alert_rule_test:
      - alertname: RaftdSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "The disk of a is slow. Replace it, or raise election-timeout."}

  - interval: 1m
    input_series:
      - {series: 'raftd_network_peer_round_trip_time_seconds_bucket{job="raftd",instance="a",To="3",le="0.001"}', values: '0x30'}
      - {series: 'raftd_network_peer_round_trip_time_seconds_bucket{job="raftd",instance="a",To="3",le="1.024"}', values: '0+60x30'}
      - {series: 'raftd_network_peer_round_trip_time_seconds_bucket{job="raftd",instance="a",To="3",le="+Inf"}', values: '0+60x30'}
      - {series: 'raftd_network_peer_round_trip_time_seconds_bucket{job="raftd",instance="b",To="3",le="0.001"}', values: '0+60x30'}
      - {series: 'raftd_network_peer_round_trip_time_seconds_bucket{job="raftd",instance="b",To="3",le="+Inf"}', values: '0+60x30'}
    alert_rule_test:
      - alertname: RaftdSlowPeer
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, To: 3}
            exp_annotations: {summary: "Round trips from a to node 3 are slow. Check the network."}

  - interval: 1m
    input_series:
      - {series: 'raftd_disk_available_bytes{job="raftd",instance="a"}', values: '9x30'}
      - {series: 'raftd_disk_available_bytes{job="raftd",instance="b"}', values: '11x30'}
      - {series: 'raftd_disk_size_bytes{job="raftd",instance="a"}', values: '100x30'}
      - {series: 'raftd_disk_size_bytes{job="raftd",instance="b"}', values: '100x30'}
    alert_rule_test:
      - alertname: RaftdDiskAlmostFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "The disk of a is more than 90 % full. Free some space."}

  - interval: 1m
    input_series:
      - {series: 'raftd_disk_is_full{job="raftd",instance="a"}', values: '1x30'}
      - {series: 'raftd_disk_is_full{job="raftd",instance="b"}', values: '0x30'}
    alert_rule_test:
      - alertname: RaftdDiskFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "The disk of a is full. Free some space."}

  - interval: 1m
    input_series:
      - {series: 'raftd_disk_has_missing_entries{job="raftd",instance="a"}', values: '1x30'}
      - {series: 'raftd_disk_has_missing_entries{job="raftd",instance="b"}', values: '0x18 1x3'}
    alert_rule_test:
      - alertname: RaftdMissingEntries
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "a cannot repair its corrupt log. Start all other nodes."}

  - interval: 1m
    input_series:
      - {series: 'raftd_disk_set_aside_folders{job="raftd",instance="a"}', values: '0x5 1x25'}
      - {series: 'raftd_disk_set_aside_folders{job="raftd",instance="b"}', values: '1x10 0x20'}
    alert_rule_test:
      - alertname: RaftdDataSetAside
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a has set data aside, which may hold writes that the cluster lacks. raftctl status names the folder."}

  - interval: 1m
    input_series:
      - {series: 'raftd_server_quarantines_total{job="raftd",instance="a"}', values: '0x5 1x25'}
      - {series: 'raftd_server_quarantines_total{job="raftd",instance="b"}', values: '0x30'}
    alert_rule_test:
      - alertname: RaftdStateDiverged
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "The state of a diverged from the majority. Test its memory."}

  - interval: 1m
    input_series:
      - {series: 'raftd_limit_used{job="raftd",instance="a",limit="quota_bytes"}', values: '81x30'}
      - {series: 'raftd_limit_used{job="raftd",instance="b",limit="quota_bytes"}', values: '79x30'}
      - {series: 'raftd_limit{job="raftd",instance="a",limit="quota_bytes"}', values: '100x30'}
      - {series: 'raftd_limit{job="raftd",instance="b",limit="quota_bytes"}', values: '100x30'}
      - {series: 'raftd_limit{job="raftd",instance="b",limit="recorded_events"}', values: '100x30'}
      - {series: 'raftd_limit_used{job="raftd",instance="b",limit="recorded_events"}', values: '100x30'}
      - {series: 'raftd_limit{job="raftd",instance="b",limit="history_bytes"}', values: '100x30'}
      - {series: 'raftd_limit_used{job="raftd",instance="b",limit="history_bytes"}', values: '100x30'}
    alert_rule_test:
      - alertname: RaftdLimitAlmostReached
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, limit: quota_bytes}
            exp_annotations: {summary: "a uses more than 80 % of its limit quota_bytes. Reduce the load, or raise the limit."}

  - interval: 1m
    input_series:
      - {series: 'raftd_tls_certificate_expiry_timestamp_seconds{job="raftd",instance="a"}', values: '1200000x30'}
      - {series: 'raftd_tls_certificate_expiry_timestamp_seconds{job="raftd",instance="b"}', values: '1300000x30'}
      - {series: 'raftd_tls_ca_expiry_timestamp_seconds{job="raftd",instance="b"}', values: '1300000x30'}
      - {series: 'raftd_tls_ca_expiry_timestamp_seconds{job="raftd",instance="c"}', values: '1200000x30'}
    alert_rule_test:
      - alertname: RaftdCertificateExpiring
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "A certificate of a expires within 14 days. Replace it, and send SIGHUP."}
          - exp_labels: {severity: warning, job: raftd, instance: c}
            exp_annotations: {summary: "A certificate of c expires within 14 days. Replace it, and send SIGHUP."}

  # The archiver follows a failover, and stops after 20 minutes. The other cluster has none.
  - interval: 1m
    input_series:
      - {series: 'raftd_server_proposals_applied_total{job="raftd",instance="a"}', values: '0+10x30'}
      - {series: 'raftd_archive_stored_index{job="raftd",instance="a"}', values: '0+10x4 0x25'}
      - {series: 'raftd_archive_stored_index{job="raftd",instance="b"}', values: '0x4 50+10x15 200x9'}
      - {series: 'raftd_archive_requests_total{job="raftd",instance="a"}', values: '0+600x4 0x25'}
      - {series: 'raftd_server_proposals_applied_total{job="raftd-other",instance="c"}', values: '0+10x30'}
      - {series: 'raftd_archive_stored_index{job="raftd-other",instance="c"}', values: '0x30'}
      - {series: 'raftd_archive_requests_total{job="raftd-other",instance="c"}', values: '0x30'}
    alert_rule_test:
      - alertname: RaftdArchiveLags
        eval_time: 24m
      - alertname: RaftdArchiveLags
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations: {summary: "The archive of raftd lacks writes that are five minutes old. Check the log of the archiver."}

  # The other cluster has a backup from one node, which restarts afterwards.
  - interval: 1h
    input_series:
      - {series: 'raftd_server_backups_total{job="raftd",instance="a"}', values: '0 1x30'}
      - {series: 'raftd_server_backups_total{job="raftd-other",instance="b"}', values: '0x31'}
      - {series: 'raftd_server_backups_total{job="raftd-other",instance="c"}', values: '4x20 5 0x9'}
    alert_rule_test:
      - alertname: RaftdBackupsStopped
        eval_time: 10h
      - alertname: RaftdBackupsStopped
        eval_time: 30h
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations: {summary: "No node of raftd has sent a backup for 26 hours. Check the backup job."}

  - interval: 1m
    input_series:
      - {series: 'raftd_network_peer_clock_offset_seconds{job="raftd",instance="a",To="2"}', values: '-3600x30'}
      - {series: 'raftd_network_peer_clock_offset_seconds{job="raftd",instance="a",To="3"}', values: '0.9x30'}
    alert_rule_test:
      - alertname: RaftdClocksDiffer
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, To: "2"}
            exp_annotations: {summary: "The clocks of a and node 2 differ by more than a second. Run NTP."}

  # The idle cluster has only a monitoring agent, which tries a command that is not served. Node b closes connections once.
  - interval: 1m
    input_series:
      - {series: 'raftd_redis_requests_total{job="raftd",instance="a",outcome="ok"}', values: '0+600x30'}
      - {series: 'raftd_redis_requests_total{job="raftd",instance="a",outcome="denied"}', values: '0+120x30'}
      - {series: 'raftd_redis_requests_total{job="raftd-busy",instance="b",outcome="ok"}', values: '0+6000x30'}
      - {series: 'raftd_redis_requests_total{job="raftd-busy",instance="b",outcome="rejected"}', values: '0+120x30'}
      - {series: 'raftd_redis_requests_total{job="raftd-idle",instance="c",outcome="rejected"}', values: '0+4x30'}
      - {series: 'raftd_redis_closed_connections_total{job="raftd",instance="a",reason="refused"}', values: '0+1x30'}
      - {series: 'raftd_redis_closed_connections_total{job="raftd",instance="b",reason="relay_lost"}', values: '1x17 50x12'}
    alert_rule_test:
      - alertname: RaftdRedisErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations: {summary: "More than 10 % of the Redis requests to raftd get an error. Check INFO errorstats."}
      - alertname: RaftdRedisConnectionsClosed
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, reason: refused}
            exp_annotations: {summary: "a keeps closing Redis connections (refused). Its log says why."}

  # Node b refuses a part of one burst.
  - interval: 1m
    input_series:
      - {series: 'raftd_server_proposals_shed_total{job="raftd",instance="a"}', values: '0+60x30'}
      - {series: 'raftd_server_proposals_shed_total{job="raftd",instance="b"}', values: '0x8 500x20'}
    alert_rule_test:
      - alertname: RaftdOverloaded
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a refuses writes that cannot finish in time. Reduce the load, or find the bottleneck."}
