   5.00  WORLD        power off a for 20s
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
  10.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.42  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  11.47  controller1  votes for proposal 1 of app1
  11.47  controller2  votes for proposal 1 of app1
  11.47  controller3  votes for proposal 1 of app1
  11.47  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
  11.47  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.47  controller1  app1-1: deploy started, attempt 1 on b1
  11.48  b1           runs deploy for app1-1
  11.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 3s ago)
  11.48  b1           lets app1 be written in b
  11.48  b2           lets app1 be written in b
  11.78  b1           has done deploy for app1-1
  11.79  controller1  app1-1: deploy succeeded
  11.79  controller1  app1-1: activate started, attempt 1
  11.79  controller1  app1 activated under epoch 2
  11.79  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.79  controller1  app1-1: dns started, attempt 1
  11.80  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  11.91  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  11.91  controller1  app1-1: smoke started, attempt 1
  11.92  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  11.92  controller1  app1-1 ended, succeeded: all steps completed
  11.93  people       are told: app1 runs in b (app1-1, succeeded)
  14.30  customers    1 acknowledged writes of 0s of app1 are not in b
  14.30  customers    write app1 in b again, after 9s500ms without
  25.00  a1           starts
  25.00  a2           starts
  25.00  WORLD        over: power off a for 20s
  25.42  controller1  a is unreachable for app1
                       - 1 of 2 agents report
                       - agent a2 silent for 22s
                       - b votes down: 2 of 2 agents see it down
                       - c abstains: checks inconclusive
  25.42  controller1  a is unknown for app1
                       - 1 of 2 agents report
                       - agent a2 silent for 22s
                       - b votes down: 2 of 2 agents see it down
                       - c abstains: checks inconclusive
  35.72  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  35.72  people       are told: resolved: app1: active region a has failed
  45.00  WORLD        power off b
  45.00  b1           is gone
  45.00  b1           fences app1 in b
  45.00  b2           is gone
  45.00  b2           fences app1 in b
  50.32  controller1  b has failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 5.7s
                       - agent b2 silent for 6s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  50.32  controller1  failover of app1 to a held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:14.643Z; the next may begin at 2023-11-14T23:00:14.643Z; to fail over sooner: holdfast failover app1 --reason …
  50.32  people       are paged: Customers cannot use app1: active region b has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair b, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in a: customers are served in about 4s, and at most 13s of writes (measured 1s ago) stay behind in b, and are lost unless you recover them later; the plan allows 1m
                       - holdfast failover app1 --reason INC-2
                       - to continue in a:
                       - holdfast failover app1 --reason INC-2
  70.00  WORLD        order failover of app1 to a
  70.00  controller1  proposal 2: app1 from b to a, failover by ada: as ordered
  70.00  ada          is told: moving app1 to a
  70.00  controller1  votes for proposal 2 of app1
  70.01  controller2  votes for proposal 2 of app1
  70.01  controller3  votes for proposal 2 of app1
  70.01  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller2
  70.01  controller1  app1-2: runbook region-failure begins (manual, b to a, epoch 3)
  70.01  controller1  app1-2: deploy started, attempt 1 on a1
  70.02  a2           lets app1 be written in a
  70.02  a1           lets app1 be written in a
  70.02  a1           runs deploy for app1-2
  70.04  a1           has done deploy for app1-2
  70.05  controller1  app1-2: deploy succeeded
  70.05  controller1  app1-2: activate started, attempt 1
  70.05  controller1  app1 activated under epoch 3
  70.05  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  70.05  controller1  app1-2: dns started, attempt 1
  70.07  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  70.39  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  70.39  controller1  app1-2: smoke started, attempt 1
  70.41  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  70.41  controller1  app1-2 ended, succeeded: all steps completed
  70.41  people       are told: app1 runs in a (app1-2, succeeded)
  71.30  customers    1 acknowledged writes of 0s of app1 are not in a
  71.30  customers    write app1 in a again, after 26s500ms without

held    expect app1 moves to b between 9s and 20s
held    expect "held: cool-down" between 49s and 60s
held    expect a page about "cool-down"
held    expect app1 stays in b between 20s and 70s
held    expect app1 moves to a between 70s and 75s
held    expect app1 is served in the end by a
held    every rule of the safety contract
