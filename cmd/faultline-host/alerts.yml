# Prometheus alerting rules for raft-node and paxos-node. List this file under rule_files in prometheus.yml.
#
# The rules read the file that each node writes with --metrics, through node_exporter's textfile collector. They assume a
# scrape interval of at most 1m, a --metrics-every of at most 15s, and a --heartbeat of at most 5s.
#
# A dead node's file keeps its last values, so the rules trust only files that are still being rewritten. They tell clusters
# apart by the cluster_id label of faultline_metrics_timestamp_seconds, so no target labels are needed.
groups:
  - name: faultline
    # The rules of a group run in order, and each may use those above it.
    rules:
      # Each node that has a file. The newest series wins if the node's cluster id has just changed.
      - record: faultline:node:known
        expr: topk without (cluster_id) (1, faultline_metrics_timestamp_seconds) * 0 + 1

      # Each node that has had a file with a cluster id within a week.
      - record: faultline:node:remembered
        expr: max_over_time(faultline:node:known{cluster_id!=""}[7d])

      # Each node whose file is less than a minute old. If a node's clock is wrong, a changing timestamp proves the same.
      # changes() covers frequent scrapes, which may see one file twice. idelta() covers a minute with only one scrape.
      - record: faultline:node:fresh
        expr: |
          faultline:node:known and (
            abs(timestamp(faultline_metrics_timestamp_seconds) - faultline_metrics_timestamp_seconds) < 60
            or changes(faultline_metrics_timestamp_seconds[1m]) > 0
            or idelta(faultline_metrics_timestamp_seconds[5m]) != 0
          )

      # Each running node that leads or hears from a leader. The leader label names that leader.
      - record: faultline:node:led
        expr: (faultline_leader == 1) * ignoring (cluster_id, leader) group_left (cluster_id) faultline:node:fresh

      # The members of each cluster, from the best source: nodes with a leader, else running nodes, else stale files.
      - record: faultline:member:expected
        expr: |
          group by (cluster_id, id) (label_replace(group by (cluster_id, member) (
            faultline_member_voter * ignoring (cluster_id, member) group_left (cluster_id)
              group without (leader) (faultline:node:led{cluster_id!=""})
            or on (cluster_id)
            faultline_member_voter * ignoring (cluster_id, member) group_left (cluster_id)
              faultline:node:fresh{cluster_id!=""}
            or on (cluster_id)
            faultline_member_voter * ignoring (cluster_id, member) group_left (cluster_id)
              faultline:node:known{cluster_id!=""}
          ), "id", "$1", "member", "(.*)"))

      # Seconds since a running leader heard from the member. This does not depend on the member's own node_exporter.
      - record: faultline:member:silence_seconds
        expr: |
          min by (cluster_id, id) (label_replace(min by (cluster_id, follower) (
            faultline_follower_silence_seconds * ignoring (cluster_id, follower) group_left (cluster_id)
              faultline:node:fresh
          ), "id", "$1", "follower", "(.*)"))

      # Seconds by which the clock of a running node is ahead of Prometheus' clock, to within the age of its file.
      - record: faultline:node:clock_offset_seconds
        expr: |
          max without (cluster_id) (
            faultline_metrics_timestamp_seconds - timestamp(faultline_metrics_timestamp_seconds) and faultline:node:fresh
          )

      # The newest backup on any host of the cluster, by Prometheus' clock. A backup still counts when its node is down.
      # In order: the time corrected for the node's clock; the uncorrected time; never, if both are in the future.
      - record: faultline:cluster:backup_timestamp_seconds
        expr: |
          max by (cluster_id) (
            (
              (faultline_backup_timestamp_seconds != 0) - faultline:node:clock_offset_seconds < time() + 60
              or faultline_backup_timestamp_seconds < time() + 60
              or faultline_backup_timestamp_seconds - Inf
            ) * ignoring (cluster_id) group_left (cluster_id) faultline:node:known{cluster_id!=""}
          )

      # Nodes that have no cluster id yet are reported one by one. A node that waits for `kv join` has no voters.
      - alert: FaultlineNoLeader
        expr: |
          (group by (cluster_id) (faultline:node:known{cluster_id!=""}) unless on (cluster_id) faultline:node:led)
          or (
            faultline:node:fresh{cluster_id=""} and ignoring (cluster_id) (faultline_voters > 0)
            unless ignoring (leader) faultline:node:led
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ or $labels.cluster_id (print "of node " $labels.id) }} has no leader'
          description: No running node knows a leader, so reads and writes fail.
          runbook: man/guide/operations.md#faultlinenoleader

      # The files vanish when the hosts are off, or have rebooted. A cluster is not missing if one of its nodes reports
      # another cluster id, as after a restore.
      - alert: FaultlineClusterMissing
        expr: |
          group by (cluster_id) (faultline:node:remembered)
          unless on (cluster_id) faultline:node:known
          unless on (cluster_id) (
            faultline:node:remembered and ignoring (cluster_id) faultline:node:known{cluster_id!=""}
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No node of cluster {{ $labels.cluster_id }} reports metrics
          description: The metrics of all nodes have vanished, so the whole cluster may be down.
          runbook: man/guide/operations.md#faultlineclustermissing

      - alert: FaultlineChecksumMismatch
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_checksum_mismatch == 1)
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.id }} of cluster {{ $labels.cluster_id }} differs from a peer
          description: The replicas have different entries or states, so clients can get wrong replies.
          runbook: man/guide/operations.md#faultlinechecksummismatch

      # The counter starts again with the process, which may have repaired its files before the first scrape.
      - alert: FaultlineDamagedFiles
        expr: >-
          faultline:node:fresh and ignoring (cluster_id)
          (faultline_damaged_files_total > 0 unless faultline_damaged_files_total == faultline_damaged_files_total offset 1h)
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.id }} of cluster {{ $labels.cluster_id }} has found damaged files in the last hour
          description: The node repairs them, but its disk may be failing.
          runbook: man/guide/operations.md#faultlinedamagedfiles

      - alert: FaultlineRepairPending
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_repair_pending == 1)
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.id }} of cluster {{ $labels.cluster_id }} has not completed a repair
          description: The node cannot restart from its own files, so the cluster has less redundancy.
          runbook: man/guide/operations.md#faultlinerepairpending

      # One node is enough for a critical alert: all replicas store the same state, so the others usually follow.
      - alert: FaultlineDiskLow
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_disk_low == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.id }} on {{ $labels.instance }} has too little disk space
          description: Writes that grow the state are refused unless a quorum of the nodes has enough space.
          runbook: man/guide/operations.md#faultlinedisklow

      - alert: FaultlineDiskFilling
        expr: |
          faultline:node:fresh and ignoring (cluster_id) (
            faultline_disk_free_bytes < faultline_disk_advised_bytes unless faultline_disk_low == 1
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The disk of node {{ $labels.id }} on {{ $labels.instance }} is filling up
          description: The disk has room for less than three times the state.
          runbook: man/guide/operations.md#faultlinediskfilling

      - alert: FaultlineMemoryLow
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_memory_low == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.id }} on {{ $labels.instance }} has reached its memory budget
          description: Writes that grow the state are refused unless a quorum of the nodes has enough memory.
          runbook: man/guide/operations.md#faultlinememorylow

      # It keeps firing while the node is low, because a full store can be low for less than a minute at a time.
      - alert: FaultlineMemoryFilling
        expr: |
          faultline:node:fresh and ignoring (cluster_id) (faultline_memory_used_bytes >= 0.8 * faultline_memory_budget_bytes)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.id }} on {{ $labels.instance }} uses more than 80 % of its memory budget
          description: The node refuses writes that grow the state when it reaches the budget.
          runbook: man/guide/operations.md#faultlinememoryfilling

      - alert: FaultlineLeasesRefused
        expr: |
          group by (cluster_id) (faultline:node:fresh and ignoring (cluster_id) (faultline_lease_limited_clients > 0))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.cluster_id }} refuses new leases
          description: At least one client has too many leases, and gets no further lease or lock.
          runbook: man/guide/operations.md#faultlineleasesrefused

      # A host without revocations or rules has no such checksum.
      - alert: FaultlineRevocationMissing
        expr: |
          count by (cluster_id) (count_values by (cluster_id) ("checksum",
            faultline:node:fresh{cluster_id!=""} * ignoring (cluster_id) group_left () faultline_revocations_checksum
            or faultline:node:fresh{cluster_id!=""} * 0
          )) > 1
          or count by (cluster_id) (count_values by (cluster_id) ("checksum",
            faultline:node:fresh{cluster_id!=""} * ignoring (cluster_id) group_left () faultline_revocation_lists_checksum
            or faultline:node:fresh{cluster_id!=""} * 0
          )) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The hosts of cluster {{ $labels.cluster_id }} differ in their revocations
          description: A revoked client can still use at least one host.
          runbook: man/guide/operations.md#faultlinerevocationmissing

      - alert: FaultlineRightsDiffer
        expr: |
          count by (cluster_id) (count_values by (cluster_id) ("checksum",
            faultline:node:fresh{cluster_id!=""} * ignoring (cluster_id) group_left () faultline_rights_checksum
            or faultline:node:fresh{cluster_id!=""} * 0
          )) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The hosts of cluster {{ $labels.cluster_id }} differ in their allow lines
          description: A client's rights depend on the host that it reaches.
          runbook: man/guide/operations.md#faultlinerightsdiffer

      - alert: FaultlineHostRefusesClients
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_refusing_clients == 1)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Host {{ $labels.id }} on {{ $labels.instance }} serves no remote clients
          description: The host lacks its allow lines, a valid certificate or its address.
          runbook: man/guide/operations.md#faultlinehostrefusesclients

      # A rolling restart of three nodes causes at most three elections.
      - alert: FaultlineFrequentElections
        expr: |
          max by (cluster_id) (
            increase(faultline_leader_elections_total[10m]) * ignoring (cluster_id) group_left (cluster_id)
              faultline:node:fresh
          ) >= 5
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster_id }} elects leaders too often
          description: At least 5 leaders were elected in 10 minutes. Requests wait during each election.
          runbook: man/guide/operations.md#faultlinefrequentelections

      # The leader's report decides. Without one, a member is up if it is the leader, if it hears from the leader, or
      # if it runs while the cluster has no leader.
      - alert: FaultlineMemberDown
        expr: |
          faultline:member:silence_seconds > 10
          or (
            faultline:member:expected
            unless on (cluster_id, id) faultline:member:silence_seconds
            unless on (cluster_id, id) label_replace(
              group by (cluster_id, leader) (faultline:node:led), "id", "$1", "leader", "(.*)"
            )
            unless on (cluster_id, id) faultline:node:led
            unless on (cluster_id, id) (faultline:node:fresh unless on (cluster_id) faultline:node:led)
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.id }} of cluster {{ $labels.cluster_id }} is down
          description: The member has stopped or cannot reach the leader, so the cluster tolerates one failure fewer.
          runbook: man/guide/operations.md#faultlinememberdown

      # The second condition finds a stuck follower in a cluster that writes little. A member that is down is left out.
      - alert: FaultlineFollowerLag
        expr: |
          max by (cluster_id, id) (label_replace(max by (cluster_id, follower) (
            (
              faultline_follower_lag_entries > 10000
              or faultline_follower_lag_entries > 0 and changes(faultline_follower_index[3m]) == 0
            ) * ignoring (cluster_id, follower) group_left (cluster_id) faultline:node:fresh
          ), "id", "$1", "follower", "(.*)"))
          unless faultline:member:silence_seconds > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.id }} of cluster {{ $labels.cluster_id }} lags behind the leader
          description: The member replies, but lacks more than 10,000 committed entries or makes no progress.
          runbook: man/guide/operations.md#faultlinefollowerlag

      # A flush enters the histogram only when it ends, so a hung flush needs the first condition.
      - alert: FaultlineSlowDisk
        expr: |
          faultline:node:fresh and ignoring (cluster_id) (
            faultline_flush_in_progress_seconds > 5
            or increase(faultline_flush_duration_seconds_count[5m])
              - ignoring (le) increase(faultline_flush_duration_seconds_bucket{le="0.25"}[5m]) >= 5
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The disk of node {{ $labels.id }} on {{ $labels.instance }} is slow
          description: A log flush has hung for 5 seconds, or at least 5 flushes in 5 minutes took more than 250 ms.
          runbook: man/guide/operations.md#faultlineslowdisk

      # In order: an old file; a member without a file; a cluster whose files all vanished within a day; no file at all.
      - alert: FaultlineStaleMetrics
        expr: |
          (faultline:node:known unless faultline:node:fresh)
          or (faultline:member:expected unless on (cluster_id, id) faultline:node:known)
          or (
            max_over_time(faultline:node:known{cluster_id!=""}[1d])
            unless ignoring (cluster_id) faultline:node:known
            unless on (cluster_id) faultline:node:known
          )
          or absent(faultline:node:known)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: >-
            The metrics of {{ if $labels.id }}node {{ $labels.id }} in cluster {{ $labels.cluster_id }}
            {{- else }}all nodes{{ end }} are stale or missing
          description: The node has stopped writing its metrics, or node_exporter does not deliver them.
          runbook: man/guide/operations.md#faultlinestalemetrics

      # A host without the first metric gets the longest notice.
      - alert: FaultlineCertificateExpiring
        expr: |
          faultline:node:fresh
          and ignoring (cluster_id) (
            (faultline_certificate_renewal_timestamp_seconds or faultline_certificate_expiry_timestamp_seconds - 30 * 86400)
            < time()
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The certificate of node {{ $labels.id }} on {{ $labels.instance }} must be renewed
          description: The certificate or an authority expires soon, or has expired. Peers and clients reject an expired one.
          runbook: man/guide/operations.md#faultlinecertificateexpiring

      - alert: FaultlineSharedAuthority
        expr: faultline:node:fresh and ignoring (cluster_id) (faultline_shared_authority == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A client can act as a host at node {{ $labels.id }} on {{ $labels.instance }}
          description: One authority can issue certificates for both roles. Trust a separate intermediate authority for each.
          runbook: man/guide/operations.md#faultlinesharedauthority

      # The daily timer leaves up to 25 hours between backups. max_over_time() bridges a dead node_exporter.
      - alert: FaultlineBackupTooOld
        expr: |
          time() - max_over_time(faultline:cluster:backup_timestamp_seconds[1d]) > 26 * 3600
          and on (cluster_id) faultline:node:known
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster_id }} has no recent backup
          description: No host of the cluster has a backup from the last 26 hours.
          runbook: man/guide/operations.md#faultlinebackuptooold
