  10.00  WORLD        cut h1 from everything for 30s
  11.51  controller2  leads, term 2
  29.22  people       are paged: Customers can use app1: controller controller1 in h1 is down or cut off; losing one more controller leaves a without failover
                       - systemctl start holdfast-controller
  40.00  WORLD        over: cut h1 from everything for 30s
  41.22  people       are told: resolved: losing one more controller leaves a without failover
  42.01  people       are told: resolved: no decisions possible

held    expect app1 stays in a
held    expect never "proposal"
held    expect "controller" before 20s
held    expect no page about "failed"
held    expect app1 is served in the end by a
held    every rule of the safety contract
