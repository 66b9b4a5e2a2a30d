   0.00  WORLD        unready app1 in b for 20s
   1.00  WORLD        stall app1 to b
   6.80  controller1  app1-1: runbook rehearsal begins (drill rehearsal, a to b, epoch 1)
   6.80  controller1  app1-1: database started, attempt 1 on b1
   6.80  controller1  app1-1: files started, attempt 1 on b1
   6.81  b1           runs backup.restore.files for app1-1
   6.81  b1           runs backup.restore.database for app1-1
   8.81  b1           has done backup.restore.files for app1-1
   8.81  b1           has done backup.restore.database for app1-1
   8.81  controller1  app1-1: files succeeded
   8.82  controller1  app1-1: database succeeded
   8.82  controller1  app1-1: deploy started, attempt 1 on c1
   8.82  c1           runs deploy for app1-1
   9.13  controller1  app1-1: deploy failed: exit code 1 on c1: quota exceeded
   9.13  controller1  app1-1: teardown started, attempt 1 on c1
   9.13  c1           runs teardown for app1-1
   9.43  c1           has done teardown for app1-1
   9.43  controller1  app1-1: teardown succeeded
   9.43  controller1  app1-1 ended, failed: deploy failed: exit code 1 on c1: quota exceeded
   9.44  people       are paged: Customers can use app1: drill rehearsal failed (app1-1)
                       - holdfast drill list
  20.00  WORLD        over: unready app1 in b for 20s
  25.00  WORLD        power off a
  25.00  a1           is gone
  25.00  a1           fences app1 in a
  25.00  a2           is gone
  25.00  a2           fences app1 in a
  30.51  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 5.6s
                       - agent a2 silent for 5.8s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  30.51  controller1  failover of app1 to b held: data-loss: would lose 48s of writes after a restore of the newest backup (measured 3s ago); the objective is 30s (to accept it: --accept-loss 2m); readiness: the last rehearsal of b failed: holdfast executions show app1-1 (accept it with --override readiness)
  30.52  people       are paged: Customers cannot use app1: active region a has failed; failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  40.00  WORLD        order failover of app1 accepting 5m
  40.00  ada          is told: denied: readiness: the last rehearsal of b failed: holdfast executions show app1-1 (accept it with --override readiness)
  45.00  WORLD        order failover of app1 accepting 5m overriding readiness
  45.00  controller1  proposal 1: app1 from a to b, failover by ada: as ordered
  45.00  ada          is told: moving app1 to b
  45.00  controller1  votes for proposal 1 of app1
  45.01  controller1  epoch 2: app1 is active in b, by the votes of controller1
  45.01  controller1  app1-2: runbook region-failure begins (manual, a to b, epoch 2)
  45.01  controller1  app1-2: database started, attempt 1 on b1
  45.01  controller1  app1-2: files started, attempt 1 on b1
  45.02  b1           lets app1 be written in b
  45.02  b2           lets app1 be written in b
  45.02  b1           runs backup.restore.database for app1-2
  45.02  b1           runs backup.restore.files for app1-2
  45.04  b1           has done backup.restore.database for app1-2
  45.04  controller1  app1-2: database succeeded
  45.32  b1           has done backup.restore.files for app1-2
  45.33  controller1  app1-2: files succeeded
  45.33  controller1  app1-2: deploy started, attempt 1 on c1
  45.33  c1           runs deploy for app1-2
  45.35  c1           has done deploy for app1-2
  45.35  controller1  app1-2: deploy succeeded
  45.35  controller1  app1-2: activate started, attempt 1
  45.35  controller1  app1 activated under epoch 2
  45.35  controller1  app1-2: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  45.35  controller1  app1-2: dns started, attempt 1
  45.37  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  45.49  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  46.51  controller1  app1-2 ended, succeeded: all steps completed
  46.51  people       are told: app1 runs in b (app1-2, succeeded)
  47.30  customers    49 acknowledged writes of 24s of app1 are not in b
  47.30  customers    write app1 in b again, after 22s500ms without

held    expect "teardown succeeded" before 20s
held    expect a page about "drill rehearsal failed"
held    expect "held: data-loss" between 29s and 40s
held    expect "denied: readiness: the last rehearsal of b failed" between 39s and 42s
held    expect app1 stays in a until 45s
held    expect app1 is served in the end by b
held    every rule of the safety contract
