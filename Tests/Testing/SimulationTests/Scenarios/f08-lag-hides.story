   5.00  WORLD        stall app1 to b
  35.00  WORLD        power off a
  35.00  a1           is gone
  35.00  a1           fences app1 in a
  35.00  a2           is gone
  35.00  a2           fences app1 in a
  35.00  controller1  is gone
  36.30  controller2  leads, term 2
  40.42  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  40.42  controller2  failover of app1 to b held: data-loss: would lose 43s of writes (measured 2s ago); the objective is 20s (to accept it: --accept-loss 2m)
  40.42  people       are paged: Customers cannot use app1: active region a has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 43s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 20s
                       - holdfast failover app1 --accept-loss 2m --reason INC-1
                       - to continue in b:
                       - holdfast failover app1 --accept-loss 2m --reason INC-1
  60.00  WORLD        order failover of app1 to b
  60.00  ada          is told: denied: data-loss: would lose 1m3s of writes (measured 2s ago); the objective is 20s (to accept it: --accept-loss 3m)
  65.00  WORLD        order failover of app1 to b accepting 2m
  65.00  controller2  proposal 1: app1 from a to b, failover by ada: as ordered
  65.00  ada          is told: moving app1 to b
  65.00  controller3  votes for proposal 1 of app1
  65.00  controller2  votes for proposal 1 of app1
  65.01  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  65.01  controller2  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
  65.01  controller2  app1-1: deploy started, attempt 1 on b1
  65.02  b1           runs deploy for app1-1
  65.02  b1           lets app1 be written in b
  65.02  b2           lets app1 be written in b
  65.04  b1           has done deploy for app1-1
  65.04  controller2  app1-1: deploy succeeded
  65.04  controller2  app1-1: activate started, attempt 1
  65.04  controller2  app1 activated under epoch 2
  65.04  controller2  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  65.04  controller2  app1-1: dns started, attempt 1
  65.05  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  65.16  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  65.16  controller2  app1-1: smoke started, attempt 1
  65.18  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  65.18  controller2  app1-1 ended, succeeded: all steps completed
  65.18  people       are told: app1 runs in b (app1-1, succeeded)
  65.30  customers    61 acknowledged writes of 30s of app1 are not in b
  65.30  customers    write app1 in b again, after 30s500ms without
  80.12  people       are told: losing one more controller leaves b without failover
  81.02  people       are told: app1: the loss of b would cost 47s of writes now; the objective is 20s

held    expect app1 stays in a until 64s
held    expect "held: data-loss: would lose" between 39s and 55s
held    expect a page about "would lose"
held    expect app1 moves to b between 65s and 70s
held    expect app1 loses at most 2m
held    expect app1 is served in the end by b
held    every rule of the safety contract
