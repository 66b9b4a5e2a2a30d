  10.00  WORLD        cut a from b c customers for 30s
  16.61  controller1  a is unreachable for app1
                       - 2 of 2 agents report
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  16.61  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict unreachable
  16.62  a2           fences app1 in a
  16.62  people       are paged: Customers cannot use app1: no other region reaches app1 in a; active region a is unreachable
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  16.62  a1           fences app1 in a
  16.62  controller2  votes for proposal 1 of app1
  16.63  controller1  votes for proposal 1 of app1
  16.63  controller3  votes for proposal 1 of app1
  16.63  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller2
  16.63  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  16.63  controller1  app1-1: deploy started, attempt 1 on b1
  16.63  people       are told: app1 moves to b, and loses at most 14s of writes (measured 2s ago)
  16.63  b1           runs deploy for app1-1
  16.63  b2           lets app1 be written in b
  16.63  b1           lets app1 be written in b
  16.93  b1           has done deploy for app1-1
  16.94  controller1  app1-1: deploy succeeded
  16.94  controller1  app1-1: activate started, attempt 1
  16.94  controller1  app1 activated under epoch 2
  16.94  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  16.94  controller1  app1-1: dns started, attempt 1
  16.95  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  17.07  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.07  controller1  app1-1: smoke started, attempt 1
  17.08  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  17.08  controller1  app1-1 ended, succeeded: all steps completed
  17.09  people       are told: app1 runs in b (app1-1, succeeded)
  17.30  customers    1 acknowledged writes of 0s of app1 are not in b
  17.30  customers    write app1 in b again, after 7s500ms without
  40.00  WORLD        over: cut a from b c customers for 30s
  51.42  controller1  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes up: 2 of 2 agents see it up
                       - c votes up: 2 of 2 agents see it up
  51.42  people       are told: resolved: app1: active region a is unreachable

held    expect "a is unreachable for app1" between 13s and 20s
held    expect app1 moves to b between 13s and 22s
held    expect "fences app1 in a" between 13s and 22s
held    expect app1 is not written in a after 10s
held    expect app1 is served in the end by b
held    every rule of the safety contract
