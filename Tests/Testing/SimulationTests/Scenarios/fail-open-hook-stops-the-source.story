  10.00  WORLD        order switchover of app1 to b
  10.00  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
  10.00  ada          is told: moving app1 to b
  10.00  a2           fences app1 in a
  10.01  a1           fences app1 in a
  10.01  controller1  app1: agent a2 confirms that its fence is closed or back on a lease
  10.01  controller1  votes for proposal 1 of app1
  10.01  controller2  votes for proposal 1 of app1
  10.01  controller3  votes for proposal 1 of app1
  10.02  controller1  app1: agent a1 confirms that its fence is closed or back on a lease
  10.02  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
  10.02  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
  10.02  controller1  app1-1: deploy started, attempt 1 on b1
  10.03  b1           runs deploy for app1-1
  10.03  b2           lets app1 be written in b
  10.03  b1           lets app1 be written in b
  10.33  b1           has done deploy for app1-1
  10.33  controller1  app1-1: deploy succeeded
  10.33  controller1  app1-1: activate started, attempt 1
  10.33  controller1  app1 activated under epoch 2
  10.33  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  10.33  controller1  app1-1: dns started, attempt 1
  10.34  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  10.46  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  10.46  controller1  app1-1: smoke started, attempt 1
  10.47  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  10.47  controller1  app1-1 ended, succeeded: all steps completed
  10.47  people       are told: app1 runs in b (app1-1, succeeded)
  11.03  controller1  app1: the fence of agent b2 may stay open without a lease
  11.04  controller1  app1: the fence of agent b1 may stay open without a lease
  11.30  customers    write app1 in b again, after 1s500ms without
  40.00  WORLD        cut b from everything
  46.32  controller1  b has failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 7.3s
                       - agent b2 silent for 7.3s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  46.32  controller1  proposal 2: app1 from b to a, scenario region-failure on verdict failed
  46.32  controller1  votes for proposal 2 of app1
  46.32  people       are paged: Customers cannot use app1: active region b has failed
                       - waiting for: proof that b takes no more writes. Then Holdfast moves it to a automatically; it gives up in 1m5s
                       - for details on b:
                       - holdfast explain b
  46.32  controller3  votes for proposal 2 of app1
  46.33  controller1  app1: the fencing hook power-off begins on a1
  46.33  a1           runs power-off for app1-p2
  46.35  b1           is gone
  46.35  b1           fences app1 in b
  46.35  b2           is gone
  46.35  b2           fences app1 in b
  46.35  controller2  is gone
  46.35  a1           has done power-off for app1-p2
  46.36  controller1  app1: the fencing hook succeeded
  46.36  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  46.36  controller1  app1-2: runbook region-failure begins (automatic, b to a, epoch 3)
  46.36  controller1  app1-2: deploy started, attempt 1 on a1
  46.37  a1           runs deploy for app1-2
  46.37  people       are told: app1 moves to a, and loses at most 7s of writes (measured 1s ago)
  46.37  a1           lets app1 be written in a
  46.37  a2           lets app1 be written in a
  48.37  a1           has done deploy for app1-2
  48.37  controller1  app1-2: deploy succeeded
  48.37  controller1  app1-2: activate started, attempt 1
  48.37  controller1  app1 activated under epoch 3
  48.37  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  48.37  controller1  app1-2: dns started, attempt 1
  48.38  controller1  app1: the fence of agent a1 may stay open without a lease
  48.38  controller1  app1: the fence of agent a2 may stay open without a lease
  48.38  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  48.71  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  48.71  controller1  app1-2: smoke started, attempt 1
  48.72  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  48.72  controller1  app1-2 ended, succeeded: all steps completed
  48.73  people       are told: app1 runs in a (app1-2, succeeded)
  50.30  customers    1 acknowledged writes of 0s of app1 are not in a
  50.30  customers    write app1 in a again, after 10s500ms without
  66.35  controller2  starts
  66.35  b1           starts
  66.35  b2           starts

held    expect app1 moves to b between 10s and 14s
held    expect never "power-off" before 40s
held    expect "power-off" after 40s
held    expect app1 moves to a between 44s and 65s
held    expect app1 is served in the end by a
held    every rule of the safety contract
