  20.00  WORLD        lose the control plane for 10s with a backup of 12s before
  20.00  controller1  is gone
  20.00  controller2  is gone
  20.00  controller3  is gone
  30.00  controller1  restored up to the record before this one by ada, controllers are controller1, controller2, controller3: all was lost
  30.00  controller1  starts
  30.00  controller2  starts
  30.00  controller3  starts
  30.00  WORLD        over: lose the control plane for 10s with a backup of 12s before
  30.02  controller2  leads, term 1700001035
  33.12  people       are paged: Customers may be unable to use app1: the control plane was restored; say which region is active
                       - holdfast status
  36.00  controller2  proposal 1700001035: app1 from a to a, declared by ada: writes go there
  36.00  ada          is told: app1 will be active in a when all earlier leases have ended (at most 13s from now)
  42.00  ada          is told: that has been declared already: see holdfast status
  42.25  controller2  votes for proposal 1700001035 of app1
  42.25  controller1  votes for proposal 1700001035 of app1
  42.26  controller3  votes for proposal 1700001035 of app1
  42.26  controller2  epoch 1700001035: app1 is active in a, by the votes of controller1, controller2
  42.26  controller2  app1 activated under epoch 1700001035
  42.26  people       are told: resolved: app1: the control plane was restored; say which region is active
  42.32  controller2  writes DNS: app1.example.com is 192.0.2.1, epoch 1700001035
  70.00  WORLD        order switchover of app1 to b
  70.00  controller2  proposal 1700001036: app1 from a to b, switchover by ada: as ordered
  70.00  ada          is told: moving app1 to b
  70.01  a2           fences app1 in a
  70.01  a1           fences app1 in a
  70.01  controller2  votes for proposal 1700001036 of app1
  70.01  controller1  votes for proposal 1700001036 of app1
  70.01  controller3  votes for proposal 1700001036 of app1
  70.01  controller2  app1: agent a1 confirms that its fence is closed or back on a lease
  70.02  controller2  app1: agent a2 confirms that its fence is closed or back on a lease
  70.02  controller2  epoch 1700001036: app1 is active in b, by the votes of controller1, controller2
  70.02  controller2  app1-1700001035: runbook region-failure begins (manual, a to b, epoch 1700001036)
  70.02  controller2  app1-1700001035: deploy started, attempt 1 on b1
  70.02  b2           lets app1 be written in b
  70.02  b1           lets app1 be written in b
  70.02  b1           runs deploy for app1-1700001035
  70.32  b1           has done deploy for app1-1700001035
  70.33  controller2  app1-1700001035: deploy succeeded
  70.33  controller2  app1-1700001035: activate started, attempt 1
  70.33  controller2  app1 activated under epoch 1700001036
  70.33  controller2  app1-1700001035: activate succeeded: b is active under epoch 1700001036; /active answers 200 there in a moment
  70.33  controller2  app1-1700001035: dns started, attempt 1
  70.34  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 1700001036
  70.68  controller2  app1-1700001035: dns succeeded: every authoritative server that can be reached answers the new values
  70.68  controller2  app1-1700001035: smoke started, attempt 1
  70.69  controller2  app1-1700001035: smoke succeeded: http://app1.example.com/health answers as expected
  70.69  controller2  app1-1700001035 ended, succeeded: all steps completed
  70.70  people       are told: app1 runs in b (app1-1700001035, succeeded)
  71.03  controller2  app1: the fence of agent b1 may stay open without a lease
  71.03  controller2  app1: the fence of agent b2 may stay open without a lease
  71.30  customers    write app1 in b again, after 1s500ms without

held    expect "declared by ada" before 70s
held    expect never "fences app1 in a" before 70s
held    expect app1 is served in the end by b
held    every rule of the safety contract
