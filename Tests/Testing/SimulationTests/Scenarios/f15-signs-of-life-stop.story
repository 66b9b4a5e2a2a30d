  15.00  WORLD        power off h1 for 60s
  15.00  controller1  is gone
  15.00  WORLD        power off h2 for 60s
  15.00  controller2  is gone
  15.00  WORLD        power off h3 for 60s
  15.00  controller3  is gone
  45.81  outside      raises the alarm: no sign of life for 40s
  75.00  controller1  starts
  75.00  WORLD        over: power off h1 for 60s
  75.00  controller2  starts
  75.00  WORLD        over: power off h2 for 60s
  75.00  controller3  starts
  75.00  WORLD        over: power off h3 for 60s
  75.02  controller1  leads, term 2
  85.01  outside      hears signs of life again

held    expect never "raises the alarm" before 40s
held    expect "raises the alarm: no sign of life" between 40s and 60s
held    expect no page before 60s
held    expect "hears signs of life again" between 75s and 95s
held    expect app1 stays in a
held    expect app1 is served in the end by a
held    every rule of the safety contract
