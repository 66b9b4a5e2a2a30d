   5.00  WORLD        order switchover of app1 to b
   5.00  controller1  proposal 1: app1 from a to b, switchover by ada: as ordered
   5.00  ada          is told: moving app1 to b
   5.00  a2           fences app1 in a
   5.00  a1           fences app1 in a
   5.01  controller2  votes for proposal 1 of app1
   5.01  controller3  votes for proposal 1 of app1
   5.01  controller1  votes for proposal 1 of app1
   5.02  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
   5.02  controller1  app1-1: runbook region-failure begins (manual, a to b, epoch 2)
   5.02  controller1  app1-1: deploy started, attempt 1 on b1
   5.02  WORLD        order abort of app1
   5.02  b2           lets app1 be written in b
   5.02  b1           lets app1 be written in b
   5.02  controller1  app1-1 aborted by ada: enough
   5.03  b1           runs deploy for app1-1
   5.03  ada          is told: execution app1-1 has received the command; customers are not served until the move is finished: holdfast failover app1 --to b --reason …; or roll back: holdfast switchover app1 --to a --reason …
   5.33  b1           has done deploy for app1-1
   5.33  controller1  app1-1: deploy succeeded
   5.33  controller1  app1-1 ended, aborted: enough
   5.34  people       are paged: Customers cannot use app1: app1-1 ended: aborted
                       - waiting for: an operator to finish the move: nothing happens automatically
                       - to run its runbook again once the cause is fixed:
                       - holdfast failover app1 --to b --reason INC-1
   7.91  controller1  DNS public of app1 drifted: app1.example.com A is 192.0.2.1 under token v=1;app=app1;epoch=1;region=a, wanted is 192.0.2.2
   7.92  people       are paged: Customers cannot use app1: DNS public is not changed, because the last move is not finished
                       - waiting for: an operator to finish the move: nothing happens automatically
                       - to run its runbook again once the cause is fixed:
                       - holdfast failover app1 --to b --reason INC-1
  40.00  WORLD        order switchover of app1 to a
  40.00  controller1  proposal 2: app1 from b to a, switchover by ada: as ordered
  40.00  ada          is told: moving app1 to a
  40.00  b2           fences app1 in b
  40.00  b1           fences app1 in b
  40.01  controller1  votes for proposal 2 of app1
  40.01  controller3  votes for proposal 2 of app1
  40.01  controller2  votes for proposal 2 of app1
  40.02  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller3
  40.02  controller1  app1-2: runbook region-failure begins (manual, b to a, epoch 3)
  40.02  controller1  app1-2: deploy started, attempt 1 on a1
  40.02  a2           lets app1 be written in a
  40.02  a1           runs deploy for app1-2
  40.02  a1           lets app1 be written in a
  40.04  a1           has done deploy for app1-2
  40.05  controller1  app1-2: deploy succeeded
  40.05  controller1  app1-2: activate started, attempt 1
  40.05  controller1  app1 activated under epoch 3
  40.05  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  40.05  controller1  app1-2: dns started, attempt 1
  40.06  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  40.07  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  40.07  controller1  app1-2: smoke started, attempt 1
  40.09  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  40.09  controller1  app1-2 ended, succeeded: all steps completed
  40.09  people       are told: app1 runs in a (app1-2, succeeded)
  40.10  people       are told: resolved: app1-1 ended: aborted
  40.30  customers    write app1 in a again, after 35s500ms without
  47.91  controller1  DNS public of app1 repaired under epoch 3
  47.92  people       are told: resolved: app1: DNS public is not changed, because the last move is not finished

held    expect app1 moves to b between 5s and 10s
held    expect a page about "app1-1 ended: aborted"
held    expect a page about "DNS public is not changed, because the last move is not finished"
held    expect app1 moves to a between 40s and 45s
held    expect app1 is served in the end by a
held    every rule of the safety contract
