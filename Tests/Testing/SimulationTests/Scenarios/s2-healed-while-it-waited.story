   5.00  WORLD        order freeze of app1 for 20s
   5.00  controller1  app1 frozen by ada until 2023-11-14T22:30:29.223Z: an audit
   5.00  ada          is told: app1 is frozen until 2023-11-14T22:30:29.223Z
   7.00  WORLD        break app1 in a for 14s
  12.42  controller1  a has failed for app1
                       - 2 of 2 agents report
                       - agent a1: web down, 503
                       - agent a2: web down, 503
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  12.42  controller1  failover of app1 to b held: freeze: frozen by ada: an audit
  12.42  people       are paged: Customers cannot use app1: app1 in a fails the check web; active region a has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 10s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 1m
                       - holdfast unfreeze app1 --reason INC-1
                       - to lift the freeze, and let it move to b:
                       - holdfast unfreeze app1 --reason INC-1
  21.00  WORLD        over: break app1 in a for 14s
  21.30  customers    write app1 in a again, after 14s500ms without
  21.41  controller1  a is degraded for app1
                       - 2 of 2 agents report
                       - agent a1: web down, 503
                       - agent a2: web down, 503
                       - b votes down: 2 of 2 agents see it down
                       - c abstains: checks inconclusive
  25.01  controller1  app1 unfrozen: it has expired
  31.52  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  31.52  people       are told: resolved: app1: active region a has failed

held    expect app1 stays in a
held    expect never "proposal"
held    expect a page about "failover held"
held    expect app1 is served in the end by a
held    every rule of the safety contract
