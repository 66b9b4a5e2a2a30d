   5.00  WORLD        order switchover of app1 to b
   5.00  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
   5.00  a2           fences app1 in a
   5.00  ada          is told: moving app1 to b
   5.00  a1           fences app1 in a
   5.01  controller3  votes for proposal 1 of app1
   5.01  controller1  votes for proposal 1 of app1
   5.01  controller2  votes for proposal 1 of app1
   5.01  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller3
   5.01  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
   5.01  controller1  app1-1: deploy started, attempt 1 on b1
   5.02  b1           lets app1 be written in b
   5.02  b2           lets app1 be written in b
   5.02  b1           runs deploy for app1-1
   5.32  b1           has done deploy for app1-1
   5.32  controller1  app1-1: deploy succeeded
   5.32  controller1  app1-1: activate started, attempt 1
   5.32  controller1  app1 activated under epoch 2
   5.32  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
   5.32  controller1  app1-1: dns started, attempt 1
   5.33  WORLD        slow c from dns by 40s for 1s
   6.33  WORLD        over: slow c from dns by 40s for 1s
   7.34  controller1  app1-1: dns failed: its response was lost (the name server did not answer); inspection: it was not done
   8.41  controller1  app1-1: dns started, attempt 2
   8.42  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
   8.54  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
   8.54  controller1  app1-1: smoke started, attempt 1
   8.55  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
   8.55  controller1  app1-1 ended, succeeded: all steps completed
   8.56  people       are told: app1 runs in b (app1-1, succeeded)
  11.30  customers    write app1 in b again, after 6s500ms without
  30.00  WORLD        order failback of app1
  30.00  controller1  proposal 2: app1 from b to a, failback by ada: as ordered
  30.00  ada          is told: moving app1 to a
  30.00  b2           fences app1 in b
  30.01  b1           fences app1 in b
  30.01  controller2  votes for proposal 2 of app1
  30.01  controller1  votes for proposal 2 of app1
  30.01  controller3  votes for proposal 2 of app1
  30.01  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller2
  30.01  controller1  app1-2: runbook region-failure begins (manual, b to a, epoch 3)
  30.01  controller1  app1-2: deploy started, attempt 1 on a1
  30.02  a2           lets app1 be written in a
  30.02  a1           lets app1 be written in a
  30.02  a1           runs deploy for app1-2
  30.04  a1           has done deploy for app1-2
  30.05  controller1  app1-2: deploy succeeded
  30.05  controller1  app1-2: activate started, attempt 1
  30.05  controller1  app1 activated under epoch 3
  30.05  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  30.05  controller1  app1-2: dns started, attempt 1
  30.06  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  30.39  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  30.39  controller1  app1-2: smoke started, attempt 1
  30.41  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  30.41  controller1  app1-2 ended, succeeded: all steps completed
  30.41  people       are told: app1 runs in a (app1-2, succeeded)
  32.30  customers    write app1 in a again, after 2s500ms without
  45.33  dns          refuses what controller1 writes: app1.example.com is 192.0.2.2, epoch 2
                       - a record or token of app1.example.com. is no longer what was read

held    expect app1 moves to b before 15s
held    expect app1 moves to a between 30s and 40s
held    expect "refuses what" after 40s
held    expect app1 is served in the end by a
held    every rule of the safety contract
