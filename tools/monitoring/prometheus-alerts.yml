# Alert rules for Toystore: add this file to `rule_files` of Prometheus. They expect one job for each cluster.
groups:
  - name: toystore-availability
    rules:
      - alert: ToystoreMemberDown
        expr: >
          max by (job, member, member_id)
          (toystore_member_down_seconds unless on (job, instance, zone) toystore_site_reachable == 0) > 120
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} has been unreachable for more than two minutes."
          description: "Start it, or give it up with toystore remove {{ $labels.member }}."
      # It stands for ToystoreMemberDown and ToystoreQuorumLost while a site is cut off. Writes without an age are older
      # than the start of their node. Those for a single member that is down have that member's alert.
      - alert: ToystoreSiteIsBehind
        expr: >
          group by (job, zone) (
          (toystore_site_reachable == 0 and on (job, instance) toystore_node_has_local_quorum == 1)
          or ((toystore_site_behind_seconds > 600
          or (min_over_time(toystore_site_pending_writes[10m]) > 0 and toystore_site_pending_writes offset 10m > 0
          unless toystore_site_behind_seconds))
          unless on (job, instance, zone) toystore_member_down_seconds))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The site {{ $labels.zone }} cannot be reached, or is more than ten minutes behind."
          description: "Check the link between the sites. toystore status says what is still served, and what waits."
      # The other rules need a node that still reports. With service discovery, `up` ends with its target, so the rule
      # also remembers the job for a day. Silence it for a cluster that you have shut down for good.
      - alert: ToystoreClusterDown
        expr: >
          (group by (job) (last_over_time(toystore_node_info[1d]))
          or group by (job) (last_over_time(ALERTS{alertname="ToystoreClusterDown"}[1h])) and on (job) up == 0)
          unless on (job) up == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} answers Prometheus."
          description: "Start them, in any order. If they are running, check the network."
      - alert: ToystoreQuorumLost
        expr: >
          toystore_node_has_quorum == 0
          unless on (job, instance)
          (toystore_site_reachable == 0 and on (job, instance) toystore_node_has_local_quorum == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of the replicas of some keys."
          description: "Requests for these keys may fail. toystore status shows which members are down."
      - alert: ToystoreClusterIsSplit
        expr: max by (job) (toystore_health_problem{kind="split"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The nodes of {{ $labels.job }} have become two clusters."
          description: "Send all clients to one side. toystore status --check says how to go on."
      # Whatever keeps toystore status --check failing. Partitions may move for hours.
      - alert: ToystoreClusterIsUnhealthy
        expr: max by (job, kind) (toystore_health_problem{kind!~"split|moving"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has had a problem of the kind {{ $labels.kind }} for 15 minutes."
          description: "toystore status --check names the member and the way out."
      - alert: ToystorePartitionsKeepMoving
        expr: max by (job) (toystore_health_problem{kind="moving"}) == 1
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: "Partitions of {{ $labels.job }} have been moving for 12 hours."
          description: "toystore wait shows whether they make progress."
      - alert: ToystoreRequestsFail
        expr: >
          sum by (job) (rate(toystore_requests_total{outcome=~"busy|unavailable|timeout|storage"}[5m]))
          / sum by (job) (rate(toystore_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the requests fail."
          description: "The label outcome of toystore_requests_total has the reason."
      - alert: ToystoreRequestsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, operation, le) (rate(toystore_request_duration_seconds_bucket[5m])))
          > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the {{ $labels.operation }} requests take half a second or longer."
          description: "Compare the CPU time of the nodes, and how long their commits take."
      - alert: ToystoreCommandsFail
        expr: >
          sum by (job, database) (rate(toystore_database_commands_total{outcome=~"throttled|failed"}[5m]))
          / sum by (job, database) (rate(toystore_database_commands_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the commands for atomic database {{ $labels.database }} fail."
          description: "Run toystore status --check, and look for long scripts with SLOWLOG GET."
      - alert: ToystoreCommandsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, database, le)
          (rate(toystore_database_command_duration_seconds_bucket{database!="none"}[5m]))) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the commands for atomic database {{ $labels.database }} take half a second."
          description: "SLOWLOG GET has the commands and scripts for which the others wait."
      # These two do not use the label `table`, which only the busiest tables have, and only for some tokens.
      - alert: ToystoreTableCallsFail
        expr: >
          sum by (job) (rate(toystore_table_requests_total{result=~"throttled|failed"}[5m]))
          / sum by (job) (rate(toystore_table_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 1 % of the calls for tables fail, or are throttled."
          description: "toystore status shows the tables, and the problems of the cluster."
      - alert: ToystoreTableCallsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, operation, le)
          (rate(toystore_table_request_duration_seconds_bucket{operation=~".*Items?|Query"}[5m]))) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the {{ $labels.operation }} calls take half a second or longer."
          description: "toystore top shows which tables and members are slow."
      - alert: ToystoreNodeNotReady
        expr: toystore_node_ready == 0 and on (job, instance) toystore_node_state{state="up"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running, but is not ready."
          description: "Its /readyz has the reason."
      - alert: ToystoreClientsNearLimit
        expr: toystore_client_connections / toystore_client_connections_limit > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has almost as many clients as it accepts."
          description: "Spread them over more nodes, or raise the limit of open files."
      - alert: ToystoreClockIsWrong
        expr: abs(toystore_clock_offset_seconds) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from those of the other members."
          description: "Set it. Values expire by the median of all clocks."

  - name: toystore-data
    rules:
      - alert: ToystoreStoreRejectsWrites
        expr: toystore_storage_writable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, or has failed."
          description: "Its /readyz and its log say what to do."
      - alert: ToystoreDiskFillsUp
        expr: predict_linear(toystore_storage_free_bytes[1h], 4 * 3600) < 0 and toystore_storage_free_bytes < toystore_storage_disk_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "At its present rate, the disk of {{ $labels.instance }} is full within four hours."
          description: "Delete data, enlarge the disk, or add members."
      - alert: ToystoreDiskIsTooSlow
        expr: rate(toystore_storage_rejected_operations_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects operations, because too many wait for its disk."
          description: "Check the load and the health of the disk."
      # Recovery finds damage before the first scrape, so a counter that begins above 0 counts too.
      - alert: ToystoreDamageFound
        expr: >
          increase(toystore_corrupt_records_total[1h]) > 0
          or (toystore_corrupt_records_total > 0 and on (job, instance) time() - process_start_time_seconds < 3600)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged records."
          description: "The other owners repair them. Check the disk and the system log."
      - alert: ToystoreDamageRemains
        expr: toystore_damaged_records > 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged records that the other owners have not repaired."
          description: "toystore repair shows whether they are compared, and whether repairs are paused."
      - alert: ToystoreWrongDigest
        expr: toystore_wrong_digests_total > 0
        labels: {severity: critical}
        annotations:
          summary: "The index of {{ $labels.instance }} contradicts itself."
          description: "Restart the node, check its memory, and report this."
      - alert: ToystoreUnprovenReap
        expr: increase(toystore_unproven_reaps_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has reaped keys too early, so deleted values may come back."
          description: "Stop the reaping with toystore reap --pause, keep the logs, and report this."
      - alert: ToystoreSiblingsAreDuplicated
        expr: sum by (job) (rate(toystore_sibling_reads_total{values="duplicated"}[10m])) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "For an hour, reads have returned siblings with the same bytes."
          description: "Clients may repeat writes, and do not resolve siblings. Write with the context of a read."
      - alert: ToystoreCopiesDiverge
        expr: toystore_divergent_keys > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Keys of {{ $labels.instance }} have differed from those of other owners for an hour."
          description: "Repairs are paused, or a disk is full or damaged: see toystore repair."
      - alert: ToystorePartitionsUnderReplicated
        expr: max by (job) (toystore_under_replicated_partitions) > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "Some partitions have had too few copies for two hours."
          description: "A member is down, or a transfer is slow: see toystore status."
      - alert: ToystoreReapingIsBlocked
        expr: >
          max by (job, member, member_id)
          (toystore_reaping_blocked unless on (job, instance) toystore_site_reachable == 0) == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "Tombstones wait for {{ $labels.member }}, so deletes do not free space."
          description: "Start, upgrade or remove that member."
      - alert: ToystoreKeysInQuarantine
        expr: toystore_quarantined_keys > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has values that no other member has confirmed."
          description: "Restore or discard them with toystore quarantine."
      # A shard throttles writes at 16 MiB. Raise the limit for a table that gets more than 1 MiB of changes a second.
      - alert: ToystoreStreamHasBacklog
        expr: max by (job, table) (toystore_table_outbox_bytes) > 8 * 2^20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Changes of {{ $labels.table }} wait for its stream, so its writes may be throttled."
          description: "Look at toystore status --check, and at toystore streams."
      - alert: ToystoreTriggerFallsBehind
        expr: max by (job, table, trigger) (toystore_trigger_lag_seconds) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The trigger {{ $labels.trigger }} of {{ $labels.table }} is more than ten minutes behind."
          description: "Start it, or look at its output. Its records are dropped after 24 hours."
      - alert: ToystoreTriggerHasGap
        expr: max by (job, table, trigger) (toystore_trigger_gaps) > max by (job, table, trigger) (toystore_trigger_gaps offset 1h) or max by (job, table, trigger) (delta(toystore_trigger_gaps[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The trigger {{ $labels.trigger }} of {{ $labels.table }} has missed changes."
          description: "Its output names them. If its function keeps a copy of the table, scan the table."

  - name: toystore-security
    rules:
      - alert: ToystoreIsOpenDespiteSecret
        expr: count by (job) (toystore_secrets > 0 and toystore_tls_required == 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has a secret, but still serves anybody in plaintext, without a login."
          description: "Move the clients to TLS, and run toystore security require."
      # Only a certificate of --tls-cert has an expiry. Those that the secret derives never expire.
      - alert: ToystoreCertificateExpiresSoon
        expr: 2 * 86400 <= toystore_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          description: "Replace the files of --tls-cert and --tls-key. The node needs no restart."
      # Prometheus cannot scrape a node whose certificate has expired, so the rule remembers the last value for a day.
      - alert: ToystoreCertificateExpires
        expr: last_over_time(toystore_certificate_expiry_timestamp_seconds[1d]) - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within two days, or has expired."
          description: "Clients refuse an expired certificate. Replace the files of --tls-cert and --tls-key."
      # A certificate and its key do not match for a moment while they are replaced.
      - alert: ToystoreCredentialFileIsUnusable
        expr: toystore_credential_file_unusable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its changed secret or certificate, and keeps the last good one."
          description: "toystore security has the reason. Correct the file before the node restarts."
  - name: toystore-archive
    rules:
      # A node that is cut off knows only old points, so these rules go by the best node.
      - alert: ToystoreArchiveHasStopped
        expr: min by (job) (toystore_archive_overdue) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.job }} gets no whole points."
          description: "Recent writes cannot be restored. toystore status says why."
      # Points are partial until the first copy is complete. Raise the time if that takes longer.
      - alert: ToystoreArchiveStaysPartial
        expr: max by (job) (toystore_archive_point_whole) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The points of {{ $labels.job }} have been partial for an hour."
          description: "toystore archive PLACE names what cannot be restored."
      - alert: ToystoreArchiveHasLostFiles
        expr: max by (job) (delta(toystore_archive_lost_seconds[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has lost files, so some times cannot be restored."
          description: "toystore archive PLACE lists them. Look for a lifecycle rule, or a failing disk."
      # Raise the limit if the primary's --archive-every is above three minutes.
      - alert: ToystoreStandbyFallsBehind
        expr: min by (job) (toystore_standby_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The standby {{ $labels.job }} is more than five minutes behind."
          description: "Look at the output of its follower, and at the status of the primary."
