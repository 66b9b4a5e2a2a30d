  16.81  controller1  proposal 1: app1 from a to b, switchover by holdfast: drill there-and-back
  16.81  a2           fences app1 in a
  16.82  a1           fences app1 in a
  16.82  controller2  votes for proposal 1 of app1
  16.82  controller3  votes for proposal 1 of app1
  16.82  controller1  votes for proposal 1 of app1
  16.83  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
  16.83  controller1  app1-1: runbook region-failure begins (drill there-and-back, a to b, epoch 2)
  16.83  controller1  app1-1: deploy started, attempt 1 on b1
  16.83  b1           lets app1 be written in b
  16.83  b1           runs deploy for app1-1
  16.84  b2           lets app1 be written in b
  17.13  b1           has done deploy for app1-1
  17.14  controller1  app1-1: deploy succeeded
  17.14  controller1  app1-1: activate started, attempt 1
  17.14  controller1  app1 activated under epoch 2
  17.14  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  17.14  controller1  app1-1: dns started, attempt 1
  17.15  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  17.27  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.27  controller1  app1-1: smoke started, attempt 1
  17.28  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  17.28  controller1  app1-1 ended, succeeded: all steps completed
  17.28  WORLD        power off b
  17.28  b1           is gone
  17.28  b1           fences app1 in b
  17.28  b2           is gone
  17.28  b2           fences app1 in b
  17.29  people       are told: Drill: app1 runs in b (app1-1, succeeded)
  22.92  controller1  b has failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 6.1s
                       - agent b2 silent for 6.1s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  22.92  controller1  proposal 2: app1 from b to a, scenario region-failure on verdict failed
  22.92  people       are paged: Customers cannot use app1: active region b has failed
                       - waiting for: proof that b takes no more writes. Then Holdfast moves it to a automatically; it gives up in 59s
                       - for details on b:
                       - holdfast explain b
  24.28  controller1  votes for proposal 2 of app1
  24.28  controller3  votes for proposal 2 of app1
  24.29  controller2  votes for proposal 2 of app1
  24.29  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  24.29  controller1  app1-2: runbook region-failure begins (automatic, b to a, epoch 3)
  24.29  controller1  app1-2: deploy started, attempt 1 on a1
  24.29  people       are told: Drill: app1: drill there-and-back was cut short
  24.29  people       are told: app1 moves to a, and loses at most 10s of writes (measured 2s ago)
  24.29  a1           runs deploy for app1-2
  24.30  a1           lets app1 be written in a
  24.30  a2           lets app1 be written in a
  24.31  a1           has done deploy for app1-2
  24.32  controller1  app1-2: deploy succeeded
  24.32  controller1  app1-2: activate started, attempt 1
  24.32  controller1  app1 activated under epoch 3
  24.32  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  24.32  controller1  app1-2: dns started, attempt 1
  24.33  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  24.66  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  24.66  controller1  app1-2: smoke started, attempt 1
  24.67  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  24.67  controller1  app1-2 ended, succeeded: all steps completed
  24.68  people       are told: app1 runs in a (app1-2, succeeded)
  26.30  customers    write app1 in a again, after 9s500ms without

held    expect a page about "active region b has failed"
held    expect no page about "failover held"
held    expect app1 is served in the end by a
held    every rule of the safety contract
