   5.00  WORLD        break app1 in a for 3s
   8.00  WORLD        over: break app1 in a for 3s
   8.30  customers    write app1 in a again, after 3s500ms without
  12.00  WORLD        break app1 in a for 3s
  15.00  WORLD        over: break app1 in a for 3s
  15.30  customers    write app1 in a again, after 3s500ms without
  19.00  WORLD        break app1 in a for 3s
  19.72  controller1  a is degraded for app1
                       - 2 of 2 agents report
                       - agent a1: web down, 503
                       - agent a2: web down, 503
                       - b abstains: checks inconclusive
                       - c votes down: 2 of 2 agents see it down
  19.72  people       are paged: Customers cannot use app1: app1 in a fails the check web; active region a is degraded
                       - waiting for: your decision: nothing happens automatically, since no scenario of the plan starts while a is degraded
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 9s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 1m
                       - holdfast failover app1 --reason INC-1
                       - to continue in b:
                       - holdfast failover app1 --reason INC-1
  22.00  WORLD        over: break app1 in a for 3s
  22.30  customers    write app1 in a again, after 3s500ms without
  26.00  WORLD        break app1 in a for 3s
  29.00  WORLD        over: break app1 in a for 3s
  29.30  customers    write app1 in a again, after 3s500ms without
  33.00  WORLD        break app1 in a for 3s
  36.00  WORLD        over: break app1 in a for 3s
  36.30  customers    write app1 in a again, after 3s500ms without
  40.00  WORLD        break app1 in a for 3s
  43.00  WORLD        over: break app1 in a for 3s
  43.30  customers    write app1 in a again, after 3s500ms without
  53.51  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  53.52  people       are told: resolved: app1: active region a is degraded

held    expect app1 stays in a
held    expect never "proposal"
held    expect a page about "active region a is degraded" between 10s and 30s
held    expect app1 is served in the end by a
held    every rule of the safety contract
