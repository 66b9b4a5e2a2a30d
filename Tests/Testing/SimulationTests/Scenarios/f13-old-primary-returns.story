   5.00  WORLD        power off a for 30s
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
  10.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  11.47  controller3  votes for proposal 1 of app1
  11.47  controller2  votes for proposal 1 of app1
  11.47  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  11.47  controller2  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.47  controller2  app1-1: deploy started, attempt 1 on b1
  11.48  b1           runs deploy for app1-1
  11.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 1s ago)
  11.48  b2           lets app1 be written in b
  11.48  b1           lets app1 be written in b
  11.78  b1           has done deploy for app1-1
  11.78  controller2  app1-1: deploy succeeded
  11.78  controller2  app1-1: activate started, attempt 1
  11.78  controller2  app1 activated under epoch 2
  11.78  controller2  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.78  controller2  app1-1: dns started, attempt 1
  11.80  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  11.92  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  11.92  controller2  app1-1: smoke started, attempt 1
  11.93  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  11.93  controller2  app1-1 ended, succeeded: all steps completed
  11.93  people       are told: app1 runs in b (app1-1, succeeded)
  14.30  customers    1 acknowledged writes of 0s of app1 are not in b
  14.30  customers    write app1 in b again, after 9s500ms without
  26.52  people       are told: losing one more controller leaves b without failover
  35.00  controller1  starts
  35.00  a1           starts
  35.00  a2           starts
  35.00  WORLD        over: power off a for 30s
  35.22  controller2  a is unreachable for app1
                       - 1 of 2 agents report
                       - agent a2 silent for 32s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  46.12  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  46.12  people       are told: resolved: app1: active region a has failed

held    expect app1 moves to b between 9s and 20s
held    expect app1 is not written in a after 5s
held    expect never "lets app1 be written in a"
held    expect app1 is served in the end by b
held    every rule of the safety contract
