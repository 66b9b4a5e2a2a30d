   5.00  WORLD        stop the gauge of app1 in b
   6.00  WORLD        stall app1 to b
  10.00  WORLD        kill every controller
  10.00  controller1  is gone
  10.00  controller2  is gone
  10.00  controller3  is gone
  10.05  controller2  starts
  11.00  controller1  starts
  11.02  controller1  leads, term 2
  14.00  controller3  starts
  40.00  WORLD        power off a
  40.00  a1           is gone
  40.00  a1           fences app1 in a
  40.00  a2           is gone
  40.00  a2           fences app1 in a
  45.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  45.42  controller1  failover of app1 to b held: data-loss: the loss is unknown: check ready has not reported how far b is behind; just after a start, try again in a moment (accept it with --override unknown-loss)
  45.43  people       are paged: Customers cannot use app1: active region a has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: it is unknown how many writes stay behind in a
                       - holdfast failover app1 --override unknown-loss --reason INC-1
                       - to see whether the standby reports its replication lag:
                       - holdfast objectives app1
  60.00  WORLD        order failover of app1 to b accepting 2m
  60.00  ada          is told: denied: data-loss: the loss is unknown: check ready has not reported how far b is behind; just after a start, try again in a moment (accept it with --override unknown-loss)
  65.00  WORLD        order failover of app1 to b accepting unknown loss
  65.00  controller1  proposal 1: app1 from a to b, failover by ada: as ordered
  65.00  controller3  votes for proposal 1 of app1
  65.00  ada          is told: moving app1 to b
  65.00  controller2  votes for proposal 1 of app1
  65.01  controller1  votes for proposal 1 of app1
  65.01  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
  65.01  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
  65.01  controller1  app1-1: deploy started, attempt 1 on b1
  65.02  b1           lets app1 be written in b
  65.02  b2           lets app1 be written in b
  65.02  b1           runs deploy for app1-1
  65.04  b1           has done deploy for app1-1
  65.04  controller1  app1-1: deploy succeeded
  65.04  controller1  app1-1: activate started, attempt 1
  65.04  controller1  app1 activated under epoch 2
  65.04  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  65.04  controller1  app1-1: dns started, attempt 1
  65.05  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  65.17  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  65.17  controller1  app1-1: smoke started, attempt 1
  65.18  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  65.18  controller1  app1-1 ended, succeeded: all steps completed
  65.19  people       are told: app1 runs in b (app1-1, succeeded)
  65.30  customers    69 acknowledged writes of 34s of app1 are not in b
  65.30  customers    write app1 in b again, after 25s500ms without
  81.11  people       are told: app1: the loss of b would cost 43s of writes now; the objective is 20s

held    expect app1 stays in a until 64s
held    expect "held: data-loss: the loss is unknown" between 44s and 55s
held    expect a page about "the loss is unknown"
held    expect "denied: data-loss" between 59s and 61s
held    expect app1 moves to b between 65s and 70s
held    expect app1 is served in the end by b
held    every rule of the safety contract
