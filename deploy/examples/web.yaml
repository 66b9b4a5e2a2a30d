# A web application without a database: served from us-east-1, and from us-west-2 when that has failed.
#
# There are no writes to stop, so each agent's file there fences the port of the customers: fences: {site: {ports: [443]}}
# A standby's fence is closed. So the checks ask another port, here 8080, on which the same server answers.
version: 1
application: site

objectives: {rto: 30m}

detection:
  lease: {ttl: 15s}                      # for a single controller; with three leave it out

regions:
  us-east-1: {role: active, endpoints: {health: "http://10.1.0.5:8080"}}
  us-west-2: {role: standby, endpoints: {health: "http://10.2.0.5:8080"}}
  eu-west-1: {role: witness}             # only watches

checks:
  health:
    uses: http
    with: {url: "{{region.endpoints.health}}/health"}
    critical: true
    from: [local, vantage]               # from inside the region and from the others

dns:
  public:
    uses: rfc2136
    with: {server: 10.3.0.53, zone: example.com, key_file: /etc/holdfast/dns.key}
    record:
      name: www.example.com
      type: A
      ttl: 5
      values: {us-east-1: [192.0.2.10], us-west-2: [198.51.100.10]}

scenarios:
  region-failure:
    when: {region: active, verdict: [failed, unreachable]}
    mode: automatic                      # `approval` asks an operator first
    runbook:
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, retry: {attempts: 7, backoff: 2s}}
      - id: verify
        uses: http.verify
        with: {url: "https://www.example.com/", pinned: true}
        needs: dns
        retry: {attempts: 5, backoff: 2s}

communications:
  channels:
    on-call: {uses: webhook, with: {url: "https://alerts.example.net/holdfast"}}
