   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
  10.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.42  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.43  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m
                       - for details on a:
                       - holdfast explain a
  11.47  controller2  votes for proposal 1 of app1
  11.47  controller1  votes for proposal 1 of app1
  11.47  controller3  votes for proposal 1 of app1
  11.48  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2, controller3
  11.48  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.48  controller1  app1-1: drain.a1 started, attempt 1
  11.48  controller1  app1-1: drain.a2 started, attempt 1
  11.48  controller1  app1-1: drain.a1 failed: agent a1 of a is not connected
  11.48  controller1  app1-1: drain.a2 failed: agent a2 of a is not connected
  11.48  b2           lets app1 be written in b
  11.49  people       are told: app1 moves to b, and loses at most 14s of writes (measured 3s ago)
  11.49  b1           lets app1 be written in b
  11.49  people       are paged: Customers cannot use app1: app1-1: drain.a2 needs an operator
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 drain.a1 --reason INC-1
                       - or: skip: the remaining steps run without drain.a1
                       - holdfast executions skip app1-1 drain.a1 --reason INC-1
                       - or: abort: no further steps start, and it does not go back to a; customers are not served until the move is finished
                       - holdfast executions abort app1-1 --reason INC-1
                       - to retry it once the cause is fixed:
                       - holdfast executions retry app1-1 drain.a1 --reason INC-1
  11.49  people       are paged: Customers cannot use app1: app1-1: drain.a1 needs an operator
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 drain.a1 --reason INC-1
                       - or: skip: the remaining steps run without drain.a1
                       - holdfast executions skip app1-1 drain.a1 --reason INC-1
                       - or: abort: no further steps start, and it does not go back to a; customers are not served until the move is finished
                       - holdfast executions abort app1-1 --reason INC-1
                       - to retry it once the cause is fixed:
                       - holdfast executions retry app1-1 drain.a1 --reason INC-1
  45.00  WORLD        order skip of app1
  45.00  controller1  app1-1: drain.a1 skipped by ada: done by hand
  45.00  controller1  app1-1: drain.a2 skipped by ada: done by hand
  45.00  controller1  app1-1: deploy started, attempt 1 on b1
  45.00  ada          is told: execution app1-1 has received the command; to follow it: holdfast executions follow app1-1
  45.00  ada          is told: step deploy is running; wait for it, or abort the execution
  45.00  ada          is told: step activate has not begun; one that failed or is in doubt can be skipped
  45.00  ada          is told: step dns has not begun; one that failed or is in doubt can be skipped
  45.00  ada          is told: step smoke has not begun; one that failed or is in doubt can be skipped
  45.00  b1           runs deploy for app1-1
  45.30  b1           has done deploy for app1-1
  45.31  controller1  app1-1: deploy succeeded
  45.31  controller1  app1-1: activate started, attempt 1
  45.31  controller1  app1 activated under epoch 2
  45.31  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  45.31  controller1  app1-1: dns started, attempt 1
  45.32  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  45.43  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  45.43  controller1  app1-1: smoke started, attempt 1
  45.45  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  45.45  controller1  app1-1 ended, succeededWithFailures: drain.a1 was skipped by ada: done by hand; drain.a2 was skipped by ada: done by hand
  45.45  people       are told: resolved: app1-1: drain.a1 needs an operator
  45.45  people       are told: app1 runs in b (app1-1, but some steps failed)
  47.30  customers    1 acknowledged writes of 0s of app1 are not in b
  47.30  customers    write app1 in b again, after 42s500ms without

held    expect lint warning depends-on-source
held    expect app1 moves to b between 9s and 20s
held    expect a page about "drain" before 45s
held    expect "drain.a2 skipped by ada" after 45s
held    expect app1 is served in the end by b
held    every rule of the safety contract
