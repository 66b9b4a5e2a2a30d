   5.00  WORLD        restart controller2 within 45s
   5.35  controller2  is gone
  48.00  WORLD        power off a
  48.00  a1           is gone
  48.00  a1           fences app1 in a
  48.00  a2           is gone
  48.00  a2           fences app1 in a
  48.00  WORLD        power off h
  48.00  controller3  is gone
  50.35  controller2  starts
  55.56  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 8.2s
                       - agent a2 silent for 8.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  55.56  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  55.57  controller1  votes for proposal 1 of app1
  55.57  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  57.50  controller2  votes for proposal 1 of app1
  57.51  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
  57.51  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  57.51  controller1  app1-1: deploy started, attempt 1 on b1
  57.51  people       are told: app1 moves to b, and loses at most 17s of writes (measured 3s ago)
  57.51  b2           lets app1 be written in b
  57.51  b1           lets app1 be written in b
  57.51  b1           runs deploy for app1-1
  57.53  b1           has done deploy for app1-1
  57.54  controller1  app1-1: deploy succeeded
  57.54  controller1  app1-1: activate started, attempt 1
  57.54  controller1  app1 activated under epoch 2
  57.54  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  57.54  controller1  app1-1: dns started, attempt 1
  57.55  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  57.67  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  57.67  controller1  app1-1: smoke started, attempt 1
  57.68  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  57.68  controller1  app1-1 ended, succeeded: all steps completed
  57.69  people       are told: app1 runs in b (app1-1, succeeded)
  59.30  customers    1 acknowledged writes of 0s of app1 are not in b
  59.30  customers    write app1 in b again, after 11s500ms without
  72.62  people       are paged: Customers can use app1: controller controller3 in h is down or cut off; losing one more controller leaves b without failover
                       - systemctl start holdfast-controller

held    expect never "fences" before 47s
held    expect app1 moves to b between 50s and 68s
held    every rule of the safety contract
