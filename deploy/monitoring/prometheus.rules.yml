# Alerts for Corral. They expect a scrape job named "corral" with every server as a target, and a label `ensemble` that
# tells ensembles apart. docs/guide/operate/monitoring.md has the scrape job, and the runbook's section for each alert.
groups:
  - name: corral
    rules:
      - alert: CorralServerDown
        expr: up{job="corral"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          description: An ensemble of three serves as long as only one is down. Its log says why it stopped.

      # Service discovery may drop the targets of a stopped ensemble, so those of the last day count too.
      - alert: CorralAllServersDown
        expr: |
          count by (ensemble) (last_over_time(up{job="corral"}[1d]))
          unless count by (ensemble) (up{job="corral"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No server of the ensemble answers
          description: They are all down, or Prometheus cannot reach them. `corral cluster status` shows which.

      # Every other rule needs a series of this job.
      - alert: CorralNotMonitored
        expr: absent(up{job="corral"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Prometheus has no job named corral, so no other alert can fire
          description: Rename the scrape job, or check its service discovery.

      - alert: CorralNoLeader
        expr: count by (ensemble) (quorum_size{job="corral"}) unless count by (ensemble) (leader_uptime{job="corral"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The ensemble has no leader and serves no clients
          description: A majority of the voters must run and reach each other. `corral cluster status` shows who is missing.

      - alert: CorralFollowerMissing
        expr: quorum_size{job="corral"} - 1 > synced_followers{job="corral"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The leader {{ $labels.instance }} is missing a follower'
          description: One more failure may stop the ensemble. `corral cluster status` shows who is missing.

      # CorralFollowerMissing counts only voters. An observer that is cut off runs and is scraped, but serves nobody.
      - alert: CorralMemberNotServing
        expr: serving{job="corral"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs, but does not serve clients'
          description: It cannot reach a leader or catch up, or serves only reads. `corral doctor` shows why.

      - alert: CorralElections
        expr: increase(looking_count{job="corral"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} entered leader election {{ $value | humanize }} times in half an hour'
          description: Look for a slow disk, a slow network or a server that keeps restarting.

      - alert: CorralReplicasDiffer
        expr: increase(digest_mismatches_count{job="corral"}[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a digest mismatch with its leader'
          description: Keep its data directory for an investigation. The log names the transaction.

      - alert: CorralStalled
        expr: stalled{job="corral"} == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a stalled disk'
          description: A write has made no progress for longer than syncLimit. A member refuses clients meanwhile.

      - alert: CorralSnapshotStalled
        expr: snapshot_stall_ms{job="corral"} > 60000
        labels: { severity: warning }
        annotations:
          summary: 'A snapshot on {{ $labels.instance }} makes no progress'
          description: The log keeps growing, and the server will stop serving. Check the volume of dataDir.

      - alert: CorralSlowDisk
        expr: rate(fsynctime_sum{job="corral"}[5m]) / rate(fsynctime_count{job="corral"}[5m]) > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'An fsync on {{ $labels.instance }} takes {{ $value | humanize }} ms'
          description: Every write waits for it. Give the transaction log a dedicated disk (dataLogDir).

      # Free space rises and falls with each snapshot and purge, so the share of time counts.
      - alert: CorralDiskSpaceLow
        expr: avg_over_time(disk_space_low{job="corral"}[5m]) > 0.3
        labels: { severity: warning }
        annotations:
          summary: 'Disk space is low on {{ $labels.instance }}'
          description: A full disk halts the server. Enlarge the volume, delete other files, or check the autopurge settings.

      - alert: CorralDiskFillsUp
        expr: |
          corral_disk_free_bytes{job="corral"} / corral_disk_size_bytes{job="corral"} < 0.1
          or corral_disk_free_bytes{job="corral"} / corral_disk_size_bytes{job="corral"} < 0.4
          and predict_linear(corral_disk_free_bytes{job="corral"}[6h], 24 * 3600) < 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.directory }} on {{ $labels.instance }} is nearly full, or will be within a day'
          description: A server that cannot write its log stops.

      # The tails that failed leaders leave are far smaller than either bound.
      - alert: CorralSetAsideData
        expr: |
          set_aside_bytes{job="corral"} > (disk_free_bytes{job="corral"} >= 0) / 10
          or set_aside_bytes{job="corral"} > 2 ^ 30
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has set {{ $value | humanize1024 }}B of data aside'
          description: >-
            The server never deletes it, because it may be the only copy of some writes. List it with
            `corral doctor --data-dir`, check it, and then move it or run `corral purge --set-aside`.

      - alert: CorralTreeNearLimit
        expr: tree_size_bytes{job="corral"} / (tree_limit_bytes{job="corral"} > 0) >= 0.8
        labels: { severity: warning }
        annotations:
          summary: 'The tree on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit'
          description: >-
            {{ range printf `tree_growth_per_namespace{job="corral",instance="%s"}` $labels.instance | query }}It grew
            most below /{{ .Labels.key }}. {{ end }}Delete nodes (corral top growth, corral du /), or add memory and
            raise treeBytesMax.

      - alert: CorralTreeFull
        expr: increase(tree_growth_refused{job="corral"}[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses writes that grow the tree'
          description: The tree has reached treeBytesMax. The log and CorralTreeNearLimit name the subtree that grew.

      - alert: CorralLargeReplies
        expr: increase(large_replies{job="corral"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sends replies near or above 1 MB'
          description: >-
            By default, a Java client drops its connection at a reply above 1 MB. `corral find / --children 10000` finds
            long lists of children, and `corral find / --larger 800k` large values.

      - alert: CorralFileDescriptors
        expr: process_open_fds{job="corral"} / process_max_fds{job="corral"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files and sockets it may open'
          description: Every client takes one. Raise LimitNOFILE, or look for clients that do not close their connections.

      - alert: CorralThreadBusy
        expr: rate(event_loop_active_seconds_total{job="corral"}[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The main thread of {{ $labels.instance }} is {{ $value | humanizePercentage }} busy'
          description: Spread the clients. For reads, raise `threads` or add an observer.

      - alert: CorralPauses
        expr: rate(jvm_pause_time_ms_sum{job="corral"}[5m]) / 1000 > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.instance }} is lagging'
          description: Too little CPU time, swapping, or expensive requests. Sessions may expire.

      - alert: CorralRequestsWait
        expr: outstanding_requests{job="corral"} > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} requests are waiting on {{ $labels.instance }}'
          description: Clients send more than the server or its disk can do.

      # The first line is for a Prometheus that scrapes native histograms, the second for one that does not.
      - alert: CorralHighLatency
        expr: |
          histogram_quantile(0.99, rate(corral_request_duration_seconds{job="corral"}[5m])) > 0.25
          or histogram_quantile(0.99, rate(corral_request_duration_seconds_bucket{job="corral"}[5m])) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '1 % of {{ $labels.op }} requests on {{ $labels.instance }} take over {{ $value | humanizeDuration }}'
          description: Lower slow.thresholdMs while the server runs, and its log names the phase that takes the time.

      - alert: CorralSlowRequests
        expr: increase(slow_requests_count{job="corral"}[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Requests on {{ $labels.instance }} keep taking longer than slow.thresholdMs'
          description: Look for "slow request" in its log. Each line names the phase that took the time.

      - alert: CorralSpansDropped
        expr: increase(spans_dropped_count{job="corral"}[10m]) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: 'Spans of {{ $labels.instance }} do not reach the collector'
          description: Clients are not affected. The log says what the collector did.

      - alert: CorralClientsRefused
        expr: |
          increase(connection_rejected{job="corral"}[10m]) > 0
          or increase(greedy_connections_cut{job="corral"}[10m]) > 0
          or increase(watches_refused{job="corral"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses clients that are beyond a limit'
          description: The log names the limit and the client.

      # A server forgets the time when it restarts, so Prometheus looks back. Without backups, the metric is absent.
      - alert: CorralBackupStale
        expr: |
          time() - max by (ensemble) (max_over_time(backup_last_success_timestamp_seconds{job="corral"}[14d])) > 26 * 3600
          and count by (ensemble) (up{job="corral"})
        labels: { severity: warning }
        annotations:
          summary: 'The last backup succeeded {{ $value | humanizeDuration }} ago'
          description: Later writes are not protected. Run `corral backup run` by hand, and check its schedule.

      - alert: CorralBackupMissing
        expr: |
          count by (ensemble) (up{job="corral"})
          unless count by (ensemble) (last_over_time(backup_last_success_timestamp_seconds{job="corral"}[14d]))
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: No backup of the ensemble is known
          description: Schedule `corral backup run`. If you back up in another way, remove this rule.

      - alert: CorralCertificateExpires
        expr: certificate_days_left{job="corral"} < 30
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires in {{ $value }} days'
          description: The log names the file, and says whether to renew it or to replace the CA. Neither needs a restart.

      # The metric exists only while such a client is connected, and a job may be connected for minutes a day.
      - alert: CorralClientCertificateExpires
        expr: last_over_time(client_certificate_days_left{job="corral"}[1d]) < 30
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of a client of {{ $labels.instance }} expires in {{ $value }} days'
          description: The log names the client, which cannot reconnect without a valid certificate.

      - alert: CorralAuditEventsLost
        expr: increase(audit_events_lost{job="corral"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot write its audit log'
          description: The log has the reason.
