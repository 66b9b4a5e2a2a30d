   5.00  WORLD        restart controller1 within 8s
   5.36  controller1  is gone
   5.43  controller2  leads, term 2
  13.36  controller1  starts
  25.00  WORLD        restart controller2 within 8s
  25.02  controller1  leads, term 3
  25.76  controller2  is gone
  33.76  controller2  starts
  45.00  WORLD        restart controller3 within 8s
  45.95  controller3  is gone
  53.95  controller3  starts
  72.00  WORLD        power off a
  72.00  a1           is gone
  72.00  a1           fences app1 in a
  72.00  a2           is gone
  72.00  a2           fences app1 in a
  72.00  controller1  is gone
  73.21  controller3  leads, term 4
  77.46  controller3  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  77.46  controller3  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  77.47  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  78.53  controller3  votes for proposal 1 of app1
  78.53  controller2  votes for proposal 1 of app1
  78.54  controller3  epoch 2: app1 is active in b, by the votes of controller2, controller3
  78.54  controller3  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  78.54  controller3  app1-1: deploy started, attempt 1 on b1
  78.54  b1           runs deploy for app1-1
  78.54  b2           lets app1 be written in b
  78.54  b1           lets app1 be written in b
  78.54  people       are told: app1 moves to b, and loses at most 14s of writes (measured 2s ago)
  78.56  b1           has done deploy for app1-1
  78.57  controller3  app1-1: deploy succeeded
  78.57  controller3  app1-1: activate started, attempt 1
  78.57  controller3  app1 activated under epoch 2
  78.57  controller3  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  78.57  controller3  app1-1: dns started, attempt 1
  78.58  controller3  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  78.70  controller3  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  78.70  controller3  app1-1: smoke started, attempt 1
  78.71  controller3  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  78.71  controller3  app1-1 ended, succeeded: all steps completed
  78.72  people       are told: app1 runs in b (app1-1, succeeded)
  80.30  customers    1 acknowledged writes of 0s of app1 are not in b
  80.30  customers    write app1 in b again, after 8s500ms without

held    expect never "fences" before 71s
held    expect app1 is written in a
held    expect app1 stays in a until 72s
held    expect app1 moves to b between 76s and 86s
held    every rule of the safety contract
