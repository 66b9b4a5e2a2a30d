  16.81  controller1  proposal 1: app1 from a to b, switchover by holdfast: drill there-and-back
  17.13  a2           fences app1 in a
  17.34  a1           fences app1 in a
  17.34  controller3  votes for proposal 1 of app1
  17.34  controller1  votes for proposal 1 of app1
  17.34  controller2  votes for proposal 1 of app1
  17.35  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller3
  17.35  controller1  app1-1: runbook region-failure begins (drill there-and-back, a to b, epoch 2)
  17.35  controller1  app1-1: deploy begins, try 1 on b1
  17.35  b1           runs deploy for app1-1
  17.36  b1           lets app1 be written in b
  17.65  b1           has done deploy for app1-1
  17.66  controller1  app1-1: deploy succeeded
  17.66  controller1  app1-1: activate begins, try 1
  17.66  controller1  app1 activated under epoch 2
  17.66  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  17.66  controller1  app1-1: dns begins, try 1
  17.67  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  17.70  b2           lets app1 be written in b
  17.78  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.78  controller1  app1-1: smoke begins, try 1
  17.80  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  17.80  controller1  app1-1 ended, succeeded: every step is done
  17.80  WORLD        power off b
  17.80  b1           is gone
  17.80  b1           fences app1 in b
  17.80  b2           is gone
  17.80  b2           fences app1 in b
  17.80  people       are told: Drill: app1 runs in b (app1-1, succeeded)
  23.22  controller1  b is failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 5.9s
                       - agent b2 silent for 5.5s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  23.22  controller1  proposal 2: app1 from b to a, scenario region-failure on verdict failed
  23.23  people       are paged: Customers cannot use app1: active region b is failed
                       - waits for: proof that b takes no more writes. Then Holdfast moves it to a automatically; it gives up in 59s
                       - to see the evidence about b:
                       - holdfast explain b
  24.91  controller1  votes for proposal 2 of app1
  24.91  controller3  votes for proposal 2 of app1
  24.91  controller2  votes for proposal 2 of app1
  24.92  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  24.92  controller1  app1-2: runbook region-failure begins (automatic, b to a, epoch 3)
  24.92  controller1  app1-2: deploy begins, try 1 on a1
  24.92  people       are told: app1 moves to a, and loses at most 8s of writes (measured 1s ago)
  24.92  people       are told: Drill: app1: drill there-and-back was cut short
  24.92  a1           runs deploy for app1-2
  24.93  a1           lets app1 be written in a
  24.94  a1           has done deploy for app1-2
  24.94  controller1  app1-2: deploy succeeded
  24.94  controller1  app1-2: activate begins, try 1
  24.94  controller1  app1 activated under epoch 3
  24.94  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  24.94  controller1  app1-2: dns begins, try 1
  24.96  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  25.13  a2           lets app1 be written in a
  25.29  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  25.29  controller1  app1-2: smoke begins, try 1
  25.30  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  25.30  controller1  app1-2 ended, succeeded: every step is done
  25.30  people       are told: app1 runs in a (app1-2, succeeded)
  26.30  customers    write app1 in a again, after 9s without

held    expect a page about "active region b is failed"
held    expect no page about "failover held"
held    expect app1 is served in the end by a
held    every rule of the safety contract
