   5.00  WORLD        order switchover of app1 to b
   5.00  controller1  app1-1: runbook region-failure begins before a is fenced (manual, a to b, epoch 1) by ada: as ordered
   5.00  controller1  app1-1: deploy started, attempt 1 on b1
   5.00  ada          is told: preparing to move app1 to b; it stays active in a meanwhile
   5.00  b1           runs deploy for app1-1
   5.00  WORLD        kill the leader
   5.00  controller1  is gone
   5.05  controller1  starts
   5.08  controller1  leads, term 2
   5.30  b1           has done deploy for app1-1
   5.77  controller1  app1-1: deploy succeeded: done by b1
   5.87  controller1  app1-1 ended, succeeded: all steps completed
   5.87  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
   5.87  a2           fences app1 in a
   5.88  a1           fences app1 in a
   5.88  controller2  votes for proposal 1 of app1
   5.88  controller3  votes for proposal 1 of app1
   5.89  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
   5.89  controller1  app1-2: runbook region-failure begins (manual, a to b, epoch 2)
   5.89  controller1  app1-2: activate started, attempt 1
   5.89  controller1  app1 activated under epoch 2
   5.89  controller1  app1-2: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
   5.89  controller1  app1-2: dns started, attempt 1
   5.89  b2           lets app1 be written in b
   5.89  b1           lets app1 be written in b
   5.90  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
   6.02  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
   6.02  controller1  app1-2: smoke started, attempt 1
   6.03  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
   6.03  controller1  app1-2 ended, succeeded: all steps completed
   6.03  people       are told: app1 runs in b (app1-2, succeeded)
   8.30  customers    write app1 in b again, after 2s500ms without

held    expect never "app1-2: deploy begins"
held    expect app1 moves to b between 5s and 30s
held    expect no page
held    expect app1 is served in the end by b
held    every rule of the safety contract
