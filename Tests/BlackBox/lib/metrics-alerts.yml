# Tests of the alert rules, for `promtool test rules`.
rule_files: [../../../tools/monitoring/prometheus-alerts.yml]
tests:
  - name: a member that is down raises one alert, however many nodes miss it
    interval: 1m
    input_series:
      - {series: 'toystore_member_down_seconds{job="j",instance="n1",member="n3",member_id="3"}', values: 0+60x5}
      - {series: 'toystore_member_down_seconds{job="j",instance="n2",member="n3",member_id="3"}', values: 0+60x5}
    alert_rule_test:
      - {eval_time: 2m, alertname: ToystoreMemberDown, exp_alerts: []}
      - eval_time: 3m
        alertname: ToystoreMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: j, member: n3, member_id: "3"}
            exp_annotations:
              summary: n3 has been unreachable for more than two minutes.
              description: Start it, or give it up with toystore remove n3.
  - name: a site that is cut off raises one alert, and only a member of the own site has its own
    interval: 1m
    input_series:
      - {series: 'toystore_site_reachable{job="j",instance="n1",zone="west"}', values: 0+0x5}
      - {series: 'toystore_site_reachable{job="j",instance="n2",zone="west"}', values: 0+0x5}
      - {series: 'toystore_node_has_quorum{job="j",instance="n1"}', values: 0+0x5}
      - {series: 'toystore_node_has_quorum{job="j",instance="n2"}', values: 0+0x5}
      - {series: 'toystore_node_has_local_quorum{job="j",instance="n1"}', values: 1+0x5}
      - {series: 'toystore_node_has_local_quorum{job="j",instance="n2"}', values: 1+0x5}
      - series: 'toystore_member_down_seconds{job="j",instance="n1",member="n3",member_id="3",zone="east"}'
        values: 0+60x5
      - series: 'toystore_member_down_seconds{job="j",instance="n1",member="n4",member_id="4",zone="west"}'
        values: 0+60x5
    alert_rule_test:
      - eval_time: 3m
        alertname: ToystoreSiteIsBehind
        exp_alerts:
          - &west
            exp_labels: {severity: critical, job: j, zone: west}
            exp_annotations:
              summary: The site west cannot be reached, or is more than ten minutes behind.
              description: Check the link between the sites. toystore status says what is still served, and what waits.
      - {eval_time: 3m, alertname: ToystoreQuorumLost, exp_alerts: []}
      - eval_time: 3m
        alertname: ToystoreMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: j, member: n3, member_id: "3"}
            exp_annotations:
              summary: n3 has been unreachable for more than two minutes.
              description: Start it, or give it up with toystore remove n3.
  - name: a node that is cut off alone has lost its quorum, and says nothing about the other site
    interval: 1m
    input_series:
      - {series: 'toystore_site_reachable{job="j",instance="n1",zone="west"}', values: 0+0x5}
      - {series: 'toystore_node_has_quorum{job="j",instance="n1"}', values: 0+0x5}
      - {series: 'toystore_node_has_local_quorum{job="j",instance="n1"}', values: 0+0x5}
    alert_rule_test:
      - {eval_time: 3m, alertname: ToystoreSiteIsBehind, exp_alerts: []}
      - eval_time: 3m
        alertname: ToystoreQuorumLost
        exp_alerts:
          - exp_labels: {severity: critical, job: j, instance: n1}
            exp_annotations:
              summary: n1 cannot reach a majority of the replicas of some keys.
              description: Requests for these keys may fail. toystore status shows which members are down.
  - name: a site is behind if writes wait for long, unless they wait for a member that is down
    interval: 1m
    input_series:
      - {series: 'toystore_site_behind_seconds{job="j",instance="n1",zone="west"}', values: 0+60x15}
      - {series: 'toystore_site_behind_seconds{job="j",instance="n1",zone="south"}', values: 0+60x15}
      - series: 'toystore_member_down_seconds{job="j",instance="n1",member="n7",member_id="7",zone="south"}'
        values: 0+60x15
    alert_rule_test:
      - {eval_time: 10m, alertname: ToystoreSiteIsBehind, exp_alerts: []}
      - {eval_time: 13m, alertname: ToystoreSiteIsBehind, exp_alerts: [*west]}
  - name: writes of unknown age count once they have waited for ten minutes, and a steady trickle does not
    interval: 1m
    input_series:
      - {series: 'toystore_site_pending_writes{job="j",instance="n1",zone="west"}', values: 9+0x15}
      - {series: 'toystore_site_pending_writes{job="j",instance="n1",zone="south"}', values: 9+0x15}
      - {series: 'toystore_site_behind_seconds{job="j",instance="n1",zone="south"}', values: 1+0x15}
    alert_rule_test:
      - {eval_time: 9m, alertname: ToystoreSiteIsBehind, exp_alerts: []}
      - {eval_time: 13m, alertname: ToystoreSiteIsBehind, exp_alerts: [*west]}
  - name: a cluster without any node raises an alert, and the other jobs of Prometheus do not
    interval: 1m
    input_series:
      - {series: 'up{job="j",instance="n1"}', values: 1 0+0x20}
      - {series: 'up{job="j",instance="n2"}', values: 1+0x5 0+0x15}
      - {series: 'toystore_node_info{job="j",instance="n2"}', values: 1+0x5 stale}
      - {series: 'up{job="other",instance="x"}', values: 0+0x20}
    alert_rule_test:
      - {eval_time: 5m, alertname: ToystoreClusterDown, exp_alerts: []}
      - eval_time: 20m
        alertname: ToystoreClusterDown
        exp_alerts:
          - exp_labels: {severity: critical, job: j}
            exp_annotations:
              summary: No node of j answers Prometheus.
              description: Start them, in any order. If they are running, check the network.
  - name: the alert also fires if the targets are gone, and lasts for as long as fixed targets are down
    interval: 5m
    input_series:
      - {series: 'up{job="pods",instance="n1"}', values: 1 1 stale}
      - {series: 'toystore_node_info{job="pods",instance="n1"}', values: 1 1 stale}
      - {series: 'up{job="fixed",instance="n1"}', values: 1 1 0+0x320}
      - {series: 'toystore_node_info{job="fixed",instance="n1"}', values: 1 1 stale}
    alert_rule_test:
      - eval_time: 20m
        alertname: ToystoreClusterDown
        exp_alerts:
          - &fixed
            exp_labels: {severity: critical, job: fixed}
            exp_annotations:
              summary: No node of fixed answers Prometheus.
              description: Start them, in any order. If they are running, check the network.
          - exp_labels: {severity: critical, job: pods}
            exp_annotations:
              summary: No node of pods answers Prometheus.
              description: Start them, in any order. If they are running, check the network.
      - {eval_time: 26h, alertname: ToystoreClusterDown, exp_alerts: [*fixed]}
  - name: a problem that one node knows of raises an alert if it lasts, and a join does not
    interval: 1m
    input_series:
      - {series: 'toystore_health_problem{job="j",instance="n1",kind="reaping"}', values: 0+0x20}
      - {series: 'toystore_health_problem{job="j",instance="n2",kind="reaping"}', values: 1+0x20}
      - {series: 'toystore_health_problem{job="j",instance="n2",kind="moving"}', values: 1+0x20}
      - {series: 'toystore_health_problem{job="j",instance="n2",kind="split"}', values: 1+0x20}
    alert_rule_test:
      - {eval_time: 10m, alertname: ToystoreClusterIsUnhealthy, exp_alerts: []}
      - eval_time: 2m
        alertname: ToystoreClusterIsSplit
        exp_alerts:
          - exp_labels: {severity: critical, job: j}
            exp_annotations:
              summary: The nodes of j have become two clusters.
              description: Send all clients to one side. toystore status --check says how to go on.
      - eval_time: 16m
        alertname: ToystoreClusterIsUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, job: j, kind: reaping}
            exp_annotations:
              summary: j has had a problem of the kind reaping for 15 minutes.
              description: toystore status --check names the member and the way out.
  - name: timeouts raise an alert, and the mistakes of clients do not
    interval: 1m
    input_series:
      - {series: 'toystore_requests_total{job="j",outcome="ok"}', values: 0+100x30}
      - {series: 'toystore_requests_total{job="j",outcome="invalid"}', values: 0+50x30}
      - {series: 'toystore_requests_total{job="j",outcome="timeout"}', values: 0+0x15 5+5x14}
    alert_rule_test:
      - {eval_time: 15m, alertname: ToystoreRequestsFail, exp_alerts: []}
      - eval_time: 25m
        alertname: ToystoreRequestsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: j}
            exp_annotations:
              summary: More than 1 % of the requests fail.
              description: The label outcome of toystore_requests_total has the reason.
  - name: slow requests for keys raise an alert
    interval: 1m
    input_series:
      - series: 'toystore_request_duration_seconds_bucket{job="j",operation="get",le="0.5"}'
        values: 0+100x20 2090+90x24
      - series: 'toystore_request_duration_seconds_bucket{job="j",operation="get",le="2.5"}'
        values: 0+100x45
      - series: 'toystore_request_duration_seconds_bucket{job="j",operation="get",le="+Inf"}'
        values: 0+100x45
    alert_rule_test:
      - {eval_time: 20m, alertname: ToystoreRequestsAreSlow, exp_alerts: []}
      - eval_time: 40m
        alertname: ToystoreRequestsAreSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: j, operation: get}
            exp_annotations:
              summary: More than 1 % of the get requests take half a second or longer.
              description: Compare the CPU time of the nodes, and how long their commits take.
  - name: a failing database raises an alert beside a busy one, and its clients' errors do not
    interval: 1m
    input_series:
      - series: 'toystore_database_commands_total{job="j",database="0",outcome="ok"}'
        values: 0+90000x30
      - series: 'toystore_database_commands_total{job="j",database="2",outcome="ok"}'
        values: 0+100x30
      - series: 'toystore_database_commands_total{job="j",database="2",outcome="error"}'
        values: 0+50x30
      - series: 'toystore_database_commands_total{job="j",database="2",outcome="failed"}'
        values: 0+0x15 1+1x14
      - series: 'toystore_database_commands_total{job="j",database="2",outcome="throttled"}'
        values: 0+0x15 1+1x14
    alert_rule_test:
      - {eval_time: 15m, alertname: ToystoreCommandsFail, exp_alerts: []}
      - eval_time: 27m
        alertname: ToystoreCommandsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: j, database: "2"}
            exp_annotations:
              summary: More than 1 % of the commands for atomic database 2 fail.
              description: Run toystore status --check, and look for long scripts with SLOWLOG GET.
  - name: slow commands raise an alert
    interval: 1m
    input_series:
      - series: 'toystore_database_command_duration_seconds_bucket{job="j",database="2",le="0.5"}'
        values: 0+100x20 2090+90x24
      - series: 'toystore_database_command_duration_seconds_bucket{job="j",database="2",le="2.5"}'
        values: 0+100x45
      - series: 'toystore_database_command_duration_seconds_bucket{job="j",database="2",le="+Inf"}'
        values: 0+100x45
    alert_rule_test:
      - {eval_time: 20m, alertname: ToystoreCommandsAreSlow, exp_alerts: []}
      - eval_time: 40m
        alertname: ToystoreCommandsAreSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: j, database: "2"}
            exp_annotations:
              summary: More than 1 % of the commands for atomic database 2 take half a second.
              description: SLOWLOG GET has the commands and scripts for which the others wait.
  - name: failing calls for tables raise an alert, and failed conditions do not
    interval: 1m
    input_series:
      - series: 'toystore_table_requests_total{job="j",result="ok"}'
        values: 0+100x30
      - series: 'toystore_table_requests_total{job="j",result="rejected"}'
        values: 0+50x30
      - series: 'toystore_table_requests_total{job="j",result="failed"}'
        values: 0+0x15 1+1x14
      - series: 'toystore_table_requests_total{job="j",result="throttled"}'
        values: 0+0x15 1+1x14
    alert_rule_test:
      - {eval_time: 15m, alertname: ToystoreTableCallsFail, exp_alerts: []}
      - eval_time: 27m
        alertname: ToystoreTableCallsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: j}
            exp_annotations:
              summary: More than 1 % of the calls for tables fail, or are throttled.
              description: toystore status shows the tables, and the problems of the cluster.
  - name: slow calls for items raise an alert, and slow scans do not
    interval: 1m
    input_series:
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="PutItem",le="0.5"}'
        values: 0+100x20 2090+90x24
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="PutItem",le="2.5"}'
        values: 0+100x45
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="PutItem",le="+Inf"}'
        values: 0+100x45
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="Scan",le="0.5"}'
        values: 0+100x20 2090+90x24
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="Scan",le="2.5"}'
        values: 0+100x45
      - series: 'toystore_table_request_duration_seconds_bucket{job="j",operation="Scan",le="+Inf"}'
        values: 0+100x45
    alert_rule_test:
      - {eval_time: 20m, alertname: ToystoreTableCallsAreSlow, exp_alerts: []}
      - eval_time: 40m
        alertname: ToystoreTableCallsAreSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: j, operation: PutItem}
            exp_annotations:
              summary: More than 1 % of the PutItem calls take half a second or longer.
              description: toystore top shows which tables and members are slow.
  - name: damage that a node finds before its first scrape raises an alert for an hour
    interval: 1m
    input_series:
      - {series: 'toystore_corrupt_records_total{job="j",instance="n1"}', values: 2+0x70}
      - {series: 'process_start_time_seconds{job="j",instance="n1"}', values: 0+0x70}
    alert_rule_test:
      - eval_time: 5m
        alertname: ToystoreDamageFound
        exp_alerts:
          - exp_labels: {severity: warning, job: j, instance: n1}
            exp_annotations:
              summary: n1 has found damaged records.
              description: The other owners repair them. Check the disk and the system log.
      - {eval_time: 65m, alertname: ToystoreDamageFound, exp_alerts: []}
  - name: a single unproven reap raises an alert
    interval: 1m
    input_series:
      - {series: 'toystore_unproven_reaps_total{job="j",instance="n1"}', values: 0 0 1 1}
    alert_rule_test:
      - {eval_time: 1m, alertname: ToystoreUnprovenReap, exp_alerts: []}
      - eval_time: 2m
        alertname: ToystoreUnprovenReap
        exp_alerts:
          - exp_labels: {severity: critical, job: j, instance: n1}
            exp_annotations:
              summary: n1 has reaped keys too early, so deleted values may come back.
              description: Stop the reaping with toystore reap --pause, keep the logs, and report this.
  - name: duplicated siblings raise an alert only if they persist, and distinct ones never do
    interval: 1m
    input_series:
      - {series: 'toystore_sibling_reads_total{job="brief",values="distinct"}', values: 0+9x70}
      - {series: 'toystore_sibling_reads_total{job="brief",values="duplicated"}', values: 0 5+0x69}
      - {series: 'toystore_sibling_reads_total{job="j",values="duplicated"}', values: 0+1x70}
    alert_rule_test:
      - eval_time: 65m
        alertname: ToystoreSiblingsAreDuplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: j}
            exp_annotations:
              summary: For an hour, reads have returned siblings with the same bytes.
              description: Clients may repeat writes, and do not resolve siblings. Write with the context of a read.
  - name: a certificate raises a warning 14 days before its expiry, and that ends when it is replaced
    interval: 1m
    input_series:
      # It expires after 14 days and one hour.
      - {series: 'toystore_certificate_expiry_timestamp_seconds{job="j",instance="n1"}', values: 1213200x200 9000000x10}
    alert_rule_test:
      - {eval_time: 2h, alertname: ToystoreCertificateExpiresSoon, exp_alerts: []}
      - {eval_time: 3h, alertname: ToystoreCertificateExpires, exp_alerts: []}
      - eval_time: 3h
        alertname: ToystoreCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: warning, job: j, instance: n1}
            exp_annotations:
              summary: The certificate of n1 expires in 13d 22h 0m 0s.
              description: Replace the files of --tls-cert and --tls-key. The node needs no restart.
      - {eval_time: 205m, alertname: ToystoreCertificateExpiresSoon, exp_alerts: []}
  - name: the expiry of a certificate is critical, also when the node can no longer be scraped, until it is replaced
    interval: 1m
    input_series:
      - {series: 'toystore_certificate_expiry_timestamp_seconds{job="j",instance="n1"}', values: 7200x120 stale}
      - {series: 'toystore_certificate_expiry_timestamp_seconds{job="j",instance="n2"}', values: 7200x100 9000000x100}
    alert_rule_test:
      - {eval_time: 90m, alertname: ToystoreCertificateExpiresSoon, exp_alerts: []}
      - eval_time: 3h
        alertname: ToystoreCertificateExpires
        exp_alerts:
          - exp_labels: {severity: critical, job: j, instance: n1}
            exp_annotations:
              summary: The certificate of n1 expires within two days, or has expired.
              description: Clients refuse an expired certificate. Replace the files of --tls-cert and --tls-key.
  - name: plaintext raises an alert only beside a secret, and until TLS is required
    interval: 1m
    input_series:
      - {series: 'toystore_secrets{job="j",instance="n1"}', values: 1x30}
      - {series: 'toystore_tls_required{job="j",instance="n1"}', values: 0x20 1x9}
      - {series: 'toystore_secrets{job="plain",instance="n1"}', values: 0x30}
      - {series: 'toystore_tls_required{job="plain",instance="n1"}', values: 0x30}
    alert_rule_test:
      - eval_time: 16m
        alertname: ToystoreIsOpenDespiteSecret
        exp_alerts:
          - exp_labels: {severity: warning, job: j}
            exp_annotations:
              summary: The cluster has a secret, but still serves anybody in plaintext, without a login.
              description: Move the clients to TLS, and run toystore security require.
      - {eval_time: 25m, alertname: ToystoreIsOpenDespiteSecret, exp_alerts: []}
  - name: a file that cannot be reloaded raises an alert if that lasts
    interval: 1m
    input_series:
      - {series: 'toystore_credential_file_unusable{job="j",instance="n1"}', values: 0 1x10}
      - {series: 'toystore_credential_file_unusable{job="j",instance="brief"}', values: 0x5 1 1 0x5}
    alert_rule_test:
      - eval_time: 7m
        alertname: ToystoreCredentialFileIsUnusable
        exp_alerts:
          - exp_labels: {severity: warning, job: j, instance: n1}
            exp_annotations:
              summary: n1 cannot use its changed secret or certificate, and keeps the last good one.
              description: toystore security has the reason. Correct the file before the node restarts.
  - name: stopped points raise an alert after a while, unless a node knows better
    interval: 1m
    input_series:
      - {series: 'toystore_archive_overdue{job="j",instance="n1"}', values: 1x70}
      - {series: 'toystore_archive_overdue{job="fine",instance="cut-off"}', values: 1x70}
      - {series: 'toystore_archive_overdue{job="fine",instance="n2"}', values: 0x70}
    alert_rule_test:
      - {eval_time: 1m, alertname: ToystoreArchiveHasStopped, exp_alerts: []}
      - eval_time: 3m
        alertname: ToystoreArchiveHasStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: j}
            exp_annotations:
              summary: The archive of j gets no whole points.
              description: Recent writes cannot be restored. toystore status says why.
  - name: partial points raise an alert after a while, unless a node knows better
    interval: 1m
    input_series:
      - {series: 'toystore_archive_point_whole{job="j",instance="n1"}', values: 0x70}
      - {series: 'toystore_archive_point_whole{job="fine",instance="cut-off"}', values: 0x70}
      - {series: 'toystore_archive_point_whole{job="fine",instance="n2"}', values: 0x50 1x19}
    alert_rule_test:
      - {eval_time: 59m, alertname: ToystoreArchiveStaysPartial, exp_alerts: []}
      - eval_time: 61m
        alertname: ToystoreArchiveStaysPartial
        exp_alerts:
          - exp_labels: {severity: warning, job: j}
            exp_annotations:
              summary: The points of j have been partial for an hour.
              description: toystore archive PLACE names what cannot be restored.
  - name: lost files of an archive raise an alert for an hour, and not for as long as the window has them
    interval: 1m
    input_series:
      - {series: 'toystore_archive_lost_seconds{job="j",instance="n1"}', values: 0x10 600x90}
    alert_rule_test:
      - {eval_time: 9m, alertname: ToystoreArchiveHasLostFiles, exp_alerts: []}
      - eval_time: 12m
        alertname: ToystoreArchiveHasLostFiles
        exp_alerts:
          - exp_labels: {severity: warning, job: j}
            exp_annotations:
              summary: The archive of j has lost files, so some times cannot be restored.
              description: toystore archive PLACE lists them. Look for a lifecycle rule, or a failing disk.
      - {eval_time: 80m, alertname: ToystoreArchiveHasLostFiles, exp_alerts: []}
  - name: a disk that fills up raises an alert, and one that has much more room than data does not
    interval: 1m
    input_series:
      - {series: 'toystore_storage_free_bytes{job="j",instance="n1"}', values: 200-1x70}
      - {series: 'toystore_storage_disk_bytes{job="j",instance="n1"}', values: 800+1x70}
      - {series: 'toystore_storage_free_bytes{job="j",instance="n2"}', values: 200-1x70}
      - {series: 'toystore_storage_disk_bytes{job="j",instance="n2"}', values: 0+1x70}
      - {series: 'toystore_storage_free_bytes{job="j",instance="n3"}', values: 200x70}
      - {series: 'toystore_storage_disk_bytes{job="j",instance="n3"}', values: 800x70}
    alert_rule_test:
      - eval_time: 30m
        alertname: ToystoreDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, job: j, instance: n1}
            exp_annotations:
              summary: At its present rate, the disk of n1 is full within four hours.
              description: Delete data, enlarge the disk, or add members.
  - name: a trigger that stands still raises an alert, and so does a gap for an hour
    interval: 1m
    input_series:
      - {series: 'toystore_trigger_lag_seconds{job="j",instance="n1",table="t",trigger="m"}', values: 0+60x20}
      - {series: 'toystore_trigger_gaps{job="j",instance="n1",table="t",trigger="m"}', values: 2x10 3x90}
    alert_rule_test:
      - {eval_time: 10m, alertname: ToystoreTriggerFallsBehind, exp_alerts: []}
      - eval_time: 13m
        alertname: ToystoreTriggerFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: j, table: t, trigger: m}
            exp_annotations:
              summary: The trigger m of t is more than ten minutes behind.
              description: Start it, or look at its output. Its records are dropped after 24 hours.
      - {eval_time: 9m, alertname: ToystoreTriggerHasGap, exp_alerts: []}
      - eval_time: 12m
        alertname: ToystoreTriggerHasGap
        exp_alerts:
          - exp_labels: {severity: warning, job: j, table: t, trigger: m}
            exp_annotations:
              summary: The trigger m of t has missed changes.
              description: Its output names them. If its function keeps a copy of the table, scan the table.
      - {eval_time: 80m, alertname: ToystoreTriggerHasGap, exp_alerts: []}
  - name: the lag of a standby raises an alert after a while, unless a node knows better
    interval: 1m
    input_series:
      - {series: 'toystore_standby_lag_seconds{job="j",instance="n1"}', values: 0+60x70}
      - {series: 'toystore_standby_lag_seconds{job="fine",instance="cut-off"}', values: 0+60x70}
      - {series: 'toystore_standby_lag_seconds{job="fine",instance="n2"}', values: 70x70}
    alert_rule_test:
      - {eval_time: 10m, alertname: ToystoreStandbyFallsBehind, exp_alerts: []}
      - eval_time: 12m
        alertname: ToystoreStandbyFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: j}
            exp_annotations:
              summary: The standby j is more than five minutes behind.
              description: Look at the output of its follower, and at the status of the primary.
  - name: a lasting backlog of a stream raises an alert, and a burst does not
    interval: 1m
    input_series:
      - {series: 'toystore_table_outbox_bytes{job="j",instance="n1",table="stuck"}', values: 9000000x10}
      - {series: 'toystore_table_outbox_bytes{job="j",instance="n1",table="busy"}', values: 9000x3 9000000x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: ToystoreStreamHasBacklog
        exp_alerts:
          - exp_labels: {severity: warning, job: j, table: stuck}
            exp_annotations:
              summary: Changes of stuck wait for its stream, so its writes may be throttled.
              description: Look at toystore status --check, and at toystore streams.
