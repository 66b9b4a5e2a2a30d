  10.00  WORLD        cut a from h1 h2 h3 b for 40s
  14.13  a2           fences app1 in a
  14.32  a1           fences app1 in a
  14.42  controller1  a is isolated for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.1s
                       - agent a2 silent for 5.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes up: 2 of 2 agents see it up
  14.42  people       are paged: Customers cannot use app1: agent a1 is silent in a; agent a2 is silent in a; active region a is isolated
                       - waiting for: your decision: region-failure starts only if the other regions and most controllers find a down, or it stays fenced
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 12s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 1m
                       - holdfast failover app1 --reason INC-1
                       - on the host of a1, after starting the host if it is down:
                       - systemctl start holdfast-agent
  22.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 14s
                       - agent a2 silent for 14s
                       - Holdfast itself blocks its writes: the fence of a1, a2 stays closed
                       - b votes down: 2 of 2 agents see it down
                       - c votes up: 2 of 2 agents see it up
  22.42  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  22.42  controller2  votes for proposal 1 of app1
  22.42  controller3  votes for proposal 1 of app1
  22.42  people       are paged: Customers cannot use app1: agent a1 is silent in a; agent a2 is silent in a; active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  22.42  controller1  votes for proposal 1 of app1
  22.43  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
  22.43  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  22.43  controller1  app1-1: deploy started, attempt 1 on b1
  22.43  people       are told: app1 moves to b, and loses at most 20s of writes (measured 2s ago)
  22.43  b2           lets app1 be written in b
  22.43  b1           lets app1 be written in b
  22.43  b1           runs deploy for app1-1
  22.52  controller1  a is isolated for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 14s
                       - agent a2 silent for 14s
                       - b votes down: 2 of 2 agents see it down
                       - c votes up: 2 of 2 agents see it up
  22.73  b1           has done deploy for app1-1
  22.74  controller1  app1-1: deploy succeeded
  22.74  controller1  app1-1: activate started, attempt 1
  22.74  controller1  app1 activated under epoch 2
  22.74  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  22.74  controller1  app1-1: dns started, attempt 1
  22.75  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  22.87  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  22.87  controller1  app1-1: smoke started, attempt 1
  22.88  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  22.88  controller1  app1-1 ended, succeeded: all steps completed
  22.89  people       are told: app1 runs in b (app1-1, succeeded)
  23.30  customers    10 acknowledged writes of 4s500ms of app1 are not in b
  23.30  customers    write app1 in b again, after 9s without
  50.00  WORLD        over: cut a from h1 h2 h3 b for 40s

held    expect "fences app1 in a" between 12s and 20s
held    expect app1 stays in a until 21s
held    expect app1 moves to b before 29s
held    expect app1 is served in the end by b
held    every rule of the safety contract
