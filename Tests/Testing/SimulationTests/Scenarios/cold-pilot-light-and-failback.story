   1.81  controller1  app1-1: runbook rehearsal begins (drill rehearsal, a to b, epoch 1)
   1.81  controller1  app1-1: database started, attempt 1 on b1
   1.81  controller1  app1-1: files started, attempt 1 on b1
   1.81  b1           runs backup.restore.files for app1-1
   1.82  b1           runs backup.restore.database for app1-1
   1.84  b1           has done backup.restore.database for app1-1
   1.84  controller1  app1-1: database succeeded
   2.11  b1           has done backup.restore.files for app1-1
   2.12  controller1  app1-1: files succeeded
   2.12  controller1  app1-1: deploy started, attempt 1 on c1
   2.12  c1           runs deploy for app1-1
   4.12  c1           has done deploy for app1-1
   4.13  controller1  app1-1: deploy succeeded
   4.13  controller1  app1-1: teardown started, attempt 1 on c1
   4.13  c1           runs teardown for app1-1
   6.13  c1           has done teardown for app1-1
   6.14  controller1  app1-1: teardown succeeded
   6.14  controller1  app1-1 ended, succeeded: all steps completed
  15.00  WORLD        power off a
  15.00  a1           is gone
  15.00  a1           fences app1 in a
  15.00  a2           is gone
  15.00  a2           fences app1 in a
  15.00  controller1  is gone
  16.06  controller2  leads, term 2
  20.42  controller2  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.5s
                       - agent a2 silent for 5.7s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  20.42  controller2  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  20.43  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  22.13  controller3  votes for proposal 1 of app1
  22.14  controller2  votes for proposal 1 of app1
  22.14  controller2  epoch 2: app1 is active in b, by the votes of controller2, controller3
  22.14  controller2  app1-2: runbook region-failure begins (automatic, a to b, epoch 2)
  22.14  controller2  app1-2: database started, attempt 1 on b1
  22.14  controller2  app1-2: files started, attempt 1 on b1
  22.14  b1           runs backup.restore.database for app1-2
  22.14  b1           runs backup.restore.files for app1-2
  22.15  b2           lets app1 be written in b
  22.15  people       are told: app1 moves to b, and loses at most 15s of writes after a restore of the newest backup (measured 2s ago)
  22.15  b1           lets app1 be written in b
  22.16  b1           has done backup.restore.database for app1-2
  22.16  b1           has done backup.restore.files for app1-2
  22.17  controller2  app1-2: database succeeded
  22.18  controller2  app1-2: files succeeded
  22.18  controller2  app1-2: deploy started, attempt 1 on c1
  22.18  c1           runs deploy for app1-2
  22.22  controller2  a is unknown for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 7.3s
                       - agent a2 silent for 7.5s
                       - b abstains: runs no vantage check on it
                       - c votes down: 2 of 2 agents see it down
  24.18  c1           has done deploy for app1-2
  24.19  controller2  app1-2: deploy succeeded
  24.19  controller2  app1-2: activate started, attempt 1
  24.19  controller2  app1 activated under epoch 2
  24.19  controller2  app1-2: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  24.19  controller2  app1-2: dns started, attempt 1
  24.21  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  24.33  controller2  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  24.33  controller2  app1-2 ended, succeeded: all steps completed
  24.33  people       are told: app1 runs in b (app1-2, succeeded)
  26.30  customers    1 acknowledged writes of 0s of app1 are not in b
  26.30  customers    write app1 in b again, after 11s500ms without
  37.21  people       are told: losing one more controller leaves b without failover
  40.00  WORLD        power on a
  40.00  controller1  starts
  40.00  a1           starts
  40.00  a2           starts
  50.32  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - b abstains: runs no vantage check on it
                       - c abstains: runs no vantage check on it
  50.32  people       are told: resolved: app1: active region a has failed
  70.00  WORLD        order failback of app1
  70.00  controller2  proposal 2: app1 from b to a, failback by ada: as ordered
  70.00  ada          is told: moving app1 to a
  70.00  b2           fences app1 in b
  70.00  b1           fences app1 in b
  70.01  controller2  votes for proposal 2 of app1
  70.01  controller3  votes for proposal 2 of app1
  70.01  controller1  votes for proposal 2 of app1
  70.02  controller2  epoch 3: app1 is active in a, by the votes of controller1, controller2, controller3
  70.02  controller2  app1-3: runbook region-failure begins (manual, b to a, epoch 3)
  70.02  controller2  app1-3: database started, attempt 1 on a1
  70.02  controller2  app1-3: files started, attempt 1 on a1
  70.02  a1           runs backup.restore.database for app1-3
  70.02  a1           runs backup.restore.files for app1-3
  70.02  people       are paged: Customers cannot use app1: drill rehearsal is overdue
                       - waiting for: database to finish
                       - to follow its progress:
                       - holdfast executions follow app1-3
  70.02  a2           lets app1 be written in a
  70.02  a1           lets app1 be written in a
  70.04  a1           has done backup.restore.database for app1-3
  70.05  controller2  app1-3: database succeeded
  72.02  a1           has done backup.restore.files for app1-3
  72.03  controller2  app1-3: files succeeded
  72.03  controller2  app1-3: deploy started, attempt 1 on a1
  72.03  a1           runs deploy for app1-3
  72.05  a1           has done deploy for app1-3
  72.06  controller2  app1-3: deploy succeeded
  72.06  controller2  app1-3: activate started, attempt 1
  72.06  controller2  app1 activated under epoch 3
  72.06  controller2  app1-3: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  72.06  controller2  app1-3: dns started, attempt 1
  72.07  controller2  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  72.40  controller2  app1-3: dns succeeded: every authoritative server that can be reached answers the new values
  72.40  controller2  app1-3 ended, succeeded: all steps completed
  72.40  people       are told: app1 runs in a (app1-3, succeeded)
  74.30  customers    write app1 in a again, after 4s500ms without

held    expect "teardown succeeded" before 15s
held    expect no page before 15s
held    expect app1 moves to b between 19s and 30s
held    expect app1 is written in b between 30s and 70s
held    expect never "runbook rehearsal" after 15s
held    expect no page about "overdue" before 70s
held    expect a page about "overdue" after 70s
held    expect app1 is not written in a between 16s and 70s
held    expect app1 is served in the end by a
held    expect app1 loses at most 2s
held    every rule of the safety contract
