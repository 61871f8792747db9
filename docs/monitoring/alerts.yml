# Alert rules for Prometheus. The latency thresholds suit the default election-timeout.
# Each alert is explained in docs/reference/messages.md#an-alert-fires.
groups:
  - name: raftd
    rules:
      - alert: RaftdNodeDown
        expr: up{job=~".*raftd.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped. Check its process and its log."

      - alert: RaftdMajorityDown
        expr: avg by (job) (up{job=~".*raftd.*"}) <= 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "At least half of the nodes of {{ $labels.job }} are down. Start them."

      - alert: RaftdNoLeader
        expr: raftd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader. Check raftctl status and the network."

      - alert: RaftdNotReady
        expr: raftd_server_is_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready. Its /readyz has the reason."

      - alert: RaftdFrequentLeaderChanges
        expr: increase(raftd_server_leader_changes_seen_total[15m]) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees frequent leader changes. raftctl status has the last reason."

      - alert: RaftdPeerUnreachable
        expr: raftd_network_active_peers == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach node {{ $labels.Remote }}. Its log has the reason."

      - alert: RaftdRequestsFailing
        expr: sum without (outcome) (rate(raftd_server_requests_total{outcome=~"unavailable|timeout|overloaded|no_space"}[5m]))
          / sum without (outcome) (rate(raftd_server_requests_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the requests to {{ $labels.instance }} fail. Check their outcomes."

      - alert: RaftdOverloaded
        expr: rate(raftd_server_proposals_shed_total[3m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses writes that cannot finish in time. Reduce the load, or find the bottleneck."

      - alert: RaftdSlowRequests
        expr: histogram_quantile(0.99, rate(raftd_server_request_duration_seconds_bucket{operation=~"write|read",outcome="ok"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Requests to {{ $labels.instance }} are slow. Check fsync, round trips and CPU."

      # The two rules above include Redis requests. This one also counts the client's faults, which job queues tend to hide.
      - alert: RaftdRedisErrors
        expr: sum by (job) (rate(raftd_redis_requests_total{outcome!="ok"}[5m])) / sum by (job) (rate(raftd_redis_requests_total[5m])) > 0.1
          and sum by (job) (rate(raftd_redis_requests_total{outcome!="ok"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 10 % of the Redis requests to {{ $labels.job }} get an error. Check INFO errorstats."

      - alert: RaftdRedisConnectionsClosed
        expr: rate(raftd_redis_closed_connections_total{reason!="leader_changed"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps closing Redis connections ({{ $labels.reason }}). Its log says why."

      - alert: RaftdSlowDisk
        expr: histogram_quantile(0.99, rate(raftd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow. Replace it, or raise election-timeout."

      - alert: RaftdSlowPeer
        expr: histogram_quantile(0.99, rate(raftd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Round trips from {{ $labels.instance }} to node {{ $labels.To }} are slow. Check the network."

      - alert: RaftdDiskAlmostFull
        expr: raftd_disk_available_bytes / raftd_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 90 % full. Free some space."

      - alert: RaftdDiskFull
        expr: raftd_disk_is_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full. Free some space."

      - alert: RaftdMissingEntries
        expr: raftd_disk_has_missing_entries == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot repair its corrupt log. Start all other nodes."

      - alert: RaftdDataSetAside
        expr: raftd_disk_set_aside_folders > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set data aside, which may hold writes that the cluster lacks. raftctl status names the folder."

      - alert: RaftdStateDiverged
        expr: raftd_server_is_quarantined == 1 or increase(raftd_server_quarantines_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} diverged from the majority. Test its memory."

      - alert: RaftdClocksDiffer
        expr: abs(raftd_network_peer_clock_offset_seconds) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and node {{ $labels.To }} differ by more than a second. Run NTP."

      # The excluded limits are reached in normal operation: their oldest contents make room, or their users wait.
      - alert: RaftdLimitAlmostReached
        expr: raftd_limit_used{limit!~"history_bytes|recorded_events|voters|learners|backups|requests_in_flight|unsent_event_.*"} / raftd_limit > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its limit {{ $labels.limit }}. Reduce the load, or raise the limit."

      # Any node may serve a backup, and its count restarts with it. A cluster younger than the window is spared.
      - alert: RaftdBackupsStopped
        expr: >-
          sum by (job) (increase(raftd_server_backups_total[26h])) == 0
          and count by (job) (last_over_time(raftd_server_backups_total[7d] offset 26h)) > 0
        labels: {severity: warning}
        annotations:
          summary: "No node of {{ $labels.job }} has sent a backup for 26 hours. Check the backup job."

      # The archiver reports to the leader. A cluster that has had none for a week is spared.
      - alert: RaftdArchiveLags
        expr: >-
          max by (job) (raftd_archive_stored_index) < max by (job) (raftd_server_proposals_applied_total offset 5m)
          and max by (job) (max_over_time(raftd_archive_requests_total[7d])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} lacks writes that are five minutes old. Check the log of the archiver."

      - alert: RaftdCertificateExpiring
        expr: >-
          raftd_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          or raftd_tls_ca_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days. Replace it, and send SIGHUP."
