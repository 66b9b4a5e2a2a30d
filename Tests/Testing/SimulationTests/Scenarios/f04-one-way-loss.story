  10.00  WORLD        cut a to b store for 40s
  11.50  controller2  leads, term 2
  18.51  controller2  a is unknown for app1
                       - the controllers do not agree
                       - controller controller1 says nothing
                       - controller controller2 says isolated
                       - controller controller3 says healthy
                       - 0 of 2 agents report
                       - agent a1 silent for 9.2s
                       - agent a2 silent for 9.4s
                       - Holdfast itself blocks its writes: the fence of a1, a2 stays closed
                       - b votes down: 2 of 2 agents see it down
                       - c votes up: 2 of 2 agents see it up
  19.51  people       are paged: Customers may be unable to use app1: agent a1 is silent in a; agent a2 is silent in a; active region a is unknown
                       - waiting for: the verdict: a counts as failed in 2.8s if nothing changes
                       - for details on a:
                       - holdfast explain a
  30.01  people       are paged: Customers can use app1: the coordination store does not answer: the store cannot be reached; no decisions possible
                       - holdfast controllers
  50.00  WORLD        over: cut a to b store for 40s
  50.61  controller2  a is healthy for app1
                       - 2 of 2 agents report
                       - b votes down: 2 of 2 agents see it down
                       - c votes up: 2 of 2 agents see it up
  50.62  people       are told: resolved: app1: active region a is unknown
  51.01  people       are told: resolved: no decisions possible

held    expect app1 stays in a
held    expect never "proposal"
held    expect app1 is served in the end by a
held    every rule of the safety contract
