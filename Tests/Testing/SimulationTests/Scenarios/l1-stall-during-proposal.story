   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
   5.00  controller1  is gone
   6.45  controller2  leads, term 2
  10.42  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.42  controller2  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.42  WORLD        freeze controller3 for 3s
  10.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  13.42  WORLD        over: freeze controller3 for 3s
  13.51  controller2  proposal 1 of app1 closed: a majority of the controllers no longer agrees on the verdict
  13.52  people       are paged: Customers cannot use app1: move from a to b given up
                       - waiting for: the scenario region-failure, which starts automatically
                       - for details on a:
                       - holdfast explain a
  17.43  controller2  failover of app1 to b held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:14.617Z, 1 in a row were abandoned; the next may begin at 2023-11-14T22:30:24.713Z; to fail over sooner: holdfast failover app1 --reason …
  20.51  controller2  proposal 2: app1 from a to b, scenario region-failure on verdict failed
  20.52  controller3  votes for proposal 2 of app1
  20.52  controller2  votes for proposal 2 of app1
  20.52  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  20.52  controller2  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  20.52  controller2  app1-1: deploy started, attempt 1 on b1
  20.53  b1           runs deploy for app1-1
  20.53  people       are told: app1 moves to b, and loses at most 31s of writes (measured 2s ago)
  20.53  b1           lets app1 be written in b
  20.53  b2           lets app1 be written in b
  22.53  b1           has done deploy for app1-1
  22.53  controller2  app1-1: deploy succeeded
  22.53  controller2  app1-1: activate started, attempt 1
  22.53  controller2  app1 activated under epoch 2
  22.53  controller2  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  22.53  controller2  app1-1: dns started, attempt 1
  22.54  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  22.66  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  22.66  controller2  app1-1: smoke started, attempt 1
  22.67  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  22.67  controller2  app1-1 ended, succeeded: all steps completed
  22.68  people       are told: app1 runs in b (app1-1, succeeded)
  23.30  customers    1 acknowledged writes of 0s of app1 are not in b
  23.30  customers    write app1 in b again, after 18s500ms without
  35.62  people       are told: losing one more controller leaves b without failover

held    expect "closed: a majority of the controllers no longer agrees on the verdict" between 10s and 20s
held    expect app1 moves to b between 15s and 35s
held    expect app1 is served in the end by b
held    every rule of the safety contract
