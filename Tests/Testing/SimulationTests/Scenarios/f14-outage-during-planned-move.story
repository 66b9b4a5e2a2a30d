   5.00  WORLD        order switchover of app1 to b
   5.00  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
   5.00  ada          is told: moving app1 to b
   5.00  a2           fences app1 in a
   5.00  a1           fences app1 in a
   5.01  controller2  votes for proposal 1 of app1
   5.01  controller3  votes for proposal 1 of app1
   5.01  controller1  votes for proposal 1 of app1
   5.02  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
   5.02  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
   5.02  controller1  app1-1: deploy started, attempt 1 on b1
   5.02  WORLD        power off b
   5.02  b1           is gone
   5.02  b2           is gone
  10.21  controller1  b has failed for app1
                       - 0 of 2 agents report
                       - agent b1 silent for 5.3s
                       - agent b2 silent for 5.3s
                       - a votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.21  controller1  app1-1 aborted: scenario region-failure on verdict failed takes over
  10.21  controller1  proposal 2: app1 from b to a, scenario region-failure on verdict failed
  10.22  people       are paged: Customers cannot use app1: active region b has failed
                       - waiting for: proof that b takes no more writes. Then Holdfast moves it to a automatically; it gives up in 59s
                       - for details on b:
                       - holdfast explain b
  12.16  controller2  votes for proposal 2 of app1
  12.16  controller1  votes for proposal 2 of app1
  12.17  controller3  votes for proposal 2 of app1
  12.17  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller2, controller3
  12.17  controller1  app1-1: deploy is in doubt: epoch 3 took over from epoch 2 while it ran
  12.17  controller1  app1-1 ended, aborted: scenario region-failure on verdict failed takes over; in doubt: deploy
  12.17  controller1  app1-2: runbook region-failure begins (automatic, b to a, epoch 3)
  12.17  controller1  app1-2: deploy started, attempt 1 on a1
  12.18  a2           lets app1 be written in a
  12.18  a1           lets app1 be written in a
  12.18  people       are paged: Customers cannot use app1: app1-1 ended: aborted
                       - waiting for: deploy to finish
                       - to follow its progress:
                       - holdfast executions follow app1-2
  12.18  people       are told: app1 moves to a, and loses at most 9s of writes (measured 2s ago)
  12.18  a1           runs deploy for app1-2
  12.30  customers    write app1 in a again, after 7s500ms without
  12.48  a1           has done deploy for app1-2
  12.49  controller1  app1-2: deploy succeeded
  12.49  controller1  app1-2: activate started, attempt 1
  12.49  controller1  app1 activated under epoch 3
  12.49  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  12.49  controller1  app1-2: dns started, attempt 1
  12.50  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  12.51  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  12.51  controller1  app1-2: smoke started, attempt 1
  12.53  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  12.53  controller1  app1-2 ended, succeeded: all steps completed
  12.53  people       are told: app1 runs in a (app1-2, succeeded)
  12.53  people       are told: resolved: app1-1 ended: aborted

held    expect app1 moves to b between 5s and 10s
held    expect a page about "active region b has failed"
held    expect no page about "failover held"
held    expect app1 moves to a between 9s and 15s
held    expect a page about "app1-1 ended: aborted"
held    expect app1 is served in the end by a
held    every rule of the safety contract
