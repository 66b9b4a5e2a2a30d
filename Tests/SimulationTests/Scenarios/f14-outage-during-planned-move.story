   5.00  WORLD        order switchover of app1 to b
   5.00  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
   5.00  ada          is told: moving app1 to b
   5.13  a2           fences app1 in a
   5.33  a1           fences app1 in a
   5.34  controller1  votes for proposal 1 of app1
   5.34  controller2  votes for proposal 1 of app1
   5.34  controller3  votes for proposal 1 of app1
   5.34  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2, controller3
   5.34  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
   5.34  controller1  app1-1: deploy begins, try 1 on b1
   5.34  WORLD        power off b
   5.34  b1           is gone
   5.34  b2           is gone
  11.22  controller1  b is failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 6.3s
                       - agent b2 silent for 6.6s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  11.22  controller1  app1-1 aborted: scenario region-failure on verdict failed takes over
  11.22  controller1  proposal 2: app1 from b to a, scenario region-failure on verdict failed
  11.22  people       are paged: Customers cannot use app1: active region b is failed
                       - waits for: proof that b takes no more writes. Then Holdfast moves it to a automatically; it gives up in 1m
                       - to see the evidence about b:
                       - holdfast explain b
  11.22  controller1  votes for proposal 2 of app1
  11.22  controller3  votes for proposal 2 of app1
  11.22  controller2  votes for proposal 2 of app1
  11.23  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  11.23  controller1  app1-1: deploy is in doubt: epoch 3 took over from epoch 2 while it ran
  11.23  controller1  app1-1 ended, aborted: scenario region-failure on verdict failed takes over; in doubt: deploy
  11.23  controller1  app1-2: runbook region-failure begins (automatic, b to a, epoch 3)
  11.23  controller1  app1-2: deploy begins, try 1 on a1
  11.24  people       are paged: Customers cannot use app1: app1-1 ended: aborted
                       - waits for: deploy to end (try 1)
                       - to watch it:
                       - holdfast executions follow app1-2
  11.24  a1           runs deploy for app1-2
  11.24  people       are told: app1 moves to a, and loses at most 9s of writes (measured 2s ago)
  11.24  a1           lets app1 be written in a
  11.30  customers    write app1 in a again, after 6s without
  11.54  a1           has done deploy for app1-2
  11.54  controller1  app1-2: deploy succeeded
  11.54  controller1  app1-2: activate begins, try 1
  11.54  controller1  app1 activated under epoch 3
  11.54  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  11.54  controller1  app1-2: dns begins, try 1
  11.56  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  11.57  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  11.57  controller1  app1-2: smoke begins, try 1
  11.58  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  11.58  controller1  app1-2 ended, succeeded: every step is done
  11.59  people       are told: app1 runs in a (app1-2, succeeded)
  11.59  people       are told: resolved: app1-1 ended: aborted
  12.13  a2           lets app1 be written in a

held    expect app1 moves to b between 5s and 10s
held    expect a page about "active region b is failed"
held    expect no page about "failover held"
held    expect app1 moves to a between 9s and 15s
held    expect a page about "app1-1 ended: aborted"
held    expect app1 is served in the end by a
held    every rule of the safety contract
