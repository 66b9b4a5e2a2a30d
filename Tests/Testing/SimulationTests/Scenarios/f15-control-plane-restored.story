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
   5.02  b2           lets app1 be written in b
   5.02  b1           lets app1 be written in b
   5.03  b1           runs deploy for app1-1
   5.33  b1           has done deploy for app1-1
   5.33  controller1  app1-1: deploy succeeded
   5.33  controller1  app1-1: activate started, attempt 1
   5.33  controller1  app1 activated under epoch 2
   5.33  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
   5.33  controller1  app1-1: dns started, attempt 1
   5.34  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
   5.46  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
   5.46  controller1  app1-1: smoke started, attempt 1
   5.47  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
   5.47  controller1  app1-1 ended, succeeded: all steps completed
   5.48  people       are told: app1 runs in b (app1-1, succeeded)
   8.30  customers    write app1 in b again, after 3s500ms without
  30.00  WORLD        lose the control plane for 10s with a backup of 28s before
  30.00  controller1  is gone
  30.00  controller2  is gone
  30.00  controller3  is gone
  40.00  controller1  restored up to the record before this one by ada, controllers are controller1, controller2, controller3: all was lost
  40.00  controller1  starts
  40.00  controller2  starts
  40.00  controller3  starts
  40.00  WORLD        over: lose the control plane for 10s with a backup of 28s before
  40.02  controller1  leads, term 1700001045
  40.10  b1           fences app1 in b
  40.22  b2           fences app1 in b
  43.12  people       are paged: Customers cannot use app1: the control plane was restored; say which region is active
                       - waiting for: your decision: nothing happens automatically
                       - either: a has the newest data: it takes writes from now on
                       - holdfast declare app1 --active a --reason 'as advised'
                       - or: b has the newest data: it takes writes from now on
                       - holdfast declare app1 --active b --reason 'as advised'
                       - to see what the databases of each region are now:
                       - holdfast agents
  46.00  controller1  proposal 1700001045: app1 from a to b, declared by ada: writes go there
  46.00  ada          is told: app1 will be active in b when all earlier leases have ended (at most 13s from now)
  52.00  ada          is told: that has been declared already: see holdfast status
  52.25  controller1  votes for proposal 1700001045 of app1
  52.25  controller2  votes for proposal 1700001045 of app1
  52.25  controller3  votes for proposal 1700001045 of app1
  52.26  controller1  epoch 1700001045: app1 is active in b, by the votes of controller1, controller2
  52.26  controller1  app1 activated under epoch 1700001045
  52.27  b1           lets app1 be written in b
  52.27  b2           lets app1 be written in b
  52.27  people       are told: resolved: app1: the control plane was restored; say which region is active
  52.30  customers    write app1 in b again, after 12s500ms without
  52.32  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 1700001045
  55.01  people       are told: app1: writes were refused while no controller renewed the leases
  80.00  WORLD        order switchover of app1 to a
  80.00  controller1  proposal 1700001046: app1 from b to a, switchover by ada: as ordered
  80.00  ada          is told: moving app1 to a
  80.00  b1           fences app1 in b
  80.00  b2           fences app1 in b
  80.01  controller1  votes for proposal 1700001046 of app1
  80.01  controller2  votes for proposal 1700001046 of app1
  80.01  controller3  votes for proposal 1700001046 of app1
  80.01  controller1  epoch 1700001046: app1 is active in a, by the votes of controller1, controller2, controller3
  80.01  controller1  app1-1700001045: runbook region-failure begins (manual, b to a, epoch 1700001046)
  80.01  controller1  app1-1700001045: deploy started, attempt 1 on a1
  80.02  a1           lets app1 be written in a
  80.02  a1           runs deploy for app1-1700001045
  80.02  a2           lets app1 be written in a
  82.02  a1           has done deploy for app1-1700001045
  82.03  controller1  app1-1700001045: deploy succeeded
  82.03  controller1  app1-1700001045: activate started, attempt 1
  82.03  controller1  app1 activated under epoch 1700001046
  82.03  controller1  app1-1700001045: activate succeeded: a is active under epoch 1700001046; /active answers 200 there in a moment
  82.03  controller1  app1-1700001045: dns started, attempt 1
  82.03  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 1700001046
  82.36  controller1  app1-1700001045: dns succeeded: every authoritative server that can be reached answers the new values
  82.36  controller1  app1-1700001045: smoke started, attempt 1
  82.38  controller1  app1-1700001045: smoke succeeded: http://app1.example.com/health answers as expected
  82.38  controller1  app1-1700001045 ended, succeeded: all steps completed
  82.39  people       are told: app1 runs in a (app1-1700001045, succeeded)
  83.30  customers    write app1 in a again, after 3s500ms without

held    expect app1 moves to b before 15s
held    expect "restored up to the record before this one" between 39s and 41s
held    expect a page about "say which region is active" between 41s and 60s
held    expect never "lets app1 be written in a" before 80s
held    expect "declared by ada: writes go there" between 41s and 60s
held    expect app1 is written in b
held    expect app1 moves to a after 80s
held    expect app1 is served in the end by a
held    every rule of the safety contract
