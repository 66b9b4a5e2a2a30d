  10.00  WORLD        cut a from h1 h2 h3 for 30s
  14.42  controller1  a is isolated for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.1s
                       - agent a2 silent for 5.3s
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  14.42  people       are paged: Customers may be unable to use app1: agent a1 is silent in a; agent a2 is silent in a; active region a is isolated
                       - waiting for: your decision: region-failure starts only if the other regions and most controllers find a down, or it stays fenced
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 10s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 1m
                       - holdfast failover app1 --reason INC-1
                       - on the host of a1, after starting the host if it is down:
                       - systemctl start holdfast-agent
  40.00  WORLD        over: cut a from h1 h2 h3 for 30s
  50.12  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  50.12  people       are told: resolved: app1: active region a is isolated

held    expect app1 stays in a
held    expect never "proposal"
held    expect a page about "active region a is isolated" between 13s and 25s
held    expect never "fences app1 in a"
held    expect app1 is not written in b
held    expect app1 is served in the end by a
held    every rule of the safety contract
