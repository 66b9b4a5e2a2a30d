# Alert rules for Prometheus. Those with `severity: page` are a second pair of eyes, should Holdfast's own pages not arrive.
# They expect the controllers in the job `holdfast-controller`. The guide's page operate/monitoring.md says how to set that up.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoQuorum
        expr: max(holdfast_controller_quorum) == 0 or absent(holdfast_controller_quorum)
        for: 30s
        labels: {severity: page}
        annotations: {summary: "No controller can decide anything, so nothing fails over: holdfast status"}

      - alert: HoldfastApplicationDown
        expr: min by (application) (holdfast_application_served and on (instance) holdfast_controller_quorum == 1) == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "Customers cannot use {{ $labels.application }}: holdfast status {{ $labels.application }}"}

      - alert: HoldfastWaitsForPerson
        expr: max by (application) (holdfast_application_questions) > 0
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.application }} waits for an operator: holdfast status {{ $labels.application }}"}

      # With a single controller no lease ever has a grant to spare.
      - alert: HoldfastWritesAtRisk
        expr: >
          count by (application) (holdfast_agent_lease_margin == 0 and on (instance, application) holdfast_agent_active == 1
            unless on (instance, application) holdfast_agent_fails_open == 1)
          and on () count(up{job="holdfast-controller"}) > 1
        for: 2m
        labels: {severity: page}
        annotations: {summary: "The loss of one more controller leaves {{ $labels.application }} without failover: holdfast controllers"}

      # Not increase(), which extrapolates, and takes the count of a controller that has restarted and is catching up for new closings.
      - alert: HoldfastFenceClosesRepeatedly
        expr: >
          max by (application) (holdfast_application_fence_closings_total)
          - max by (application) (holdfast_application_fence_closings_total offset 15m) >= 2
        labels: {severity: page}
        annotations: {summary: "A fence of {{ $labels.application }} keeps closing unplanned: holdfast status {{ $labels.application }}"}

      - alert: HoldfastMessagesFail
        expr: sum by (channel) (increase(holdfast_messages_failed_total[5m])) > 0
        for: 5m
        labels: {severity: page}
        annotations: {summary: "Messages do not get through on {{ $labels.channel }}: holdfast notify test {{ $labels.channel }}"}

      # A controller that is cut off sees no member work.
      - alert: HoldfastStoreMemberUnhealthy
        expr: max by (member) (holdfast_store_member_healthy) == 0
        for: 2m
        labels: {severity: page}
        annotations: {summary: "The etcd member {{ $labels.member }} does not work: holdfast controllers"}

      - alert: HoldfastControllerMissing
        expr: up{job="holdfast-controller"} == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The controller at {{ $labels.instance }} does not answer: holdfast controllers"}

      - alert: HoldfastNotReady
        expr: max by (application) (holdfast_application_ready) == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.application }} could not fail over now: holdfast ready {{ $labels.application }}"}

      - alert: HoldfastLossTooHigh
        expr: max by (application) (holdfast_application_loss_seconds) > max by (application) (holdfast_application_loss_limit_seconds)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A failover of {{ $labels.application }} would lose more than its plan allows: holdfast objectives"}

      - alert: HoldfastDrillOverdue
        expr: max by (application) (holdfast_application_drills_overdue) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "A drill of {{ $labels.application }} is overdue: holdfast drill list"}

      - alert: HoldfastCertificateEnds
        expr: holdfast_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The {{ $labels.certificate }} certificate at {{ $labels.instance }} ends within 14 days: holdfast pki list"}

      - alert: HoldfastSupplyRunsOut
        expr: holdfast_supply_left_ratio < holdfast_supply_enough_ratio
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "At {{ $labels.instance }}, {{ $labels.supply }} runs out: holdfast ready"}
