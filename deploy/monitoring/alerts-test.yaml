# Each rule is quiet first, and fires later: promtool test rules deploy/monitoring/alerts-test.yaml
rule_files: [alerts.yaml]
tests:
  - name: One controller without a quorum is no alarm, all are
    interval: 1m
    input_series:
      - {series: 'holdfast_controller_quorum{instance="c1"}', values: 0x20}
      - {series: 'holdfast_controller_quorum{instance="c2"}', values: 1x5 0x15}
    alert_rule_test:
      - {alertname: HoldfastNoQuorum, eval_time: 5m}
      - alertname: HoldfastNoQuorum
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "No controller can decide anything, so nothing fails over: holdfast status"}

  - name: Nor does anything decide when all controllers are gone
    interval: 1m
    input_series:
      - {series: 'holdfast_controller_quorum{instance="c1"}', values: 1x5 stale}
    alert_rule_test:
      - {alertname: HoldfastNoQuorum, eval_time: 5m}
      - alertname: HoldfastNoQuorum
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "No controller can decide anything, so nothing fails over: holdfast status"}

  - name: Only a controller with a quorum says that customers are not served
    interval: 1m
    input_series:
      - {series: 'holdfast_controller_quorum{instance="c1"}', values: 0x20}
      - {series: 'holdfast_controller_quorum{instance="c2"}', values: 1x20}
      - {series: 'holdfast_application_served{instance="c1", application="shop"}', values: 0x20}
      - {series: 'holdfast_application_served{instance="c2", application="shop"}', values: 1x5 0x15}
    alert_rule_test:
      - {alertname: HoldfastApplicationDown, eval_time: 5m}
      - alertname: HoldfastApplicationDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: page, application: shop}
            exp_annotations: {summary: "Customers cannot use shop: holdfast status shop"}

  - name: A question that stays open
    interval: 1m
    input_series:
      - {series: 'holdfast_application_questions{instance="c1", application="shop"}', values: 1x2 0 1x10}
    alert_rule_test:
      - {alertname: HoldfastWaitsForPerson, eval_time: 5m}
      - alertname: HoldfastWaitsForPerson
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: page, application: shop}
            exp_annotations: {summary: "shop waits for an operator: holdfast status shop"}

  - name: A lease without a grant to spare counts where it is used, and where there are several controllers
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast-controller", instance="c1"}', values: 1x20}
      - {series: 'up{job="holdfast-controller", instance="c2"}', values: _x5 0x15}
      - {series: 'holdfast_agent_lease_margin{instance="e1", application="shop"}', values: 0x20}
      - {series: 'holdfast_agent_active{instance="e1", application="shop"}', values: 1x20}
      - {series: 'holdfast_agent_lease_margin{instance="e1", application="blog"}', values: 0x20}
      - {series: 'holdfast_agent_active{instance="e1", application="blog"}', values: 0x20}
    alert_rule_test:
      - {alertname: HoldfastWritesAtRisk, eval_time: 4m}
      - alertname: HoldfastWritesAtRisk
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: page, application: shop}
            exp_annotations: {summary: "The loss of one more controller leaves shop without failover: holdfast controllers"}

  - name: One closing that all controllers count is no alarm, nor is a restart; two within 15 minutes are
    interval: 1m
    input_series:
      - {series: 'holdfast_application_fence_closings_total{instance="c1", application="shop"}', values: 3x19 4x19 5x4 6x25}
      - {series: 'holdfast_application_fence_closings_total{instance="c2", application="shop"}', values: 3x19 4x4 0 4x13 5x4 6x25}
    alert_rule_test:
      - {alertname: HoldfastFenceClosesRepeatedly, eval_time: 22m}
      - {alertname: HoldfastFenceClosesRepeatedly, eval_time: 28m}
      - {alertname: HoldfastFenceClosesRepeatedly, eval_time: 42m}
      - alertname: HoldfastFenceClosesRepeatedly
        eval_time: 46m
        exp_alerts:
          - exp_labels: {severity: page, application: shop}
            exp_annotations: {summary: "A fence of shop keeps closing unplanned: holdfast status shop"}
      - {alertname: HoldfastFenceClosesRepeatedly, eval_time: 62m}

  - name: One failed try is no alarm, tries that go on failing are
    interval: 1m
    input_series:
      - {series: 'holdfast_messages_failed_total{instance="c1", channel="on-call"}', values: 0 0 1x10 2+1x15}
    alert_rule_test:
      - {alertname: HoldfastMessagesFail, eval_time: 7m}
      - alertname: HoldfastMessagesFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: page, channel: on-call}
            exp_annotations: {summary: "Messages do not get through on on-call: holdfast notify test on-call"}

  - name: A member of etcd that one controller misses is no alarm, one that all miss is
    interval: 1m
    input_series:
      - {series: 'holdfast_store_member_healthy{instance="c1", member="c3", region="eu-west-1"}', values: 0x20}
      - {series: 'holdfast_store_member_healthy{instance="c2", member="c3", region="eu-west-1"}', values: 1x5 0x15}
    alert_rule_test:
      - {alertname: HoldfastStoreMemberUnhealthy, eval_time: 5m}
      - alertname: HoldfastStoreMemberUnhealthy
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: page, member: c3}
            exp_annotations: {summary: "The etcd member c3 does not work: holdfast controllers"}

  - name: A restart is no alarm
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast-controller", instance="c1"}', values: 1 0 1 0x10}
    alert_rule_test:
      - {alertname: HoldfastControllerMissing, eval_time: 4m}
      - alertname: HoldfastControllerMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdfast-controller, instance: c1}
            exp_annotations: {summary: "The controller at c1 does not answer: holdfast controllers"}

  - name: One controller that hears too little is no alarm
    interval: 1m
    input_series:
      - {series: 'holdfast_application_ready{instance="c1", application="shop"}', values: 0x40}
      - {series: 'holdfast_application_ready{instance="c2", application="shop"}', values: 1x15 0x25}
    alert_rule_test:
      - {alertname: HoldfastNotReady, eval_time: 15m}
      - alertname: HoldfastNotReady
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, application: shop}
            exp_annotations: {summary: "shop could not fail over now: holdfast ready shop"}

  - name: The loss grows beyond the objective
    interval: 1m
    input_series:
      - {series: 'holdfast_application_loss_seconds{instance="c1", application="shop"}', values: 0+60x30}
      - {series: 'holdfast_application_loss_limit_seconds{instance="c1", application="shop"}', values: 600x30}
    alert_rule_test:
      - {alertname: HoldfastLossTooHigh, eval_time: 10m}
      - alertname: HoldfastLossTooHigh
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, application: shop}
            exp_annotations: {summary: "A failover of shop would lose more than its plan allows: holdfast objectives"}

  - name: A drill stays overdue
    interval: 1m
    input_series:
      - {series: 'holdfast_application_drills_overdue{instance="c1", application="shop"}', values: 0x70 1x70}
    alert_rule_test:
      - {alertname: HoldfastDrillOverdue, eval_time: 70m}
      - alertname: HoldfastDrillOverdue
        eval_time: 135m
        exp_alerts:
          - exp_labels: {severity: warning, application: shop}
            exp_annotations: {summary: "A drill of shop is overdue: holdfast drill list"}

  - name: Fourteen days and seventy minutes are left at first
    interval: 1m
    input_series:
      - {series: 'holdfast_certificate_expiry_timestamp_seconds{instance="e1", certificate="agent"}', values: 1213800x140}
    alert_rule_test:
      - {alertname: HoldfastCertificateEnds, eval_time: 70m}
      - alertname: HoldfastCertificateEnds
        eval_time: 135m
        exp_alerts:
          - exp_labels: {severity: warning, instance: e1, certificate: agent}
            exp_annotations: {summary: "The agent certificate at e1 ends within 14 days: holdfast pki list"}

  - name: A tenth of a large disk is enough, that of a small one is not
    interval: 1m
    input_series:
      - {series: 'holdfast_supply_left_ratio{instance="e1", supply="the disk of /"}', values: 0.2x10 0.05x10}
      - {series: 'holdfast_supply_enough_ratio{instance="e1", supply="the disk of /"}', values: 0.1x20}
      - {series: 'holdfast_supply_left_ratio{instance="e1", supply="the disk of /srv"}', values: 0.05x20}
      - {series: 'holdfast_supply_enough_ratio{instance="e1", supply="the disk of /srv"}', values: 0x20}
    alert_rule_test:
      - {alertname: HoldfastSupplyRunsOut, eval_time: 10m}
      - alertname: HoldfastSupplyRunsOut
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, instance: e1, supply: the disk of /}
            exp_annotations: {summary: "At e1, the disk of / runs out: holdfast ready"}
