# A Docker Compose application with a pilot light: the second region has agents and an empty Docker engine.
# The files beside this one are for the Docker hosts. `deploy/dev/suite compose-recovery cold_standby` runs these files.
version: 1
application: blog
objectives: {rto: 1h, rpo: 2h}

regions:
  us-east-1: {role: active, standby: cold, endpoints: {host: "192.0.2.10:22", web: "http://192.0.2.10:8080"}}
  us-west-2: {role: standby, standby: cold, endpoints: {host: "198.51.100.10:22", web: "http://198.51.100.10:8080"}}
  eu-west-1: {role: witness}

# A failover loses the writes since the last backup, so a reboot should not cause one.
detection: {confirm: 3m}

checks:
  # Other regions probe only the host, so a backup that holds the application cannot cause a failover.
  host: {uses: tcp, with: {address: "{{region.endpoints.host}}", allow_refused: true}, critical: true, from: [vantage]}
  # Pages after three minutes: a backup's max_downtime, and a minute for the services to start.
  web: {uses: http, with: {url: "{{region.endpoints.web}}/cgi-bin/posts"}, critical: true, from: [local], every: 10s, down_after: 19, up_after: 19}
  backups: {uses: backup, with: {backup: app}, every: 15s}

dns:
  public:
    uses: rfc2136
    with: {server: 203.0.113.53, zone: blog.example.com, key_file: /etc/holdfast/update.key}
    record: {name: blog.example.com, type: A, ttl: 5, values: {us-east-1: 192.0.2.10, us-west-2: 198.51.100.10}}

scenarios:
  region-lost:
    when: {verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - {id: restore, uses: backup.restore, with: {region: "{{target}}", backup: app}, timeout: 30m}
      - {id: switch, uses: backup.switch, with: {region: "{{target}}", backup: app}, needs: restore, timeout: 10m}
      - {id: verify, uses: http.verify, with: {url: "{{target.endpoints.web}}/cgi-bin/posts"}, needs: switch, timeout: 10s, retry: {attempts: 5}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: verify, timeout: 30s, retry: {attempts: 7, backoff: 2s}}

  # Also used for a failback.
  switchover:
    failover: true
    runbook:
      # The services stay stopped after this backup. They start again unless the move follows within five minutes.
      - {id: final-backup, uses: backup.take, with: {region: "{{source}}", backup: app}, prepares: true, timeout: 10m}
      # Lets the backups check list it in both regions.
      - {id: listed, uses: wait, with: {for: 30s}, needs: final-backup, prepares: true}
      - {id: restore, uses: backup.restore, with: {region: "{{target}}", backup: app}, needs: listed, timeout: 30m}
      - {id: switch, uses: backup.switch, with: {region: "{{target}}", backup: app}, needs: restore, timeout: 10m}
      - {id: verify, uses: http.verify, with: {url: "{{target.endpoints.web}}/cgi-bin/posts"}, needs: switch, timeout: 10s, retry: {attempts: 5}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: verify, timeout: 30s, retry: {attempts: 7, backoff: 2s}}

  rehearse:
    runbook:
      - {id: restore, uses: backup.restore, with: {region: "{{target}}", backup: app}, timeout: 30m}
      - {id: discard, uses: backup.discard, with: {region: "{{target}}", backup: app}, teardown: true}

drills:
  rehearsal: {scenario: rehearse, every: 7d, rehearses: us-west-2}

communications: {channels: {on-call: {uses: webhook, with: {url: "https://alerts.example.com/holdfast"}}}}
