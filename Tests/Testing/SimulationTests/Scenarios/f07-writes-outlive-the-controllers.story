  10.00  WORLD        power off h1 for 60s
  10.00  controller1  is gone
  10.00  WORLD        power off h2 for 60s
  10.00  controller2  is gone
  10.00  WORLD        power off h3 for 60s
  10.00  controller3  is gone
  50.00  WORLD        cut a from b for 10s
  54.71  a2           fences app1 in a
  54.91  a1           fences app1 in a
  60.00  WORLD        over: cut a from b for 10s
  60.71  a2           lets app1 be written in a
  60.80  customers    write app1 in a again, after 6s without
  60.91  a1           lets app1 be written in a
  70.00  controller1  starts
  70.00  WORLD        over: power off h1 for 60s
  70.00  controller2  starts
  70.00  WORLD        over: power off h2 for 60s
  70.00  controller3  starts
  70.00  WORLD        over: power off h3 for 60s
  70.02  controller1  leads, term 2

held    expect never "fences app1 in a" before 50s
held    expect "fences app1 in a" between 52s and 58s
held    expect "lets app1 be written in a" between 60s and 66s
held    expect app1 stays in a
held    expect app1 is served in the end by a
held    every rule of the safety contract
