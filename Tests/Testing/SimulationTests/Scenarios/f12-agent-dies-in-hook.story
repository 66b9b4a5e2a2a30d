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
   5.02  WORLD        kill every agent of b
   5.02  b1           is gone
   5.02  b2           is gone
   5.07  b1           starts
   9.02  b2           starts
  37.31  controller1  app1-1: deploy is in doubt: its response was lost (b1 was restarted before the hook ended); inspection: interrupted on b1
  37.32  people       are paged: Customers cannot use app1: app1-1: deploy needs an operator
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 deploy --reason INC-1
                       - or: skip: the remaining steps run without deploy
                       - holdfast executions skip app1-1 deploy --reason INC-1
                       - or: abort: no further steps start, and it does not go back to a; customers are not served until the move is finished
                       - holdfast executions abort app1-1 --reason INC-1
                       - to see what the step has done:
                       - holdfast executions show app1-1
  40.00  WORLD        order skip of app1
  40.00  controller1  app1-1: deploy skipped by ada: done by hand
  40.00  controller1  app1-1: activate started, attempt 1
  40.00  controller1  app1 activated under epoch 2
  40.00  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  40.00  controller1  app1-1: dns started, attempt 1
  40.00  ada          is told: execution app1-1 has received the command; to follow it: holdfast executions follow app1-1
  40.00  ada          is told: step activate is succeeded; there is nothing to skip
  40.00  ada          is told: step dns is running; wait for it, or abort the execution
  40.00  ada          is told: step smoke has not begun; one that failed or is in doubt can be skipped
  40.01  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  40.12  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  40.12  controller1  app1-1: smoke started, attempt 1
  40.13  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  40.13  controller1  app1-1 ended, succeededWithFailures: deploy was skipped by ada: done by hand
  40.14  people       are told: resolved: app1-1: deploy needs an operator
  40.14  people       are told: app1 runs in b (app1-1, but some steps failed)
  41.30  customers    write app1 in b again, after 36s500ms without

held    expect app1 moves to b between 5s and 15s
held    expect a page about "deploy" before 40s
held    expect never "deploy started, attempt 2"
held    expect "deploy skipped by ada" after 40s
held    expect app1 is served in the end by b
held    every rule of the safety contract
