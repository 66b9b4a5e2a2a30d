# Gitea with a pilot light: the second region has agents and installed software, but no data, and runs nothing.
# Its agent reads off-site copies of two sets of backups: `main` (PostgreSQL with WAL) and `files` (the repositories).
# `deploy/dev/suite applications gitea restores` runs this plan.
version: 1
application: gitea
objectives: {rto: 2h, rpo: 15m}

regions:
  us-east-1: {role: active, standby: cold, endpoints: {web: "http://10.1.0.5:3000"}}
  us-west-2: {role: standby, standby: cold, endpoints: {web: "http://10.2.0.5:3000"}}
  eu-west-1: {role: witness}

checks:
  web: {uses: http, with: {url: "{{region.endpoints.web}}/api/healthz"}, critical: true, from: [local, vantage]}
  db: {uses: postgres, with: {database: main}}
  database-backups: {uses: backup, with: {backup: main}}
  file-backups: {uses: backup, with: {backup: files}}

dns:
  public:
    uses: rfc2136
    with: {server: 10.9.0.5, zone: example.com, key_file: /etc/holdfast/dns.key}
    record: {name: gitea.example.com, type: A, ttl: 5, values: {us-east-1: 10.1.0.5, us-west-2: 10.2.0.5}}

scenarios:
  region-lost:
    when: {verdict: [failed, unreachable], restart_grace: 5m}
    mode: automatic
    runbook:
      - {id: database, uses: backup.restore, with: {region: "{{target}}", backup: main, queries: "SELECT count(*) FROM issue"}, timeout: 1h}
      - {id: files, uses: backup.restore, with: {region: "{{target}}", backup: files, queries: "data/gitea-repositories/*/*.git/HEAD"}, timeout: 1h}
      - {id: switch-database, uses: backup.switch, with: {region: "{{target}}", backup: main}, needs: database}
      - {id: switch-files, uses: backup.switch, with: {region: "{{target}}", backup: files}, needs: files}
      - {id: start, uses: hook, with: {region: "{{target}}", hook: take-over}, needs: [switch-database, switch-files], timeout: 5m}
      - {id: verify, uses: http.verify, with: {url: "{{target.endpoints.web}}/api/healthz"}, needs: start, timeout: 10s, retry: {attempts: 10}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: verify, retry: {attempts: 7, backoff: 2s}}

  rehearse:
    runbook:
      - {id: database, uses: backup.restore, with: {region: "{{target}}", backup: main, queries: "SELECT count(*) FROM issue"}, timeout: 1h}
      - {id: files, uses: backup.restore, with: {region: "{{target}}", backup: files, queries: "data/gitea-repositories/*/*.git/HEAD"}, timeout: 1h}
      - {id: discard-database, uses: backup.discard, with: {region: "{{target}}", backup: main}, teardown: true}
      - {id: discard-files, uses: backup.discard, with: {region: "{{target}}", backup: files}, teardown: true}

drills:
  rehearsal: {scenario: rehearse, every: 30d, rehearses: us-west-2}

communications: {channels: {on-call: {uses: webhook, with: {url: "http://10.9.0.1:9000/"}}}}
