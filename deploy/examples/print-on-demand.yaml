# The print-on-demand application on AWS: Lambda behind Route 53, RDS, S3 and CloudFront. Five things that go wrong, each with its way
# back. What the names api, deploy, assets, site, main and the like stand for is in the agents' files, print-on-demand/*.yaml.
# To read it as a document: holdfast plan render print-on-demand.yaml
version: 1
application: printapp
owner: John Doe, DevOps Lead

objectives: {rto: 1h, rpo: 15m, max_tolerable_downtime: 4h}

regions:
  us-east-1: {role: active, endpoints: {web: "https://east.printapp.example.com"}}
  us-west-2: {role: standby, endpoints: {web: "https://west.printapp.example.com"}}
  eu-west-1: {role: witness}             # only watches and votes

fencing: lease
# With a single controller: {lease: {ttl: 15s, handover: 30s}}
detection: {lease: {handover: 30s}}

checks:
  api:
    uses: http
    with: {url: "{{region.endpoints.web}}/api/health", certificate_days_left: 14}
    critical: true
    from: [local, vantage]               # from inside the region and from the others
  errors:                                # 5xx as customers get them
    uses: cloudwatch.metric
    with: {namespace: AWS/ApiGateway, metric: 5XXError, dimensions: {ApiName: printapp}, above: 20, no_data: passes}
    critical: true
    down_after: 1
  log: {uses: cloudwatch.logs, with: {group: /aws/lambda/printapp-api, pattern: ERROR, above: 100}}
  db: {uses: postgres, with: {database: main, latency_above: 10s}, critical: true, every: 30s, timeout: 15s}
  replica-lag: {uses: postgres.replication, with: {database: main, warn_above: 5m}, every: 30s, timeout: 15s}
  assets: {uses: http, with: {url: "{{region.endpoints.web}}/assets/app.css"}, critical: true, every: 10s, timeout: 5s}
  objects: {uses: s3.manifest, with: {service: assets}, down_after: 1, only_active: true}
  # Both regions share the CDN. When it fails with one of them, that must not hold the failover to the other.
  delivery:
    uses: http
    with: {url: "https://static.printapp.example.com/app.css", certificate_days_left: 14}
    critical: true
    only_active: true
    every: 10s
    timeout: 5s
  # CloudFront cannot be changed while us-east-1 is down, so it must fail over between the buckets by itself.
  distribution:
    uses: cloudfront
    with: {distribution: EDFDVBD6EXAMPLE, origin_group: &buckets [printapp-assets.s3.us-east-1.amazonaws.com, printapp-assets-west.s3.us-west-2.amazonaws.com]}
    only_active: true
  spare:
    uses: cloudfront
    with: {distribution: E2QWRUHAPOMQZL, spare_for: static.printapp.example.com, origin_group: *buckets}
    only_active: true
  # What a recovery rests on. Each bucket copies to the other region.
  backups: {uses: backup, with: {backup: main, keep: 7d}}
  versions: {uses: s3.bucket, with: {service: assets, replicated: true}}
  artifacts: {uses: s3.bucket, with: {service: artifacts, replicated: true}}
  configuration: {uses: parameter, with: {parameter: database-host}}
  infrastructure: {uses: cloudformation, with: {service: infrastructure}}
  daily-state: {uses: hook, with: {hook: state-is-saved}, every: 1h, timeout: 1m, only_active: true}

dns:
  public:
    uses: route53
    # Route 53 takes changes in us-east-1 only. Steered records follow the agents, and need none.
    with: {zone: printapp.example.com, steered: true}
    record:                              # leads to API Gateway; for load balancers and fixed addresses see integrations/dns.md in the guide
      name: printapp.example.com
      type: A
      values:
        us-east-1: {alias: {name: d-a1b2c3d4e5.execute-api.us-east-1.amazonaws.com, zone: Z1UJRXOUMOOFQ8}}
        us-west-2: {alias: {name: d-f6g7h8i9j0.execute-api.us-west-2.amazonaws.com, zone: Z2OJLYMUO9EFXC}}

