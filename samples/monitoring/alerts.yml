# Prometheus alert rules for Firetower. Each target needs the label `node`, as in prometheus.yml.
# An alert about one node has that node's name in the label `subject`.
groups:
  - name: firetower
    rules:
      # Every node reports the findings of the whole network. This merges the copies.
      - record: firetower:finding
        expr: max by (job, code, severity, subject) (firetower_health_finding)

      - alert: InvalidBlockSealed
        expr: count by (job) (firetower_stopped == 1 unless firetower_forked == 1)
        labels: {severity: critical}
        annotations:
          summary: "A quorum has sealed an invalid block. See `firetower faults`."

      - alert: ChainForked
        expr: count by (job) (firetower_forked == 1)
        labels: {severity: critical}
        annotations:
          summary: "Two blocks are sealed at one height. See `firetower faults`."

      # A rule on the height would also fire on an idle chain that mines on request.
      - alert: ChainStalled
        expr: |
          count by (job) (firetower:finding{code="chain.stalled"})
          unless on (job) firetower:finding{code="chain.fault"}
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "The chain cannot produce blocks. See `firetower status`."

      - alert: ValidatorConvicted
        expr: firetower:finding{code="validator.convicted"}
        labels: {severity: warning}
        annotations:
          summary: "A fault is proven against {{ $labels.subject }}, which is still in the council."

      - alert: ValidatorSilent
        expr: firetower:finding{code="validator.silent"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} is running, but casts no votes."

      - alert: ValidatorFailingTurns
        expr: firetower:finding{code="validator.failingTurns"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} makes no proposals that the other validators accept."

      - alert: ValidatorCensoring
        expr: firetower:finding{code="validator.censoring"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} leaves an account's transactions out of its blocks."

      # Validators reject proposals that are more than 2 seconds in the future. A sample's timestamp is the start of
      # the scrape, so the scrape's duration is subtracted. Otherwise, a slow node would seem to be ahead.
      - alert: ClockSkewed
        expr: |
          label_replace(
            firetower_clock_seconds - timestamp(firetower_clock_seconds) - scrape_duration_seconds > 2
            or firetower_clock_seconds - timestamp(firetower_clock_seconds) < -2,
            "subject", "$1", "node", "(.*)")
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.subject }} differs from that of Prometheus by more than 2 seconds."

      - alert: ValidatorDown
        expr: firetower:finding{code="validator.down"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The validator {{ $labels.subject }} is stopped, paused or not responding."

      - alert: RangerDown
        expr: firetower:finding{code="ranger.down"}
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The ranger {{ $labels.subject }} is stopped, paused or not responding."

      # All other problems, including those of features. The alert has the finding's severity.
      - alert: HealthProblem
        expr: firetower:finding{severity!="notice", code!~"chain.fault|chain.stalled|validator.down|ranger.down"}
        for: 30s
        annotations:
          summary: "{{ $labels.subject }} has the finding {{ $labels.code }}. See `firetower status`."

      # Without the next two rules, a network that returns no metrics would look healthy.
      - alert: ScrapeFailing
        expr: |
          label_replace(up{job=~"firetower.*"} == 0, "subject", "$1", "node", "(.*)")
          unless on (job, subject) firetower:finding{code=~"validator.down|ranger.down"}
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Prometheus gets no metrics from {{ $labels.subject }}."

      - alert: NoTargets
        expr: absent(up{job=~"firetower.*"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no node to scrape. Check targets.json."
