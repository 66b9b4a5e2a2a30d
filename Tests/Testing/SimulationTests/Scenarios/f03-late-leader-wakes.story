   5.00  WORLD        power off a for 10s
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
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  11.47  controller1  votes for proposal 1 of app1
  11.47  controller2  votes for proposal 1 of app1
  11.47  controller3  votes for proposal 1 of app1
  11.47  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
  11.47  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.47  controller1  app1-1: deploy started, attempt 1 on b1
  11.48  b1           runs deploy for app1-1
  11.48  b1           lets app1 be written in b
  11.48  b2           lets app1 be written in b
  11.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 1s ago)
  11.78  b1           has done deploy for app1-1
  11.78  controller1  app1-1: deploy succeeded
  11.78  controller1  app1-1: activate started, attempt 1
  11.78  controller1  app1 activated under epoch 2
  11.78  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.78  controller1  app1-1: dns started, attempt 1
  11.79  WORLD        freeze the leader for 40s
  13.52  controller2  leads, term 2
  13.53  controller2  app1-1: dns interrupted
  13.53  controller2  app1-1: dns started, attempt 2
  13.54  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  13.66  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  13.66  controller2  app1-1: smoke started, attempt 1
  13.67  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  13.67  controller2  app1-1 ended, succeeded: all steps completed
  13.67  people       are told: app1 runs in b (app1-1, succeeded)
  14.30  customers    1 acknowledged writes of 0s of app1 are not in b
  14.30  customers    write app1 in b again, after 9s500ms without
  15.00  a1           starts
  15.00  a2           starts
  15.00  WORLD        over: power off a for 10s
  15.52  controller2  a is unknown for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 12s
                       - agent a2 silent for 12s
                       - b abstains: checks inconclusive
                       - c votes down: 2 of 2 agents see it down
  25.72  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  25.72  people       are told: resolved: app1: active region a has failed
  31.52  people       are paged: Customers can use app1: controller controller1 in beside-controller1 is down or cut off; losing one more controller leaves b without failover
                       - systemctl start holdfast-controller
  35.00  WORLD        order failback of app1
  35.00  controller2  proposal 2: app1 from b to a, failback by ada: as ordered
  35.00  ada          is told: moving app1 to a
  35.00  b2           fences app1 in b
  35.01  b1           fences app1 in b
  35.01  controller2  votes for proposal 2 of app1
  35.01  controller3  votes for proposal 2 of app1
  35.02  controller2  epoch 3: app1 is active in a, by the votes of controller2, controller3
  35.02  controller2  app1-2: runbook region-failure begins (manual, b to a, epoch 3)
  35.02  controller2  app1-2: deploy started, attempt 1 on a1
  35.02  people       are told: resolved: losing one more controller leaves b without failover
  35.02  a1           runs deploy for app1-2
  35.02  a2           lets app1 be written in a
  35.02  a1           lets app1 be written in a
  35.04  a1           has done deploy for app1-2
  35.05  controller2  app1-2: deploy succeeded
  35.05  controller2  app1-2: activate started, attempt 1
  35.05  controller2  app1 activated under epoch 3
  35.05  controller2  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  35.05  controller2  app1-2: dns started, attempt 1
  35.06  controller2  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  35.40  controller2  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  35.40  controller2  app1-2: smoke started, attempt 1
  35.41  controller2  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  35.41  controller2  app1-2 ended, succeeded: all steps completed
  35.42  people       are told: app1 runs in a (app1-2, succeeded)
  38.30  customers    write app1 in a again, after 3s500ms without
  50.12  people       are paged: Customers can use app1: controller controller1 in beside-controller1 is down or cut off; losing one more controller leaves a without failover (flapping: 2 times in 18s)
                       - systemctl start holdfast-controller
  51.79  WORLD        over: freeze the leader for 40s
  51.79  dns          refuses what controller1 writes: app1.example.com is 192.0.2.2, epoch 2
                       - a record or token of app1.example.com. is no longer what was read
  52.12  people       are told: resolved: losing one more controller leaves a without failover

held    expect app1 moves to b before 15s
held    expect app1 moves to a between 35s and 45s
held    expect "refuses what" after 50s
held    expect app1 is served in the end by a
held    every rule of the safety contract
