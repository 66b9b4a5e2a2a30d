  16.81  controller1  proposal 1: app1 from a to b, switchover by holdfast: drill there-and-back
  17.13  a2           fences app1 in a
  17.34  a1           fences app1 in a
  17.34  controller3  votes for proposal 1 of app1
  17.34  controller1  votes for proposal 1 of app1
  17.34  controller2  votes for proposal 1 of app1
  17.35  controller1  epoch 2: app1 is active in b, by the votes of controller1, controller3
  17.35  controller1  app1-1: runbook region-failure begins (drill there-and-back, a to b, epoch 2)
  17.35  controller1  app1-1: deploy begins, try 1 on b1
  17.35  b1           runs deploy for app1-1
  17.36  b1           lets app1 be written in b
  17.65  b1           has done deploy for app1-1
  17.66  controller1  app1-1: deploy succeeded
  17.66  controller1  app1-1: activate begins, try 1
  17.66  controller1  app1 activated under epoch 2
  17.66  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  17.66  controller1  app1-1: dns begins, try 1
  17.67  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  17.70  b2           lets app1 be written in b
  17.78  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.78  controller1  app1-1: smoke begins, try 1
  17.80  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  17.80  controller1  app1-1 ended, succeeded: every step is done
  17.80  people       are told: Drill: app1 runs in b (app1-1, succeeded)
  20.30  customers    write app1 in b again, after 3s without
  27.81  controller1  proposal 2: app1 from b to a, failback by holdfast: the end of drill there-and-back
  28.37  b1           fences app1 in b
  28.71  b2           fences app1 in b
  28.72  controller3  votes for proposal 2 of app1
  28.72  controller2  votes for proposal 2 of app1
  28.72  controller1  votes for proposal 2 of app1
  28.72  controller1  epoch 3: app1 is active in a, by the votes of controller1, controller2, controller3
  28.72  controller1  app1-2: runbook region-failure begins (drill there-and-back, b to a, epoch 3)
  28.72  controller1  app1-2: deploy begins, try 1 on a1
  28.73  a1           runs deploy for app1-2
  28.74  a1           lets app1 be written in a
  28.75  a1           has done deploy for app1-2
  28.76  controller1  app1-2: deploy succeeded
  28.76  controller1  app1-2: activate begins, try 1
  28.76  controller1  app1 activated under epoch 3
  28.76  controller1  app1-2: activate succeeded: a is active under epoch 3; /active answers 200 there in a moment
  28.76  controller1  app1-2: dns begins, try 1
  28.77  controller1  writes DNS: app1.example.com is 192.0.2.1, epoch 3
  29.10  controller1  app1-2: dns succeeded: every authoritative server that can be reached answers the new values
  29.10  controller1  app1-2: smoke begins, try 1
  29.12  controller1  app1-2: smoke succeeded: http://app1.example.com/health answers as expected
  29.12  controller1  app1-2 ended, succeeded: every step is done
  29.12  people       are told: Drill: app1 runs in a (app1-2, succeeded)
  29.15  a2           lets app1 be written in a
  29.30  customers    write app1 in a again, after 1s without

held    expect app1 moves to b between 10s and 40s
held    expect app1 moves to a between 20s and 70s
held    expect no page
held    expect app1 is served in the end by a
held    every rule of the safety contract
