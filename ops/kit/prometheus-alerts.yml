# Rules for Prometheus: what needs a person. steel_attention has the cluster's own judgement, with a kind for each row of the table in
# docs/guides/monitoring.md; the rest sees what a cluster that is gone cannot say.
groups:
  - name: steelworks
    rules:
      - alert: SteelworksUrgent
        expr: max by (kind) (steel_attention{severity="urgent"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }}: work stands still or is about to be lost"
          description: "steel status names the job, worker or node, and what to do."
      - alert: SteelworksSoon
        expr: max by (kind) (steel_attention{severity="soon"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }}: somebody should look"
          description: "steel status names the job, worker or node, and what to do."
      - alert: SteelworksControlNodeDown
        expr: up{job="steelworks"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Its API, dashboard and metrics are away. With one control node no job goes on."
      - alert: SteelworksLosesTime
        expr: steel_train_goodput_ratio < 0.8 and on (job) rate(steel_train_step_seconds_count[30m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} puts {{ $value | humanizePercentage }} of its time into steps that count"
          description: "Faults, joiners or waits take more than a fifth of the run's time; its page has the timeline."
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
          description: "Look for slow disks, and at checkpoint.every_steps."
