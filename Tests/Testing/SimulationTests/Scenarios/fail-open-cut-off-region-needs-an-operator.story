  10.00  WORLD        cut a from everything for 60s
  11.50  controller2  leads, term 2
  16.62  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 7.3s
                       - agent a2 silent for 7.5s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  16.62  controller2  failover of app1 to b held: fencing: a may still take writes: a1, a2 cannot confirm that their fences are closed; make sure that the hosts and any managed database in a are stopped, then fail over with --source-stopped a
  16.63  people       are paged: Customers cannot use app1: active region a has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: make sure that a is stopped, or both regions take writes; then continue in b: at most 14s of writes (measured 2s ago) stay behind in a, and are lost unless you recover them later; the plan allows 10m
                       - holdfast failover app1 --source-stopped a --reason INC-1
                       - for details on a:
                       - holdfast explain a
  50.00  WORLD        order shutdown of app1
  50.00  a1           is gone
  50.00  a1           fences app1 in a
  50.00  a2           is gone
  50.00  a2           fences app1 in a
  50.00  controller1  is gone
  50.00  controller2  proposal 1: app1 from a to b, failover by ada: it is off
  50.00  ada          is told: moving app1 to b
  50.00  controller2  votes for proposal 1 of app1
  50.00  controller3  votes for proposal 1 of app1
  50.01  controller2  app1: ada states that a is stopped
  50.01  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  50.01  controller2  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
  50.01  controller2  app1-1: deploy started, attempt 1 on b1
  50.01  b1           runs deploy for app1-1
  50.01  b1           lets app1 be written in b
  50.01  b2           lets app1 be written in b
  50.31  b1           has done deploy for app1-1
  50.31  controller2  app1-1: deploy succeeded
  50.31  controller2  app1-1: activate started, attempt 1
  50.31  controller2  app1 activated under epoch 2
  50.31  controller2  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  50.31  controller2  app1-1: dns started, attempt 1
  50.32  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  50.44  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  50.44  controller2  app1-1: smoke started, attempt 1
  50.45  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  50.45  controller2  app1-1 ended, succeeded: all steps completed
  50.46  people       are told: app1 runs in b (app1-1, succeeded)
  51.02  controller2  app1: the fence of agent b1 may stay open without a lease
  51.03  controller2  app1: the fence of agent b2 may stay open without a lease
  53.30  customers    1 acknowledged writes of 0s of app1 are not in b
  53.30  customers    write app1 in b again, after 43s500ms without
  70.00  WORLD        over: cut a from everything for 60s
  70.00  controller1  starts
  70.00  a1           starts
  70.00  a2           starts
  70.20  controller2  app1: agent a2 confirms that its fence is closed or back on a lease
  70.22  controller2  a is unreachable for app1
                       - 1 of 2 agents report
                       - agent a1 silent for 1m1s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  70.71  controller2  app1: agent a1 confirms that its fence is closed or back on a lease
  80.62  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  80.62  people       are told: resolved: app1: active region a has failed

held    expect app1 stays in a until 50s
held    expect never "fences app1 in a" before 49s
held    expect "--source-stopped a" before 50s
held    expect app1 moves to b between 50s and 55s
held    expect never "lets app1 be written in a"
held    expect app1 is served in the end by b
held    every rule of the safety contract
