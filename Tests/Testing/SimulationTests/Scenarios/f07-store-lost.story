   5.00  WORLD        stop the store for 45s
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store is down; no decisions possible
                       - holdfast controllers
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store is down; no decisions possible
                       - holdfast controllers
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store is down; no decisions possible
                       - holdfast controllers
  40.00  WORLD        power off a
  40.00  a1           is gone
  40.00  a1           fences app1 in a
  40.00  a2           is gone
  40.00  a2           fences app1 in a
  50.00  WORLD        over: stop the store for 45s
  50.47  controller3  leads, term 2
  50.51  people       are told: resolved: no decisions possible
  50.51  people       are told: resolved: no decisions possible
  50.52  controller3  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 12s
                       - agent a2 silent for 12s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  50.52  controller3  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  50.52  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  50.52  controller2  votes for proposal 1 of app1
  50.52  controller3  votes for proposal 1 of app1
  50.52  controller1  votes for proposal 1 of app1
  50.53  controller3  epoch 2: app1 is active in b, by the votes of controller2, controller3
  50.53  controller3  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  50.53  controller3  app1-1: deploy started, attempt 1 on b1
  50.53  b1           runs deploy for app1-1
  50.53  b1           lets app1 be written in b
  50.53  people       are told: app1 moves to b, and loses at most 18s of writes (measured 2s ago)
  50.54  b2           lets app1 be written in b
  50.83  b1           has done deploy for app1-1
  50.84  controller3  app1-1: deploy succeeded
  50.84  controller3  app1-1: activate started, attempt 1
  50.84  controller3  app1 activated under epoch 2
  50.84  controller3  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  50.84  controller3  app1-1: dns started, attempt 1
  50.85  controller3  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  50.97  controller3  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  50.97  controller3  app1-1: smoke started, attempt 1
  50.98  controller3  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  50.98  controller3  app1-1 ended, succeeded: all steps completed
  50.98  people       are told: app1 runs in b (app1-1, succeeded)
  51.01  people       are told: resolved: no decisions possible
  53.30  customers    1 acknowledged writes of 0s of app1 are not in b
  53.30  customers    write app1 in b again, after 13s500ms without

held    expect a page about "no decisions possible" between 24s and 28s
held    expect app1 stays in a until 50s
held    expect never "lets app1 be written in b" before 50s
held    expect "resolved: no decisions possible" between 50s and 60s
held    expect app1 moves to b after 50s
held    expect app1 is served in the end by b
held    every rule of the safety contract
