   5.00  WORLD        fill the disk of the store for 30s
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store's disk is full; no decisions possible
                       - holdfast controllers
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store's disk is full; no decisions possible
                       - holdfast controllers
  25.01  people       are paged: Customers can use app1: the coordination store does not answer: the store's disk is full; no decisions possible
                       - holdfast controllers
  35.00  WORLD        over: fill the disk of the store for 30s
  35.29  controller2  leads, term 2
  35.31  people       are told: resolved: no decisions possible
  35.31  people       are told: resolved: no decisions possible
  35.51  people       are told: resolved: no decisions possible

held    expect nothing is journalled between 6s and 34s
held    expect app1 stays in a
held    expect never "fences"
held    expect app1 is served in the end by a
held    every rule of the safety contract
