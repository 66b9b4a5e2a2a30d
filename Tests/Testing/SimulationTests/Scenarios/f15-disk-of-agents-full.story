   4.00  WORLD        fill the disk of b1 for 20s
   4.00  WORLD        fill the disk of b2 for 20s
   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
   5.00  controller1  is gone
   6.45  controller2  leads, term 2
  10.42  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.42  controller2  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  11.47  controller3  votes for proposal 1 of app1
  11.47  controller2  votes for proposal 1 of app1
  11.47  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  11.47  controller2  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.47  controller2  app1-1: deploy started, attempt 1 on b1
  11.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 1s ago)
  11.48  controller2  app1-1: deploy refused: this agent cannot write its state to disk (agent b1)
  11.48  people       are paged: Customers cannot use app1: app1-1: deploy needs an operator
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 deploy --reason INC-1
                       - or: skip: the remaining steps run without deploy
                       - holdfast executions skip app1-1 deploy --reason INC-1
                       - or: abort: no further steps start, and it does not go back to a; customers are not served until the move is finished
                       - holdfast executions abort app1-1 --reason INC-1
                       - to retry it once the cause is fixed:
                       - holdfast executions retry app1-1 deploy --reason INC-1
  14.36  b2           is gone
  14.45  b1           is gone
  14.50  b1           starts
  15.36  b2           starts
  15.42  controller2  a is unknown for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 12s
                       - agent a2 silent for 12s
                       - b abstains: checks inconclusive
                       - c votes down: 2 of 2 agents see it down
  15.52  controller2  b is degraded for app1
                       - 2 of 2 agents report
                       - a abstains: agents not reporting
                       - c votes up: 2 of 2 agents see it up
  15.53  people       are paged: Customers cannot use app1: active region b is degraded
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 deploy --reason INC-1
                       - or: skip: the remaining steps run without deploy
                       - holdfast executions skip app1-1 deploy --reason INC-1
                       - or: abort: no further steps start, and it does not go back to a; customers are not served until the move is finished
                       - holdfast executions abort app1-1 --reason INC-1
                       - to retry it once the cause is fixed:
                       - holdfast executions retry app1-1 deploy --reason INC-1
  17.43  b1           is gone
  18.33  b2           is gone
  18.43  b1           starts
  21.39  b1           is gone
  21.44  b1           starts
  22.33  b2           starts
  24.00  WORLD        over: fill the disk of b1 for 20s
  24.00  WORLD        over: fill the disk of b2 for 20s
  24.04  b2           lets app1 be written in b
  24.05  b1           lets app1 be written in b
  26.52  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 23s
                       - agent a2 silent for 23s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  30.00  WORLD        order retry of app1
  30.00  controller2  app1-1: deploy tried again by ada: once more
  30.00  controller2  app1-1: deploy started, attempt 2 on b1
  30.00  ada          is told: execution app1-1 has received the command; to follow it: holdfast executions follow app1-1
  30.00  ada          is told: step activate is waiting; only one that failed or is in doubt can be retried
  30.00  ada          is told: step dns is waiting; only one that failed or is in doubt can be retried
  30.00  ada          is told: step smoke is waiting; only one that failed or is in doubt can be retried
  30.00  b1           runs deploy for app1-1
  32.00  b1           has done deploy for app1-1
  32.01  controller2  app1-1: deploy succeeded
  32.01  controller2  app1-1: activate started, attempt 1
  32.01  controller2  app1 activated under epoch 2
  32.01  controller2  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  32.01  controller2  app1-1: dns started, attempt 1
  32.02  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  32.13  controller2  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  32.13  controller2  app1-1: smoke started, attempt 1
  32.15  controller2  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  32.15  controller2  app1-1 ended, succeeded: all steps completed
  32.15  people       are told: app1 runs in b (app1-1, succeeded)
  32.15  people       are told: resolved: app1-1: deploy needs an operator
  32.30  customers    1 acknowledged writes of 0s of app1 are not in b
  32.30  customers    write app1 in b again, after 27s500ms without
  34.12  controller2  b is healthy for app1
                       - 2 of 2 agents report
                       - a abstains: agents not reporting
                       - c votes up: 2 of 2 agents see it up
  34.13  people       are told: resolved: app1: active region b is degraded
  37.22  people       are told: losing one more controller leaves b without failover

held    expect "deploy refused: this agent cannot write its state to disk"
held    expect a page about "deploy needs an operator"
held    expect app1 is not written in b before 24s
held    expect app1 is served in the end by b
held    every rule of the safety contract
