  10.00  WORLD        cut a from b for 40s
  30.21  people       are paged: Customers can use app1: a and b cannot reach each other; losing one more controller fences a
                       - holdfast explain a
  50.00  WORLD        over: cut a from b for 40s
  51.62  people       are told: resolved: losing one more controller fences a

held    expect app1 stays in a
held    expect never "proposal"
held    expect never "leads"
held    expect app1 is served in the end by a
held    every rule of the safety contract
