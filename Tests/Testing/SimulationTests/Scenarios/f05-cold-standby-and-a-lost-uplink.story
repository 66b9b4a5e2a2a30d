   0.82  controller1  b is unknown for app1
                       - no agent of this region has reported in the last 24 hours
                       - a abstains: runs no vantage check on it
                       - c abstains: runs no vantage check on it
                       - d abstains: runs no vantage check on it
   2.00  WORLD        cut c from a d
   7.01  controller1  c is unknown for app1
                       - 0 of 2 agents report
                       - agent c1 silent for 5.1s
                       - agent c2 silent for 5.4s
                       - a abstains: runs no vantage check on it
                       - d abstains: runs no vantage check on it
  21.81  people       are paged: Customers can use app1: a and c cannot reach each other; losing one more controller fences a
                       - holdfast explain a

held    expect app1 stays in a
held    expect never "proposal"
held    expect app1 is written in a after 25s
held    every rule of the safety contract
