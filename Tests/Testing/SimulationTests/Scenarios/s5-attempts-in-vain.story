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
  10.42  WORLD        unready app1 in b for 5s
  10.43  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 1m30s
                       - for details on a:
                       - holdfast explain a
  12.71  controller1  proposal 1 of app1 closed: readiness: checks of b are down: ready (accept it with --override readiness)
  12.71  people       are paged: Customers cannot use app1: move from a to b given up
                       - waiting for: the scenario region-failure, which starts automatically
                       - for details on a:
                       - holdfast explain a
  12.72  controller1  failover of app1 to b held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:14.643Z, 1 in a row were abandoned; the next may begin at 2023-11-14T22:30:23.932Z; to fail over sooner: holdfast failover app1 --reason …; readiness: checks of b are down: ready (accept it with --override readiness)
  12.72  people       are paged: Customers cannot use app1: failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  15.42  WORLD        over: unready app1 in b for 5s
  19.71  controller1  failover of app1 to b held: readiness: checks of b are down: ready, but pass again: try again in a moment (accept it with --override readiness)
  19.71  people       are paged: Customers cannot use app1: failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  25.01  controller1  proposal 2: app1 from a to b, scenario region-failure on verdict failed
  25.01  WORLD        unready app1 in b for 5s
  28.71  controller1  proposal 2 of app1 closed: readiness: checks of b are down: ready (accept it with --override readiness)
  28.71  people       are paged: Customers cannot use app1: move from a to b given up
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  28.71  controller1  failover of app1 to b held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:29.232Z, 2 in a row were abandoned; the next may begin at 2023-11-14T22:30:39.932Z; to fail over sooner: holdfast failover app1 --reason …; readiness: checks of b are down: ready (accept it with --override readiness)
  28.72  people       are paged: Customers cannot use app1: failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  30.01  WORLD        over: unready app1 in b for 5s
  35.71  controller1  failover of app1 to b held: readiness: checks of b are down: ready, but pass again: try again in a moment (accept it with --override readiness)
  35.71  people       are paged: Customers cannot use app1: failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  39.01  controller1  proposal 3: app1 from a to b, scenario region-failure on verdict failed
  39.01  WORLD        unready app1 in b for 5s
  42.71  controller1  proposal 3 of app1 closed: readiness: checks of b are down: ready (accept it with --override readiness)
  42.72  people       are paged: Customers cannot use app1: move from a to b given up
                       - waiting for: the scenario region-failure, which starts automatically
                       - for details on a:
                       - holdfast explain a
  42.72  controller1  failover of app1 to b held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:43.232Z, 3 in a row were abandoned; the next may begin at 2023-11-14T22:32:13.232Z; to fail over sooner: holdfast failover app1 --reason …; readiness: checks of b are down: ready (accept it with --override readiness)
  42.72  people       are paged: Customers cannot use app1: failover held
                       - waiting for: a repair of a, or of what keeps b from taking over
                       - to see what blocks a failover:
                       - holdfast ready app1
  44.01  WORLD        over: unready app1 in b for 5s
  53.01  controller1  failover of app1 to b held: cool-down: the last failover by a scenario began at 2023-11-14T22:30:43.232Z, 3 in a row were abandoned; the next may begin at 2023-11-14T22:32:13.232Z; to fail over sooner: holdfast failover app1 --reason …
  53.01  people       are paged: Customers cannot use app1: failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 1m52s of writes (measured 1s ago) stay behind in a, and are lost unless you recover them later; the plan allows 5m
                       - holdfast failover app1 --reason INC-1
                       - to continue in b:
                       - holdfast failover app1 --reason INC-1
 129.01  controller1  proposal 4: app1 from a to b, scenario region-failure on verdict failed
 129.01  controller1  votes for proposal 4 of app1
 129.01  controller2  votes for proposal 4 of app1
 129.01  controller3  votes for proposal 4 of app1
 129.02  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
 129.02  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
 129.02  controller1  app1-1: deploy started, attempt 1 on b1
 129.02  b2           lets app1 be written in b
 129.02  b1           runs deploy for app1-1
 129.02  b1           lets app1 be written in b
 129.03  people       are told: app1 moves to b, and loses at most 3m8s of writes (measured 1s ago)
 129.32  b1           has done deploy for app1-1
 129.33  controller1  app1-1: deploy succeeded
 129.33  controller1  app1-1: activate started, attempt 1
 129.33  controller1  app1 activated under epoch 2
 129.33  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
 129.33  controller1  app1-1: dns started, attempt 1
 129.34  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
 129.47  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
 129.47  controller1  app1-1: smoke started, attempt 1
 129.48  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
 129.48  controller1  app1-1 ended, succeeded: all steps completed
 129.49  people       are told: app1 runs in b (app1-1, succeeded)
 131.30  customers    1 acknowledged writes of 0s of app1 are not in b
 131.30  customers    write app1 in b again, after 2m6s500ms without

held    expect a page about "3 in a row were abandoned"
held    expect app1 stays in a until 120s
held    expect app1 moves to b between 120s and 170s
held    expect app1 is served in the end by b
held    every rule of the safety contract
