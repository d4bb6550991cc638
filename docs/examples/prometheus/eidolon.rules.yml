# Alerts on the metrics of `eidolon status -o prometheus`, collected once a minute.
#
# While a command such as `upgrade` runs, the alerts that its restarts would cause are held back.
groups:
  - name: eidolon
    rules:
      - alert: EidolonDown
        expr: eidolon_state{state=~"no-quorum|stopped"} == 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.cluster }} does not run: {{ $labels.state }}"}

      - alert: EidolonDegraded
        expr: >
          eidolon_state{state="degraded"} == 1
          unless on (cluster, cluster_id) eidolon_operation_running == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.cluster }} is degraded; `eidolon status` says why"}

      - alert: EidolonCondition
        expr: >
          eidolon_condition{kind!~"task-.*|alarm-failed"} == 1
          unless (
            eidolon_condition{kind=~"kernel-trial|sizes-pending|keys-exposed|cold-reboot|link-.*|leader-far|disk-slow"}
            and on (cluster, cluster_id) eidolon_operation_running == 1
          )
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.cluster }}, node {{ $labels.node }}: {{ $labels.kind }}"}

      - alert: EidolonOperationStuck
        expr: eidolon_operation_running == 1
        for: 2h
        labels: {severity: warning}
        annotations: {summary: "A change of {{ $labels.cluster }} has run for two hours"}

      - alert: EidolonServiceFailed
        expr: eidolon_world_failed_services > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "Failed services in {{ $labels.cluster }}: {{ $value }}"}

      - alert: EidolonAlarmFailed
        expr: eidolon_world_failed_alarms > 0
        labels: {severity: warning}
        annotations: {summary: "Failed alarms of objects in {{ $labels.cluster }}: {{ $value }}"}

      - alert: EidolonTaskFailing
        expr: eidolon_task_failing == 1 or increase(eidolon_task_failures_total[10m]) > 0
        labels: {severity: critical}
        annotations: {summary: "The task {{ $labels.task }} of {{ $labels.cluster }} fails"}

      - alert: EidolonTaskOverdue
        expr: eidolon_task_overdue == 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The task {{ $labels.task }} of {{ $labels.cluster }} is overdue"}

      - alert: EidolonControlAlarm
        expr: eidolon_control_alarms > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Unacknowledged alarms in {{ $labels.cluster }}: {{ $value }}"}

      - alert: EidolonBackupOld
        expr: >
          eidolon_status_timestamp_seconds
          unless on (cluster, cluster_id) eidolon_last_backup_age_seconds < 25 * 3600
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.cluster }} has no backup of the last day"}

      - alert: EidolonHistoryShort
        expr: eidolon_oldest_restore_point_age_seconds < 24 * 3600
        for: 25h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.cluster }} cannot be rewound by a day"}

      - alert: EidolonHostSpaceLow
        expr: eidolon_host_free_bytes < 10e9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}: the host of node {{ $labels.node }} has under 10 GB free"

      - alert: EidolonMetricsStale
        expr: time() - eidolon_status_timestamp_seconds > 300
        labels: {severity: critical}
        annotations: {summary: "The metrics of {{ $labels.cluster }} are no longer collected"}

      - alert: EidolonMetricsAbsent
        expr: absent(eidolon_status_timestamp_seconds)
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "No cluster has metrics"}
