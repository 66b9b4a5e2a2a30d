# The test cluster adds `regions` and `communications`.
version: 1
application: shop
objectives: {rto: 30m, rpo: 15m}
# Each jump of the clock closes the fence until the next lease, which must not cause a failover.
detection: {silence_after: 8s, confirm: 10s, recover: 3s, lease: {ttl: 10s}, cool_down: 20s}

checks:
  web: {uses: http, with: {url: "{{region.endpoints.web}}:3000/api/healthz"}, every: 2s, timeout: 5s, up_after: 2, only_active: true}
  host: {uses: tcp, with: {address: "{{region.endpoints.host}}", allow_refused: true}, critical: true, from: [vantage]}
  db: {uses: postgres, with: {database: main, supervise: true}, critical: true, every: 2s, timeout: 5s, up_after: 2}
  replica-lag: {uses: postgres.replication, with: {database: main}, every: 2s, timeout: 5s, up_after: 2}
  files-lag: {uses: files.replication, with: {directory: files}}
  database-backups: {uses: backup, with: {backup: main}, every: 4s, up_after: 1}
  file-backups: {uses: backup, with: {backup: files, age_above: 26h}, every: 4s, up_after: 1}

scenarios:
  region-failure:
    when: {region: active, verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - {id: files, uses: files.promote, with: {region: "{{target}}", directory: files}}
      - {id: promote, uses: postgres.promote, with: {region: "{{target}}", database: main}, needs: files}
      - {id: start, uses: hook, with: {region: "{{target}}", hook: start}, needs: promote}
  switchover:
    failover: true
    runbook:
      - {id: fence, uses: postgres.fence, with: {region: "{{source}}", database: main}, outputs: [lsn]}
      - {id: stop, uses: hook, with: {region: "{{source}}", hook: stop}, needs: fence}
      - {id: files, uses: files.promote, with: {region: "{{target}}", directory: files, final_pass: true}, needs: stop}
      - id: promote
        uses: postgres.promote
        with: {region: "{{target}}", database: main, at_least: "{{steps.fence.outputs.lsn}}"}
        needs: files
      - {id: start, uses: hook, with: {region: "{{target}}", hook: start}, needs: promote}
      - {id: rejoin, uses: postgres.rejoin, with: {region: "{{source}}", database: main}, needs: start}
  restore-test:
    failover: false
    objectives: {rpo: 26h}
    runbook:
      - {id: database, uses: backup.test, with: {region: us-west-2, backup: main, queries: ["SELECT count(*) FROM issue"]}}
      - {id: files, uses: backup.test, with: {region: us-west-2, backup: files, queries: ["data/gitea-repositories/*/*.git/HEAD"]}}

drills:
  weekly-restore: {scenario: restore-test, every: 7d}