scenarios:
  # The first scenario that fits counts. A dead database causes errors too, and must not roll a good release back.
  database-failure:
    description: The database refuses connections, or is very slow. Its replica in the other region takes over, and the application with it.
    when: {verdict: degraded, checks: [db], for: 1m}
    failover: true
    mode: approval
    runbook: &move
      - {id: promote, uses: postgres.promote, with: {region: "{{target}}", database: main}, timeout: 20m, outputs: [address]}
      - id: deploy
        uses: hook
        with: {region: "{{target}}", hook: deploy}
        timeout: 20m
        description: Deploys the application to the region that takes over.
        by_hand: AWS_REGION={{target}} npm run deploy:prod
      - &connect
        id: connect
        uses: parameter.set
        with: {region: "{{target}}", parameter: database-host, value: "{{steps.promote.outputs.address}}"}
        needs: [promote, deploy]
      - &restart
        id: restart
        uses: hook
        with: {region: "{{target}}", hook: restart-api}
        needs: connect
        timeout: 3m
        description: Restarts printapp-api, so that it connects to that database.
        by_hand: AWS_REGION={{target}} npm run restart:prod
      - &smoke-target
        id: smoke-target
        uses: hook
        verifies: true
        with: {region: "{{target}}", hook: smoke, parameters: {url: "{{target.endpoints.web}}"}}
        needs: restart
        timeout: 3m
        description: Runs the smoke tests against that region, before customers get there.
        by_hand: npm run test:smoke -- --url {{target.endpoints.web}}
      - &dns {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: smoke-target, timeout: 5m}
      - &smoke-public
        id: smoke-public
        uses: hook
        verifies: true
        with: {region: "{{target}}", hook: smoke, parameters: {url: "https://printapp.example.com"}}
        needs: dns
        timeout: 2m
        retry: {attempts: 3, backoff: 30s}
        description: Runs the smoke tests against the public name.
        by_hand: npm run test:smoke -- --url https://printapp.example.com
      # Customers are served by now. What fails here is told, and stops nothing.
      - &integrity
        id: integrity
        uses: hook
        with: {region: "{{target}}", hook: verify-integrity}
        needs: smoke-public
        timeout: 30m
        on_failure: continue
        description: Runs all tests, verifies that the data are consistent, and checks the integrations.
        by_hand: npm test && npm run verify:data && npm run verify:integrations

  application-failure:
    description: The application answers with 5xx errors, or customers report that it does not respond. The previous release comes back.
    when: {verdict: degraded, checks: [errors], for: 1m}
    mode: automatic
    runbook:
      - id: rollback
        uses: service.rollback
        with: {region: "{{source}}", service: api}
        outputs: [version]
      - id: smoke
        uses: hook
        verifies: true
        with: {region: "{{source}}", hook: smoke, parameters: {url: "https://printapp.example.com"}}
        needs: rollback
        timeout: 2m
        retry: {attempts: 3, backoff: 10s}
        description: Runs the smoke tests.
        by_hand: npm run test:smoke -- --url https://printapp.example.com
      - {id: tell, uses: notify, with: {channel: incidents, text: "api is version {{steps.rollback.outputs.version}} again"}, needs: smoke}

  region-failure:
    description: Several services of AWS in the active region do not answer. The other region takes over.
    when: {verdict: [failed, unreachable]}
    mode: approval
    runbook: *move

  content-failure:
    title: S3 bucket corruption
    description: Static assets are missing or damaged. They come back as the manifest of the last release has them.
    when: {verdict: degraded, checks: [assets], for: 1m}
    mode: approval
    runbook:
      - {id: restore, uses: s3.restore, with: {region: "{{source}}", service: assets, since: manifest}, timeout: 2h}
      - &refresh
        id: refresh
        uses: cloudfront.invalidate
        with: {region: "{{source}}", service: site, alias: static.printapp.example.com}
        needs: restore
      - &verify-assets
        id: verify
        uses: http.verify
        with: {url: "{{source.endpoints.web}}/assets/app.css"}
        needs: refresh
        timeout: 10s
        retry: {attempts: 10, backoff: 2s}
      - id: restore-replica              # S3 does not replicate the undoing of a deletion
        uses: s3.restore
        with: {region: "{{target}}", service: assets, since: manifest}
        needs: verify
        timeout: 1h
        on_failure: continue

  content-rebuild:
    title: S3 bucket corruption that a restore does not repair
    description: The assets are still missing after half an hour. They are built and deployed again.
    when: {verdict: degraded, checks: [assets], for: 30m}
    mode: approval
    runbook:
      - id: restore
        uses: hook
        with: {region: "{{source}}", hook: deploy}
        timeout: 20m
        description: Builds and deploys the application.
        by_hand: npm run deploy:prod
      - *refresh
      - *verify-assets

  delivery-failure:
    title: CloudFront distribution issues
    description: Content comes slowly or with errors. CloudFront fetches everything from the bucket again.
    when: {verdict: degraded, checks: [delivery], for: 1m}
    mode: automatic
    runbook:
      # It ends in time for the next scenario.
      - id: refresh
        uses: cloudfront.invalidate
        with:
          region: "{{source}}"
          service: site
          alias: static.printapp.example.com
          # The application serves this from the bucket. While that fails, the cache is all that customers have.
          origin_url: "{{source.endpoints.web}}/assets/app.css"
        timeout: 8m
        on_failure: continue

  delivery-loss:
    title: CloudFront distribution issues that persist
    description: Fetching everything again has not helped. The spare distribution takes over the name that customers ask for.
    when: {verdict: degraded, checks: [delivery], for: 10m}
    mode: approval
    runbook:
      - {id: spare, uses: cloudfront.move_alias, with: {region: "{{source}}", service: spare-site, alias: static.printapp.example.com}}
      - id: verify
        uses: http.verify
        with: {url: "https://static.printapp.example.com/app.css"}
        needs: spare
        timeout: 10s
        retry: {attempts: 10, backoff: 2s}

  switchover:
    title: A planned move, and the way home
    description: Both regions are well. The database and the application move, and the old region gets a new replica.
    failover: true
    runbook:
      - &prepare
        id: deploy
        uses: hook
        with: {region: "{{target}}", hook: deploy}
        timeout: 20m
        prepares: true
        description: Deploys the application to the region that takes over.
        by_hand: AWS_REGION={{target}} npm run deploy:prod
      - &fence {id: fence, uses: postgres.fence, with: {region: "{{source}}", database: main}, outputs: [lsn]}
      - &catch-up
        id: promote
        uses: postgres.promote
        with: {region: "{{target}}", database: main, at_least: "{{steps.fence.outputs.lsn}}"}
        needs: fence
        timeout: 20m
        outputs: [address]
      - *connect
      - *restart
      - *smoke-target
      - *dns
      - *smoke-public
      - &rejoin {id: rejoin, uses: postgres.rejoin, with: {region: "{{source}}", database: main}, needs: smoke-public}

  rollback-test:
    description: The rollback is tried on a function of its own, which no customer calls.
    runbook:
      - {id: back, uses: service.rollback, with: {region: "{{target}}", service: api-test}, outputs: [left]}
      - &forward
        id: forward
        uses: service.rollback
        with: {region: "{{target}}", service: api-test, version: "{{steps.back.outputs.left}}"}
        needs: back

  restore-test:
    description: The newest backup is restored in the other region, and must have recent orders.
    runbook:
      - id: test
        uses: backup.test
        with: {region: us-west-2, backup: main, queries: ["SELECT max(created) > now() - interval '1 day' FROM orders"]}
        timeout: 2h

  simulation:
    title: Full simulation
    description: A planned move, after which a rollback, the CDN and all tests are tried in the other region.
    failover: true
    runbook:
      - *prepare
      - *fence
      - *catch-up
      - *connect
      - *restart
      - *smoke-target
      - *dns
      - *smoke-public
      - *integrity
      - {id: back, uses: service.rollback, with: {region: "{{target}}", service: api-test}, needs: smoke-public, outputs: [left]}
      - *forward
      - {id: refresh, uses: cloudfront.invalidate, with: {region: "{{target}}", service: site, alias: static.printapp.example.com}, needs: smoke-public}
      - *rejoin

  new-release:
    title: After each release
    description: Your pipeline runs this after the deploy script, so that Holdfast knows which objects the bucket has to have. The script itself must not, since failovers run it too.
    runbook:
      - {id: manifest, uses: s3.manifest, with: {region: "{{source}}", service: assets}}

