   6.81  controller1  app1-1: runbook rehearsal begins (drill rehearsal, a to a, epoch 1)
   6.81  controller1  app1-1: rehearse started, attempt 1 on b1
   6.81  WORLD        power off a
   6.81  a1           is gone
   6.81  a1           fences app1 in a
   6.81  a2           is gone
   6.81  a2           fences app1 in a
   6.81  b1           runs rehearse for app1-1
  12.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  12.42  controller1  app1-1 aborted: scenario region-failure on verdict failed takes over
  12.42  controller1  app1-1: rehearse is in doubt: scenario region-failure on verdict failed takes over while it ran
  12.42  controller1  app1-1 ended, aborted: scenario region-failure on verdict failed takes over; in doubt: rehearse
  12.42  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  12.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  13.47  controller3  votes for proposal 1 of app1
  13.47  controller2  votes for proposal 1 of app1
  13.47  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
  13.47  controller1  app1-2: runbook region-failure begins (automatic, a to b, epoch 2)
  13.47  controller1  app1-2: deploy started, attempt 1 on b1
  13.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 3s ago)
  13.48  b1           runs deploy for app1-2
  13.48  b2           lets app1 be written in b
  13.48  b1           lets app1 be written in b
  13.50  b1           has done deploy for app1-2
  13.50  controller1  app1-2: deploy succeeded
  13.50  controller1  app1-2: activate started, attempt 1
  13.50  controller1  app1 activated under epoch 2
  13.50  controller1  app1-2: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  13.50  controller1  app1-2: dns started, attempt 1
  13.52  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  13.64  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  13.64  controller1  app1-2: smoke started, attempt 1
  13.64  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  13.64  controller1  app1-2 ended, succeeded: all steps completed
  13.65  people       are told: app1 runs in b (app1-2, succeeded)
  14.30  customers    1 acknowledged writes of 0s of app1 are not in b
  14.30  customers    write app1 in b again, after 7s500ms without
  15.11  b1           has done rehearse for app1-1

held    expect "runbook rehearsal begins (drill rehearsal"
held    expect no page about "failover held"
held    expect "app1-1 ended, aborted"
held    expect no page about "rehearsal"
held    expect app1 moves to b before 20s
held    expect app1 is served in the end by b
held    every rule of the safety contract
