# A web application with one PostgreSQL database: its server in us-east-1, a standby in us-west-2.
#
# Replace the names and addresses. Each agent's file needs the fence `shop` and the database `main` (deploy/guide/integrations/postgresql.md).
version: 1
application: shop

objectives: {rto: 30m, rpo: 1m}

detection:
  lease: {ttl: 15s}                      # for a single controller; with three leave it out

regions:
  us-east-1: {role: active, endpoints: {web: "http://10.1.0.5"}}
  us-west-2: {role: standby, endpoints: {web: "http://10.2.0.5"}}
  eu-west-1: {role: witness}             # only watches

checks:
  web:
    uses: http
    with: {url: "{{region.endpoints.web}}/health"}
    critical: true
    from: [local, vantage]               # from inside the region and from the others
  db: {uses: postgres, with: {database: main, supervise: true}, critical: true}
  replica-lag: {uses: postgres.replication, with: {database: main, warn_above: 1m}}

dns:
  public:
    uses: rfc2136
    with: {server: 10.3.0.53, zone: example.com, key_file: /etc/holdfast/dns.key}
    record:
      name: shop.example.com
      type: A
      ttl: 5
      values: {us-east-1: [10.1.0.5], us-west-2: [10.2.0.5]}

scenarios:
  region-failure:
    when: {region: active, verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - {id: promote, uses: postgres.promote, with: {region: "{{target}}", database: main}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: promote, retry: {attempts: 7, backoff: 2s}}
      - id: verify
        uses: http.verify
        with: {url: "http://shop.example.com/health", pinned: true}
        needs: dns
        retry: {attempts: 5, backoff: 2s}

  # What `holdfast switchover` and `holdfast failback` run: nothing is lost, and the old server follows the new one.
  switchover:
    failover: true
    runbook:
      - {id: fence, uses: postgres.fence, with: {region: "{{source}}", database: main}, outputs: [lsn]}
      - id: promote
        uses: postgres.promote
        with: {region: "{{target}}", database: main, at_least: "{{steps.fence.outputs.lsn}}"}
        needs: fence
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: promote, retry: {attempts: 7, backoff: 2s}}
      - {id: rejoin, uses: postgres.rejoin, with: {region: "{{source}}", database: main}, needs: dns, on_failure: continue}

communications:
  channels:
    on-call: {uses: webhook, with: {url: "https://alerts.example.net/holdfast"}}
