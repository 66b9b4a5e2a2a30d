   0.82  controller1  b is unknown for app1
                       - no agent of this region has reported in the last 24 hours
                       - a abstains: runs no vantage check on it
                       - c abstains: runs no vantage check on it
                       - d abstains: runs no vantage check on it
   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
   5.00  controller1  is gone
   6.45  controller3  leads, term 2
  10.42  controller3  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.5s
                       - agent a2 silent for 5.7s
                       - c votes down: 2 of 2 agents see it down
                       - d votes down: 2 of 2 agents see it down
  10.42  controller3  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  12.13  controller3  votes for proposal 1 of app1
  12.14  controller2  votes for proposal 1 of app1
  12.14  controller3  epoch 2: app1 is active in b, by the votes of controller2, controller3
  12.14  controller3  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.14  controller3  app1-1: database started, attempt 1 on c1
  12.14  controller3  app1-1: files started, attempt 1 on c1
  12.15  c1           runs backup.restore.database for app1-1
  12.15  c1           runs backup.restore.files for app1-1
  12.15  people       are told: app1 moves to b, and loses at most 15s of writes after a restore of the newest backup (measured 2s ago)
  12.45  c1           has done backup.restore.database for app1-1
  12.46  controller3  app1-1: database succeeded
  14.15  c1           has done backup.restore.files for app1-1
  14.16  controller3  app1-1: files succeeded
  14.16  controller3  app1-1: deploy started, attempt 1 on c1
  14.16  c1           runs deploy for app1-1
  14.46  c1           lets app1 be written in b
  14.46  c1           has done deploy for app1-1
  14.47  controller3  app1-1: deploy succeeded
  14.47  controller3  app1-1: activate started, attempt 1
  14.47  controller3  app1 activated under epoch 2
  14.47  controller3  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  14.47  controller3  app1-1: dns started, attempt 1
  14.48  controller3  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  14.60  controller3  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  15.61  controller3  app1-1 ended, succeeded: all steps completed
  15.62  people       are told: app1 runs in b (app1-1, succeeded)
  17.30  customers    1 acknowledged writes of 0s of app1 are not in b
  17.30  customers    write app1 in b again, after 12s500ms without
  25.72  controller3  b is healthy for app1
                       - no agent of this region has reported in the last 24 hours
                       - a abstains: agents not reporting
                       - c votes up: 2 of 2 agents see it up
                       - d votes up: 2 of 2 agents see it up
  30.00  WORLD        power on a
  30.00  controller1  starts
  30.00  a1           starts
  30.00  a2           starts
  30.32  controller3  a is unreachable for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 26s
                       - agent a2 silent for 26s
                       - c votes down: 2 of 2 agents see it down
                       - d votes down: 2 of 2 agents see it down
  32.00  WORLD        kill every controller
  32.00  controller1  is gone
  32.00  controller2  is gone
  32.00  controller3  is gone
  32.05  controller1  starts
  32.05  controller2  starts
  33.59  controller2  leads, term 3
  36.00  controller3  starts
  42.86  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - c votes up: 2 of 2 agents see it up
                       - d votes up: 2 of 2 agents see it up
  42.87  people       are told: resolved: app1: active region a has failed
  45.00  WORLD        tamper with the record of app1
  53.67  controller2  DNS public of app1 drifted: app1.example.com A is 203.0.113.66 under token v=1;app=app1;epoch=2;region=b, wanted is 192.0.2.2
  53.68  people       are paged: Customers may be unable to use app1: DNS public drifted; repairing it
                       - holdfast incidents show INC-2
  53.68  controller2  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  53.69  controller2  DNS public of app1 repaired under epoch 2
  53.70  people       are told: resolved: app1: DNS public drifted; repairing it
  56.30  customers    write app1 in b again, after 9s500ms without
  65.00  WORLD        order failback of app1
  65.00  ada          is told: denied: readiness: no agent is known to fence b, so both regions could take writes; once the application there is stopped: --override readiness
  70.00  WORLD        break app1 in b
  71.00  WORLD        order failback of app1 overriding readiness
  71.00  controller2  proposal 2: app1 from b to a, failback by ada: as ordered
  71.00  ada          is told: moving app1 to a
  71.00  controller2  votes for proposal 2 of app1
  71.01  controller3  votes for proposal 2 of app1
  71.01  controller1  votes for proposal 2 of app1
  71.01  controller2  epoch 3: app1 is active in a, by the votes of controller2, controller3
  71.01  controller2  app1-2: runbook region-failure begins (manual, b to a, epoch 3)
  71.01  controller2  app1-2: database started, attempt 1 on a1
  71.01  controller2  app1-2: files started, attempt 1 on a1
  71.02  a2           lets app1 be written in a
  71.02  a1           lets app1 be written in a
  71.02  a1           runs backup.restore.database for app1-2
  71.02  a1           runs backup.restore.files for app1-2
  71.04  a1           has done backup.restore.files for app1-2
  71.04  controller2  app1-2: files succeeded
  73.02  a1           has done backup.restore.database for app1-2
  73.02  controller2  app1-2: database succeeded
  73.02  controller2  app1-2: deploy started, attempt 1 on a1
  73.03  a1           runs deploy for app1-2
  73.33  a1           has done deploy for app1-2
  73.33  controller2  app1-2: deploy succeeded
  73.33  controller2  app1-2: activate started, attempt 1
  73.33  controller2  app1 activated under epoch 3
  73.33  controller2  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  73.33  controller2  app1-2: dns started, attempt 1
  73.35  controller2  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  73.57  controller2  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  73.57  controller2  app1-2 ended, succeeded: all steps completed
  73.58  people       are told: app1 runs in a (app1-2, succeeded)
  74.30  customers    write app1 in a again, after 4s500ms without
  75.07  controller2  b is unknown for app1
                       - no agent of this region has reported in the last 24 hours
                       - a abstains: runs no vantage check on it
                       - c abstains: runs no vantage check on it
                       - d abstains: runs no vantage check on it

held    expect no page before 5s
held    expect app1 moves to b between 9s and 20s
held    expect "b is healthy" before 65s
held    expect "repaired under epoch 2" between 45s and 65s
held    expect "no agent is known to fence b" between 64s and 67s
held    expect app1 stays in b between 20s and 70s
held    expect app1 is served in the end by a
held    every rule of the safety contract
