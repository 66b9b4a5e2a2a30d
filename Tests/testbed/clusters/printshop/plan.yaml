# The plan of the print shop: deploy/examples/printapp.yaml with addresses of its own, and with times that programs keep on a
# machine that is busy with other things. With shorter times, agents are fenced there now and then, and rightly.
# /WORLD stands for the temporary directory of the test cluster that runs it.
version: 1
application: printapp

# Shops that have databases get an rpo too.
objectives:
  rto: 5m
  max_tolerable_downtime: 4h

regions:
  us-east-1:
    role: active
    endpoints: {web: "http://192.0.2.10"}
  us-west-2:
    role: standby
    endpoints: {web: "http://198.51.100.10"}
  eu-west-1:
    role: witness

fencing: lease
detection:
  report_every: 500ms
  silence_after: 4s
  confirm: 4s
  recover: 4s
  lease: {ttl: 6s, fence_timeout: 1s, handover: 1m}

checks:
  api:
    uses: http
    with: {url: "{{region.endpoints.web}}/api/health"}
    every: 500ms
    timeout: 2s
    critical: true
    from: [local, vantage]

dns:
  public:
    uses: rfc2136
    with:
      server: 203.0.113.53
      zone: printapp.example.com
      key_file: /WORLD/update.key
      authoritative: [203.0.113.53, 198.51.100.53]
      timeout: 2s
    record:
      name: printapp.example.com
      type: A
      ttl: 2
      values:
        us-east-1: [192.0.2.10]
        us-west-2: [198.51.100.10]

scenarios:
  region-failure:
    when: {region: active, verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - id: dns
        uses: dns.failover
        with: {record: public, to: "{{target}}"}
        timeout: 30s
        retry: {attempts: 5, backoff: 500ms}
      - id: verify-target
        uses: http.verify
        with: {url: "http://printapp.example.com/api/health", pinned: true}
        timeout: 30s
        needs: dns
        retry: {attempts: 5, backoff: 500ms}
      - id: verify-public
        uses: http.verify
        with: {url: "http://printapp.example.com/api/health"}
        timeout: 30s
        needs: verify-target
        retry: {attempts: 5, backoff: 500ms}
      - id: tell
        uses: notify
        with: {channel: log, text: "printapp now runs in {{target}}; {{source}} is fenced (epoch {{epoch}})."}
        needs: verify-public
        timeout: 30s

communications:
  channels:
    log:
      uses: log
