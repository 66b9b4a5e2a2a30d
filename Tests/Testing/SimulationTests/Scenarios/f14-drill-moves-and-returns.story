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
  17.29  people       are told: Drill: app1 runs in b (app1-1, succeeded)
  17.30  customers    write app1 in b again, after 500ms without
  27.31  controller1  proposal 2: app1 from b to a, failback by holdfast: the end of drill there-and-back
  27.31  b1           fences app1 in b
  27.32  b2           fences app1 in b
  27.32  controller3  votes for proposal 2 of app1
  27.32  controller1  votes for proposal 2 of app1
  27.33  controller2  votes for proposal 2 of app1
  27.33  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  27.33  controller1  app1-2: runbook region-failure begins (drill there-and-back, b to a, epoch 3)
  27.33  controller1  app1-2: deploy started, attempt 1 on a1
  27.33  a1           lets app1 be written in a
  27.33  a1           runs deploy for app1-2
  27.33  a2           lets app1 be written in a
  27.35  a1           has done deploy for app1-2
  27.36  controller1  app1-2: deploy succeeded
  27.36  controller1  app1-2: activate started, attempt 1
  27.36  controller1  app1 activated under epoch 3
  27.36  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  27.36  controller1  app1-2: dns started, attempt 1
  27.37  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  27.70  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  27.70  controller1  app1-2: smoke started, attempt 1
  27.71  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  27.71  controller1  app1-2 ended, succeeded: all steps completed
  27.72  people       are told: Drill: app1 runs in a (app1-2, succeeded)
  29.30  customers    write app1 in a again, after 2s without

held    expect app1 moves to b between 10s and 40s
held    expect app1 moves to a between 20s and 70s
held    expect no page
held    expect app1 is served in the end by a
held    every rule of the safety contract
