   5.00  WORLD        tamper with the token of app1
   7.91  controller1  DNS public of app1 drifted: app1.example.com A carries a token that is not this application's: v=1;app=other;epoch=7;region=elsewhere
   7.92  people       are paged: Customers may be unable to use app1: DNS public drifted, but Holdfast may not change it
                       - holdfast dns adopt app1 public --reason INC-1
  40.00  WORLD        power off a
  40.00  a1           is gone
  40.00  a1           fences app1 in a
  40.00  a2           is gone
  40.00  a2           fences app1 in a
  45.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  45.42  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  45.42  people       are paged: Customers cannot use app1: active region a has failed
                       - waiting for: proof that a takes no more writes. Then Holdfast moves it to b automatically; it gives up in 59s
                       - for details on a:
                       - holdfast explain a
  46.47  controller2  votes for proposal 1 of app1
  46.47  controller3  votes for proposal 1 of app1
  46.47  controller1  votes for proposal 1 of app1
  46.48  controller1  epoch 2: app1 is active in b, by the votes of controller2, controller3
  46.48  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  46.48  controller1  app1-1: deploy started, attempt 1 on b1
  46.48  b2           lets app1 be written in b
  46.48  people       are told: app1 moves to b, and loses at most 14s of writes (measured 2s ago)
  46.48  b1           runs deploy for app1-1
  46.49  b1           lets app1 be written in b
  46.78  b1           has done deploy for app1-1
  46.79  controller1  app1-1: deploy succeeded
  46.79  controller1  app1-1: activate started, attempt 1
  46.79  controller1  app1 activated under epoch 2
  46.79  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  46.79  controller1  app1-1: dns started, attempt 1
  46.80  controller1  app1-1: dns refused: app1.example.com A carries a token that is not this application's: v=1;app=other;epoch=7;region=elsewhere
  46.80  people       are paged: Customers cannot use app1: app1-1: dns needs an operator
                       - waiting for: your decision: nothing happens automatically
                       - either: retry: the step runs again, then the remaining steps
                       - holdfast executions retry app1-1 dns --reason INC-2
                       - or: skip: DNS points to a until it is repaired, or you change it yourself
                       - holdfast executions skip app1-1 dns --reason INC-2
                       - or: abort: no further steps start, and it does not go back to a
                       - holdfast executions abort app1-1 --reason INC-2
                       - to retry it once the cause is fixed:
                       - holdfast executions retry app1-1 dns --reason INC-2

held    expect a page about "drifted, but Holdfast may not change it" between 5s and 40s
held    expect app1 moves to b between 44s and 60s
held    expect a page about "app1-1: dns" after 44s
held    expect never "writes DNS"
held    every rule of the safety contract
