# Prometheus alert rules for servers scraped as job "knot". See docs/monitoring.md.
groups:
  - name: knot
    rules:
      - alert: KnotDown
        expr: up{job="knot"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: Check the service, and that the metrics token has not expired.
      - alert: KnotNotReady
        expr: knot_ready == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: GET /readyz gives the reason.
      - alert: KnotDiskNotWritable
        expr: knot_store_writable == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot write to its database"
          description: The disk is full, failing or unresponsive. The server recovers automatically.
      - alert: KnotDiskFull
        expr: knot_disk_full == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a full disk, and takes no new spaces"
          description: Cluster Info names the disk. Delete files or unused volumes, or move spaces away.
      - alert: KnotDamagedRows
        expr: knot_store_damaged_rows > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} found damaged database rows"
          description: Run knot admin check.
      - alert: KnotClusterProblem
        expr: max by (code) (knot_cluster_problems) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster has a problem: {{ $labels.code }}"
          description: Cluster Info and knot cluster members name the server and the remedy.
      - alert: KnotMemberDown
        expr: max by (node, zone, address) (knot_member_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No server reaches {{ $labels.address }}"
          description: Start it, or remove it with knot cluster forget.
      - alert: KnotMemberOutOfSync
        expr: knot_member_in_sync == 0 and knot_member_up == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.address }} have different records"
          description: Cluster Info names blocked ports and failing disks.
      - alert: KnotClockSkew
        expr: abs(knot_member_clock_offset_seconds) > 30
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ $labels.address }} differ"
          description: Check time synchronization on both servers.
      - alert: KnotServerErrors
        expr: sum by (instance) (rate(knot_http_requests_total{status="500"}[10m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} responds with internal errors"
          description: The server's log has the cause.
      - alert: KnotPasswordGuessing
        # Rate limits apply per server, so the rule adds up the whole cluster.
        expr: sum by (job) (increase(knot_auth_failures_total[15m])) > 30
        labels:
          severity: warning
        annotations:
          summary: "The cluster rejected {{ $value | humanize }} passwords or codes within 15 minutes"
          description: Run knot audit --all-servers --event "Login Failed" to see the accounts and addresses.
      - alert: KnotAuditEntriesDropped
        expr: increase(knot_audit_entries_dropped_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The audit log of {{ $labels.instance }} is incomplete"
          description: The disk did not accept the entries. The server's log has the cause.
      - alert: KnotBackupOverdue
        expr: time() - knot_backup_last_success_timestamp_seconds > 26 * 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no recent backup"
          description: The threshold assumes server.backup.interval_hours = 24. The log has the cause.
      - alert: KnotCertificateExpiring
        expr: knot_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 14 days"
          description: Replace the certificate files, or check the log for ACME errors.
      - alert: KnotSnapshotOverdue
        expr: knot_snapshot_age_seconds > 3 * 3600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "A space on {{ $labels.instance }} has no recent snapshot"
          description: The threshold assumes server.snapshots.interval_minutes = 60. The log has the space and the cause.
      - alert: KnotSnapshotRepositoryDamaged
        expr: knot_snapshot_damaged_repositories > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a damaged snapshot repository"
          description: Check the disk. New snapshots go to a new repository.
      - alert: KnotSnapshotPasswordsNotBackedUp
        expr: knot_snapshot_passwords_without_backup > 0
        for: 26h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has snapshots whose password is in no backup"
          description: Run knot admin backup, or set server.backup.dir.
      - alert: KnotPrebuildOverdue
        expr: knot_prebuild_age_seconds > 2 * knot_prebuild_interval_seconds unless on (instance) knot_cordoned == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Prebuild {{ $labels.entry }} of template {{ $labels.template }} on {{ $labels.instance }} is outdated"
          description: New spaces have more to catch up on. See knot templates prebuild NAME --status.
      - alert: KnotPrebuildFailing
        expr: knot_prebuild_failing == 1 unless on (instance) knot_cordoned == 1
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "Prebuild {{ $labels.entry }} of template {{ $labels.template }} fails on {{ $labels.instance }}"
          description: The template's page has the error and the log.
