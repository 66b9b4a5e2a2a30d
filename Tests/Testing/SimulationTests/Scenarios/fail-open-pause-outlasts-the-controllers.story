   5.00  WORLD        order pause of app1
   5.00  controller1  app1: paused by ada, with alerts muted until 2023-11-15T02:30:09.223Z: maintenance
   5.00  ada          is told: paused app1: nothing moves until holdfast resume, and expected alerts are muted until 2023-11-15T02:30:09.223Z
   5.13  controller1  app1: the fence of agent a2 may stay open without a lease
   5.33  controller1  app1: the fence of agent a1 may stay open without a lease
  10.00  WORLD        cut a from h1 h2 h3 for 40s
  14.41  controller1  a is isolated for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.1s
                       - agent a2 silent for 5.3s
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  50.00  WORLD        over: cut a from h1 h2 h3 for 40s
  60.12  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  70.00  WORLD        order resumption of app1
  70.00  controller1  app1: resumed by ada: it is done
  70.00  ada          is told: resumed app1
  70.38  controller1  app1: agent a1 confirms that its fence is closed or back on a lease
  70.45  controller1  app1: agent a2 confirms that its fence is closed or back on a lease
  95.00  WORLD        cut a from everything
  99.38  a1           fences app1 in a
  99.44  a2           fences app1 in a
 101.61  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 7.3s
                       - agent a2 silent for 7.2s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
 101.61  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
 101.62  people       are paged: Customers cannot use app1: active region a has failed (flapping: 2 times in 1m27s)
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
 101.62  controller1  votes for proposal 1 of app1
 101.62  controller3  votes for proposal 1 of app1
 101.62  controller2  votes for proposal 1 of app1
 101.63  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller3
 101.63  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
 101.63  controller1  app1-1: deploy started, attempt 1 on b1
 101.63  b1           lets app1 be written in b
 101.63  b2           lets app1 be written in b
 101.63  people       are told: app1 moves to b, and loses at most 14s of writes (measured 1s ago)
 101.63  b1           runs deploy for app1-1
 101.93  b1           has done deploy for app1-1
 101.94  controller1  app1-1: deploy succeeded
 101.94  controller1  app1-1: activate started, attempt 1
 101.94  controller1  app1 activated under epoch 2
 101.94  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
 101.94  controller1  app1-1: dns started, attempt 1
 101.95  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
 102.07  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
 102.07  controller1  app1-1: smoke started, attempt 1
 102.08  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
 102.08  controller1  app1-1 ended, succeeded: all steps completed
 102.08  people       are told: app1 runs in b (app1-1, succeeded)
 104.30  customers    1 acknowledged writes of 0s of app1 are not in b
 104.30  customers    write app1 in b again, after 9s500ms without

held    expect never "fences app1 in a" before 95s
held    expect app1 is written in a between 40s and 50s
held    expect no page before 95s
held    expect app1 moves to b between 99s and 115s
held    every rule of the safety contract