drills:
  weekly-restore: {scenario: restore-test, every: 7d}
  monthly-rollback: {scenario: rollback-test, every: 30d}
  quarterly-database: {scenario: switchover, every: 91d, window: "Sun 02:00-06:00"}
  half-yearly-simulation: {scenario: simulation, every: 182d, window: "Sat 02:00-07:00", stay: 1h}
  yearly-region: {scenario: switchover, every: 365d, window: "Sun 07:00-19:00", stay: 8h}

reviews: 90d                             # and when the agents' files change

communications:
  updates: 15m
  updates_to: [incidents]
  post_mortem: 3d
  channels:
    # With token_file, an acknowledgement in PagerDuty stops the escalation.
    on-call: {uses: pagerduty, with: {key_file: /etc/holdfast/pagerduty.key, token_file: /etc/holdfast/pagerduty.token}}
    incidents: {uses: slack, with: {url_file: /etc/holdfast/slack.url}}
    staff: {uses: email, with: {server: smtp.example.com, from: holdfast@example.com, to: [engineering@example.com]}}
    status-page: {uses: statuspage, with: {page: kctbh9vrtdwd, key_file: /etc/holdfast/statuspage.key}}
    customers: {uses: email, with: {server: smtp.example.com, from: shop@example.com, to: [customers@lists.example.com]}}
    news: {uses: mastodon, with: {url: "https://mastodon.example", token_file: /etc/holdfast/mastodon.token}}
  contacts:
    jane: {name: Jane Smith, role: Incident Commander, phone: +1-555-123-4567, email: jane@example.com, duties: Coordinates the response}
    john: {name: John Doe, role: DevOps Lead, phone: +1-555-234-5678, email: john@example.com, duties: "Regions, DNS and Holdfast"}
    alice: {name: Alice Johnson, role: Database Admin, phone: +1-555-345-6789, email: alice@example.com, duties: Database and backups}
    bob: {name: Bob Williams, role: Frontend Lead, phone: +1-555-456-7890, email: bob@example.com, duties: S3 and CloudFront}
    charlie: {name: Charlie Brown, role: Backend Lead, phone: +1-555-567-8901, email: charlie@example.com, duties: The API and its releases}
    cto: {role: CTO, email: cto@example.com}
    ceo: {role: CEO, email: ceo@example.com}
  escalation:                            # while no one has acknowledged that customers are without the application
    - {to: [john, jane], after: 15m}
    - {to: cto, after: 30m}
    - {to: ceo, after: 1h}
  announcements:
    status-page:
      text: Orders cannot be placed at the moment. We are working on it.
      over: Orders can be placed again, after {{downtime}}.
      approval: true                     # a person is asked first
      publish_after: 10m                 # without an answer customers read it all the same
    customers:
      after: 15m
      text: The shop is not available. We are working on it.
      over: The shop is available again, after {{downtime}}. We will publish what happened at status.printapp.example.com.
    news: {after: 1h, text: Our shop is down. We are working on it., over: Our shop is back.}
