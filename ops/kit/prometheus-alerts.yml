# Alerting rules for Prometheus. steel_attention counts the cluster's own alerts, whose kinds are listed in
# docs/reference/alerts.md. The other rules detect an unreachable control node and long-term trends.
groups:
  - name: steelworks
    rules:
      - alert: SteelworksUrgent
        expr: max by (kind) (steel_attention{severity="urgent"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }}: work has stopped or is about to be lost"
          description: "Run steel status to see the job, worker or node, and the remedy."
      - alert: SteelworksSoon
        expr: max by (kind) (steel_attention{severity="soon"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }}: needs attention"
          description: "Run steel status to see the job, worker or node, and the remedy."
      - alert: SteelworksControlNodeDown
        expr: up{job="steelworks"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Its API, dashboard and metrics are unavailable. If it is the only control node, all jobs stop."
      - alert: SteelworksLosesTime
        expr: steel_train_goodput_ratio < 0.8 and on (job) rate(steel_train_step_seconds_count[30m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has an effective training time of {{ $value | humanizePercentage }}"
          description: "Faults, joins or waits take over a fifth of the run's time. Its dashboard page has the timeline."
      - alert: SteelworksWaitsForData
        expr: rate(steel_train_data_wait_seconds_total[10m]) > 0.05
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} waits for data {{ $value | humanizePercentage }} of the time"
          description: "Check the disk and the network of the node that feeds the run."
      - alert: SteelworksCheckpointOld
        expr: max by (job) (steel_checkpoint_age_seconds) > 6 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} would lose {{ $value | humanizeDuration }} if all its workers were lost"
          description: "Check the speed of the disks, and the value of checkpoint.every_steps."
