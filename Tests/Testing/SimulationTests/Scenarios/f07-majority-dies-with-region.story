   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
   5.00  controller1  is gone
   5.00  controller2  is gone
   6.45  controller3  leads, term 2
  14.52  people       are paged: Customers may be unable to use app1: a is down or cut off; controller controller1 in beside-controller1 is down or cut off; and 1 more; no verdicts: the controllers get reports from too few agents
                       - systemctl start holdfast-controller

held    expect lint error controller-placement
held    expect app1 stays in a
held    expect never "proposal"
held    expect a page about "no verdicts" between 10s and 30s
held    expect app1 is not written in b
held    every rule of the safety contract
