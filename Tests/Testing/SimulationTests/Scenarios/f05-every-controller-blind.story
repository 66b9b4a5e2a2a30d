  10.00  WORLD        cut h1 from a b c for 40s
  10.00  WORLD        cut h2 from a b c for 40s
  10.00  WORLD        cut h3 from a b c for 40s
  20.11  people       are paged: Customers may be unable to use app1: a is down, or cut off from h1; b is down, or cut off from h1; and 1 more; no verdicts: the controllers get reports from too few agents
                       - holdfast explain a
  50.00  WORLD        over: cut h1 from a b c for 40s
  50.00  WORLD        over: cut h2 from a b c for 40s
  50.00  WORLD        over: cut h3 from a b c for 40s
  50.42  people       are told: resolved: no verdicts: the controllers get reports from too few agents

held    expect app1 stays in a
held    expect never "proposal"
held    expect a page about "no verdicts" between 15s and 30s
held    expect no page about "unknown"
held    expect app1 is served in the end by a
held    every rule of the safety contract
