# Kubernetes and an Aurora global database in two regions. An operator decides, and Route 53 follows its own health checks.
#
#   holdfast run orders.yaml region-lost --source-stopped us-east-1
#   holdfast run orders.yaml failback --source-stopped us-west-2
version: 1
application: orders
objectives: {rto: 30m}
regions:
  us-east-1: {role: active}
  us-west-2: {role: standby}

scenarios:
  bad-release:
    runbook:
      # Without a region, a step runs wherever the application is active.
      - {id: roll-back, uses: hook, with: {hook: roll-back}, timeout: 10m}

  # A move is committed before its first step, so the decision has its own scenario.
  triage:
    runbook:
      - id: decide
        uses: manual
        with:
          instructions: Decide whether to leave {{source}}. Writes that have not been replicated will be lost.
          checklist: [no release explains the errors, AWS confirms the outage, the replication lag is acceptable]

  region-lost:
    failover: true
    runbook:
      # The old region may not answer.
      - {id: stop, uses: hook, with: {region: "{{source}}", hook: stop}, on_failure: continue}
      - id: stopped
        uses: approval
        with: {question: "{{source}} could not be scaled down. Are you sure that it accepts no writes?"}
        needs: stop
        if: steps.stop.failed
      - {id: promote, uses: hook, with: {region: "{{target}}", hook: fail-over}, needs: stopped, timeout: 10m}
      - {id: start, uses: hook, with: {region: "{{target}}", hook: start}, needs: promote, timeout: 10m}

  failback:
    description: Run it in office hours, once us-east-1 is a secondary again and less than 1 s behind.
    failover: true
    runbook:
      - {id: stop, uses: hook, with: {region: "{{source}}", hook: stop}}
      - {id: promote, uses: hook, with: {region: "{{target}}", hook: switch-over}, needs: stop, timeout: 10m}
      - {id: start, uses: hook, with: {region: "{{target}}", hook: start}, needs: promote, timeout: 10m}
