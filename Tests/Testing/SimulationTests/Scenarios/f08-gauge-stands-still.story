   5.00  WORLD        stop the gauge of app1 in b
   6.00  WORLD        stall app1 to b
  35.00  WORLD        power off a
  35.00  a1           is gone
  35.00  a1           fences app1 in a
  35.00  a2           is gone
  35.00  a2           fences app1 in a
  40.42  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  40.42  controller1  failover of app1 to b held: data-loss: would lose 44s of writes (measured 36s ago); the objective is 20s (to accept it: --accept-loss 2m)
  40.42  people       are paged: Customers cannot use app1: active region a has failed; failover held
                       - waiting for: the hold to end, or your decision
                       - either: repair a, or wait for it: nothing is lost, and the incident lasts until then
                       - or: continue in b: at most 44s of writes (measured 36s ago) stay behind in a, and are lost unless you recover them later; the plan allows 20s
                       - holdfast failover app1 --accept-loss 2m --reason INC-1
                       - to continue in b:
                       - holdfast failover app1 --accept-loss 2m --reason INC-1

held    expect app1 stays in a
held    expect "held: data-loss: would lose" between 39s and 50s
held    expect a page about "of writes (measured"
held    expect never "proposal"
held    every rule of the safety contract
