   5.00  WORLD        power off a
   5.00  a1           is gone
   5.00  a1           fences app1 in a
   5.00  a1           fences app2 in a
   5.00  a1           fences app3 in a
   5.00  a1           fences app4 in a
   5.00  a1           fences app5 in a
   5.00  a1           fences app6 in a
   5.00  a1           fences app7 in a
   5.00  a1           fences app8 in a
   5.00  a1           fences app9 in a
   5.00  a1           fences app10 in a
   5.00  a1           fences app11 in a
   5.00  a1           fences app12 in a
   5.00  a1           fences app13 in a
   5.00  a1           fences app14 in a
   5.00  a1           fences app15 in a
   5.00  a1           fences app16 in a
   5.00  a1           fences app17 in a
   5.00  a1           fences app18 in a
   5.00  a1           fences app19 in a
   5.00  a1           fences app20 in a
   5.00  a2           is gone
   5.00  a2           fences app1 in a
   5.00  a2           fences app2 in a
   5.00  a2           fences app3 in a
   5.00  a2           fences app4 in a
   5.00  a2           fences app5 in a
   5.00  a2           fences app6 in a
   5.00  a2           fences app7 in a
   5.00  a2           fences app8 in a
   5.00  a2           fences app9 in a
   5.00  a2           fences app10 in a
   5.00  a2           fences app11 in a
   5.00  a2           fences app12 in a
   5.00  a2           fences app13 in a
   5.00  a2           fences app14 in a
   5.00  a2           fences app15 in a
   5.00  a2           fences app16 in a
   5.00  a2           fences app17 in a
   5.00  a2           fences app18 in a
   5.00  a2           fences app19 in a
   5.00  a2           fences app20 in a
  10.12  controller1  a has failed for app11
                       - 0 of 2 agents report
                       - agent a1 silent for 5.7s
                       - agent a2 silent for 5.8s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.12  controller1  failover of app11 to b held: simultaneous-failovers: 0 applications are being moved, slots are reserved for app1, app2, app3, app4, app5; at most 5 may be at once
  10.21  controller1  a has failed for app14
                       - 0 of 2 agents report
                       - agent a1 silent for 5.8s
                       - agent a2 silent for 5.9s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.21  controller1  failover of app14 to b held: simultaneous-failovers: 0 applications are being moved, slots are reserved for app1, app2, app3, app4, app5; at most 5 may be at once
  10.41  controller1  a has failed for app2
                       - 0 of 2 agents report
                       - agent a1 silent for 6s
                       - agent a2 silent for 6.1s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.41  controller1  a has failed for app4
                       - 0 of 2 agents report
                       - agent a1 silent for 6s
                       - agent a2 silent for 6.1s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.41  controller1  a has failed for app6
                       - 0 of 2 agents report
                       - agent a1 silent for 6s
                       - agent a2 silent for 6.1s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.41  controller1  proposal 1: app2 from a to b, scenario region-failure on verdict failed
  10.41  controller1  proposal 1: app4 from a to b, scenario region-failure on verdict failed
  10.41  controller1  failover of app6 to b held: simultaneous-failovers: 2 applications are being moved, slots are reserved for app1, app3, app5; at most 5 may be at once
  10.51  controller1  a has failed for app1
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.2s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.51  controller1  a has failed for app15
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.2s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.51  controller1  a has failed for app20
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.2s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.51  controller1  a has failed for app3
                       - 0 of 2 agents report
                       - agent a1 silent for 6.1s
                       - agent a2 silent for 6.2s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.51  controller1  proposal 1: app1 from a to b, scenario region-failure on verdict failed
  10.51  controller1  proposal 1: app3 from a to b, scenario region-failure on verdict failed
  10.51  controller1  failover of app15 to b held: simultaneous-failovers: 4 applications are being moved, slots are reserved for app5, app6, app7, app8, app9; at most 5 may be at once
  10.51  controller1  failover of app20 to b held: simultaneous-failovers: 4 applications are being moved, slots are reserved for app5, app6, app7, app8, app9; at most 5 may be at once
  10.61  controller1  a has failed for app10
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  a has failed for app16
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  a has failed for app17
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  a has failed for app18
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  a has failed for app5
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  a has failed for app8
                       - 0 of 2 agents report
                       - agent a1 silent for 6.2s
                       - agent a2 silent for 6.3s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.61  controller1  proposal 1: app5 from a to b, scenario region-failure on verdict failed
  10.61  controller1  failover of app8 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.61  controller1  failover of app10 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.61  controller1  failover of app16 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.61  controller1  failover of app17 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.61  controller1  failover of app18 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.71  controller1  a has failed for app12
                       - 0 of 2 agents report
                       - agent a1 silent for 6.3s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.71  controller1  a has failed for app13
                       - 0 of 2 agents report
                       - agent a1 silent for 6.3s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.71  controller1  a has failed for app7
                       - 0 of 2 agents report
                       - agent a1 silent for 6.3s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.71  controller1  a has failed for app9
                       - 0 of 2 agents report
                       - agent a1 silent for 6.3s
                       - agent a2 silent for 6.4s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.71  controller1  failover of app7 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.71  controller1  failover of app9 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.71  controller1  failover of app12 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.71  controller1  failover of app13 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.81  controller1  a has failed for app19
                       - 0 of 2 agents report
                       - agent a1 silent for 6.4s
                       - agent a2 silent for 6.5s
                       - b votes down: 2 of 2 agents see it down
                       - c votes down: 2 of 2 agents see it down
  10.81  controller1  failover of app19 to b held: simultaneous-failovers: 5 applications are being moved; at most 5 may be at once
  10.82  people       are paged: Customers cannot use 20 applications: active region a has failed
                       - holdfast status
  11.63  controller1  votes for proposal 1 of app4
  11.64  controller1  votes for proposal 1 of app1
  11.64  controller1  votes for proposal 1 of app2
  11.64  controller1  votes for proposal 1 of app3
  11.64  controller1  votes for proposal 1 of app5
  11.64  controller1  epoch 2: app4 is active in b, by the votes of controller1
  11.64  controller1  app4-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.64  controller1  app4-1: deploy started, attempt 1 on b1
  11.64  b1           lets app4 be written in b
  11.64  people       are told: app4 moves to b, and loses at most 14s of writes (measured 2s ago)
  11.65  controller1  epoch 2: app1 is active in b, by the votes of controller1
  11.65  controller1  app1-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.65  controller1  app1-1: deploy started, attempt 1 on b1
  11.65  controller1  epoch 2: app2 is active in b, by the votes of controller1
  11.65  controller1  app2-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.65  controller1  app2-1: deploy started, attempt 1 on b1
  11.65  controller1  epoch 2: app3 is active in b, by the votes of controller1
  11.65  controller1  app3-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.65  controller1  app3-1: deploy started, attempt 1 on b1
  11.65  controller1  epoch 2: app5 is active in b, by the votes of controller1
  11.65  controller1  app5-1: runbook region-failure begins (automatic, a to b, epoch 2)
  11.65  controller1  app5-1: deploy started, attempt 1 on b1
  11.65  b1           runs deploy for app4-1
  11.65  b2           lets app4 be written in b
  11.65  b2           lets app1 be written in b
  11.65  b2           lets app2 be written in b
  11.65  b2           lets app3 be written in b
  11.65  b2           lets app5 be written in b
  11.65  people       are told: app2 moves to b, and loses at most 14s of writes (measured 3s ago)
  11.65  people       are told: app3 moves to b, and loses at most 14s of writes (measured 2s ago)
  11.65  people       are told: app5 moves to b, and loses at most 14s of writes (measured 3s ago)
  11.65  b1           runs deploy for app1-1
  11.65  b1           lets app1 be written in b
  11.65  b1           lets app2 be written in b
  11.65  b1           lets app3 be written in b
  11.65  b1           lets app5 be written in b
  11.65  b1           runs deploy for app2-1
  11.65  people       are told: app1 moves to b, and loses at most 14s of writes (measured 3s ago)
  11.65  b1           runs deploy for app5-1
  11.65  b1           runs deploy for app3-1
  11.67  b1           has done deploy for app3-1
  11.68  controller1  app3-1: deploy succeeded
  11.68  controller1  app3-1: activate started, attempt 1
  11.68  controller1  app3 activated under epoch 2
  11.68  controller1  app3-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.68  controller1  app3-1: dns started, attempt 1
  11.69  controller1  writes DNS: app3.example.com is 192.0.2.2, epoch 2
  11.95  b1           has done deploy for app2-1
  11.95  b1           has done deploy for app5-1
  11.96  controller1  app2-1: deploy succeeded
  11.96  controller1  app2-1: activate started, attempt 1
  11.96  controller1  app2 activated under epoch 2
  11.96  controller1  app2-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.96  controller1  app2-1: dns started, attempt 1
  11.97  controller1  app5-1: deploy succeeded
  11.97  controller1  app5-1: activate started, attempt 1
  11.97  controller1  app5 activated under epoch 2
  11.97  controller1  app5-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  11.97  controller1  app5-1: dns started, attempt 1
  11.98  controller1  writes DNS: app2.example.com is 192.0.2.2, epoch 2
  11.98  controller1  writes DNS: app5.example.com is 192.0.2.2, epoch 2
  12.09  controller1  app2-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.09  controller1  app2-1: smoke started, attempt 1
  12.10  controller1  app5-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.10  controller1  app5-1: smoke started, attempt 1
  12.11  controller1  app2-1: smoke succeeded: http://app2.example.com/health answers as expected
  12.11  controller1  app2-1 ended, succeeded: all steps completed
  12.11  controller1  proposal 1: app6 from a to b, scenario region-failure on verdict failed
  12.11  controller1  app5-1: smoke succeeded: http://app5.example.com/health answers as expected
  12.11  controller1  app5-1 ended, succeeded: all steps completed
  12.11  people       are told: app2 runs in b (app2-1, succeeded)
  12.12  controller1  proposal 1: app7 from a to b, scenario region-failure on verdict failed
  12.12  controller1  votes for proposal 1 of app6
  12.12  people       are told: app5 runs in b (app5-1, succeeded)
  12.12  controller1  votes for proposal 1 of app7
  12.12  controller1  epoch 2: app6 is active in b, by the votes of controller1
  12.12  controller1  app6-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.12  controller1  app6-1: deploy started, attempt 1 on b1
  12.13  b1           runs deploy for app6-1
  12.13  people       are told: app6 moves to b, and loses at most 15s of writes (measured 1s ago)
  12.13  controller1  app3-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.13  controller1  app3-1: smoke started, attempt 1
  12.13  b1           lets app6 be written in b
  12.13  b2           lets app6 be written in b
  12.14  controller1  app3-1: smoke succeeded: http://app3.example.com/health answers as expected
  12.14  controller1  app3-1 ended, succeeded: all steps completed
  12.15  people       are told: app3 runs in b (app3-1, succeeded)
  12.15  controller1  proposal 1: app8 from a to b, scenario region-failure on verdict failed
  12.16  controller1  votes for proposal 1 of app8
  12.30  customers    1 acknowledged writes of 0s of app2 are not in b
  12.30  customers    write app2 in b again, after 7s500ms without
  12.30  customers    1 acknowledged writes of 0s of app3 are not in b
  12.30  customers    write app3 in b again, after 7s500ms without
  12.30  customers    1 acknowledged writes of 0s of app5 are not in b
  12.30  customers    write app5 in b again, after 7s500ms without
  12.31  controller1  epoch 2: app7 is active in b, by the votes of controller1
  12.31  controller1  app7-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.31  controller1  app7-1: deploy started, attempt 1 on b1
  12.31  controller1  epoch 2: app8 is active in b, by the votes of controller1
  12.31  controller1  app8-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.31  controller1  app8-1: deploy started, attempt 1 on b1
  12.31  b2           lets app7 be written in b
  12.31  b2           lets app8 be written in b
  12.31  b1           runs deploy for app7-1
  12.31  people       are told: app7 moves to b, and loses at most 15s of writes (measured 2s ago)
  12.31  b1           lets app7 be written in b
  12.31  b1           lets app8 be written in b
  12.31  people       are told: app8 moves to b, and loses at most 15s of writes (measured 1s ago)
  12.31  b1           runs deploy for app8-1
  12.33  b1           has done deploy for app7-1
  12.33  b1           has done deploy for app8-1
  12.34  controller1  app7-1: deploy succeeded
  12.34  controller1  app7-1: activate started, attempt 1
  12.34  controller1  app7 activated under epoch 2
  12.34  controller1  app7-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  12.34  controller1  app7-1: dns started, attempt 1
  12.34  controller1  app8-1: deploy succeeded
  12.34  controller1  app8-1: activate started, attempt 1
  12.34  controller1  app8 activated under epoch 2
  12.34  controller1  app8-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  12.34  controller1  app8-1: dns started, attempt 1
  12.35  controller1  writes DNS: app7.example.com is 192.0.2.2, epoch 2
  12.35  controller1  writes DNS: app8.example.com is 192.0.2.2, epoch 2
  12.43  b1           has done deploy for app6-1
  12.43  controller1  app6-1: deploy succeeded
  12.43  controller1  app6-1: activate started, attempt 1
  12.43  controller1  app6 activated under epoch 2
  12.43  controller1  app6-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  12.43  controller1  app6-1: dns started, attempt 1
  12.45  controller1  writes DNS: app6.example.com is 192.0.2.2, epoch 2
  12.57  controller1  app6-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.57  controller1  app6-1: smoke started, attempt 1
  12.58  controller1  app7-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.58  controller1  app7-1: smoke started, attempt 1
  12.58  controller1  app8-1: dns succeeded: every authoritative server that can be reached answers the new values
  12.58  controller1  app8-1: smoke started, attempt 1
  12.58  controller1  app6-1: smoke succeeded: http://app6.example.com/health answers as expected
  12.58  controller1  app6-1 ended, succeeded: all steps completed
  12.59  controller1  proposal 1: app9 from a to b, scenario region-failure on verdict failed
  12.59  controller1  app7-1: smoke succeeded: http://app7.example.com/health answers as expected
  12.59  controller1  app7-1 ended, succeeded: all steps completed
  12.59  controller1  app8-1: smoke succeeded: http://app8.example.com/health answers as expected
  12.59  controller1  app8-1 ended, succeeded: all steps completed
  12.59  people       are told: app6 runs in b (app6-1, succeeded)
  12.59  people       are told: app7 runs in b (app7-1, succeeded)
  12.59  controller1  proposal 1: app10 from a to b, scenario region-failure on verdict failed
  12.59  controller1  proposal 1: app11 from a to b, scenario region-failure on verdict failed
  12.59  controller1  votes for proposal 1 of app9
  12.60  people       are told: app8 runs in b (app8-1, succeeded)
  12.60  controller1  votes for proposal 1 of app10
  12.60  controller1  votes for proposal 1 of app11
  12.60  controller1  epoch 2: app9 is active in b, by the votes of controller1
  12.60  controller1  app9-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.60  controller1  app9-1: deploy started, attempt 1 on b1
  12.61  people       are told: app9 moves to b, and loses at most 15s of writes (measured 2s ago)
  12.61  b1           runs deploy for app9-1
  12.61  b1           lets app9 be written in b
  12.61  b2           lets app9 be written in b
  12.70  controller1  epoch 2: app10 is active in b, by the votes of controller1
  12.70  controller1  app10-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.70  controller1  app10-1: deploy started, attempt 1 on b1
  12.70  controller1  epoch 2: app11 is active in b, by the votes of controller1
  12.70  controller1  app11-1: runbook region-failure begins (automatic, a to b, epoch 2)
  12.70  controller1  app11-1: deploy started, attempt 1 on b1
  12.71  b2           lets app10 be written in b
  12.71  b2           lets app11 be written in b
  12.71  b1           runs deploy for app10-1
  12.71  b1           lets app10 be written in b
  12.71  b1           lets app11 be written in b
  12.71  people       are told: app11 moves to b, and loses at most 16s of writes (measured 2s ago)
  12.71  b1           runs deploy for app11-1
  12.71  people       are told: app10 moves to b, and loses at most 16s of writes (measured 2s ago)
  12.91  b1           has done deploy for app9-1
  12.91  controller1  app9-1: deploy succeeded
  12.91  controller1  app9-1: activate started, attempt 1
  12.91  controller1  app9 activated under epoch 2
  12.91  controller1  app9-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  12.91  controller1  app9-1: dns started, attempt 1
  12.93  controller1  writes DNS: app9.example.com is 192.0.2.2, epoch 2
  13.15  controller1  app9-1: dns succeeded: every authoritative server that can be reached answers the new values
  13.15  controller1  app9-1: smoke started, attempt 1
  13.16  controller1  app9-1: smoke succeeded: http://app9.example.com/health answers as expected
  13.16  controller1  app9-1 ended, succeeded: all steps completed
  13.17  controller1  proposal 1: app12 from a to b, scenario region-failure on verdict failed
  13.17  people       are told: app9 runs in b (app9-1, succeeded)
  13.17  controller1  votes for proposal 1 of app12
  13.18  controller1  epoch 2: app12 is active in b, by the votes of controller1
  13.18  controller1  app12-1: runbook region-failure begins (automatic, a to b, epoch 2)
  13.18  controller1  app12-1: deploy started, attempt 1 on b1
  13.19  b1           runs deploy for app12-1
  13.19  people       are told: app12 moves to b, and loses at most 16s of writes (measured 1s ago)
  13.19  b1           lets app12 be written in b
  13.19  b2           lets app12 be written in b
  13.65  b1           has done deploy for app4-1
  13.65  controller1  app4-1: deploy succeeded
  13.65  controller1  app4-1: activate started, attempt 1
  13.65  controller1  app4 activated under epoch 2
  13.65  controller1  app4-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  13.65  controller1  app4-1: dns started, attempt 1
  13.65  b1           has done deploy for app1-1
  13.66  controller1  app1-1: deploy succeeded
  13.66  controller1  app1-1: activate started, attempt 1
  13.66  controller1  app1 activated under epoch 2
  13.66  controller1  app1-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  13.66  controller1  app1-1: dns started, attempt 1
  13.66  controller1  writes DNS: app4.example.com is 192.0.2.2, epoch 2
  13.67  controller1  writes DNS: app1.example.com is 192.0.2.2, epoch 2
  13.99  controller1  app4-1: dns succeeded: every authoritative server that can be reached answers the new values
  13.99  controller1  app4-1: smoke started, attempt 1
  14.00  controller1  app1-1: dns succeeded: every authoritative server that can be reached answers the new values
  14.00  controller1  app1-1: smoke started, attempt 1
  14.00  controller1  app4-1: smoke succeeded: http://app4.example.com/health answers as expected
  14.00  controller1  app4-1 ended, succeeded: all steps completed
  14.01  people       are told: app4 runs in b (app4-1, succeeded)
  14.01  controller1  proposal 1: app13 from a to b, scenario region-failure on verdict failed
  14.01  controller1  app1-1: smoke succeeded: http://app1.example.com/health answers as expected
  14.01  controller1  app1-1 ended, succeeded: all steps completed
  14.01  controller1  proposal 1: app14 from a to b, scenario region-failure on verdict failed
  14.02  people       are told: app1 runs in b (app1-1, succeeded)
  14.02  controller1  votes for proposal 1 of app13
  14.02  controller1  votes for proposal 1 of app14
  14.03  controller1  epoch 2: app13 is active in b, by the votes of controller1
  14.03  controller1  app13-1: runbook region-failure begins (automatic, a to b, epoch 2)
  14.03  controller1  app13-1: deploy started, attempt 1 on b1
  14.03  b1           runs deploy for app13-1
  14.03  people       are told: app13 moves to b, and loses at most 17s of writes (measured 1s ago)
  14.03  b2           lets app13 be written in b
  14.03  b1           lets app13 be written in b
  14.20  controller1  epoch 2: app14 is active in b, by the votes of controller1
  14.20  controller1  app14-1: runbook region-failure begins (automatic, a to b, epoch 2)
  14.20  controller1  app14-1: deploy started, attempt 1 on b1
  14.21  people       are told: app14 moves to b, and loses at most 17s of writes (measured 1s ago)
  14.21  b1           runs deploy for app14-1
  14.21  b2           lets app14 be written in b
  14.21  b1           lets app14 be written in b
  14.23  b1           has done deploy for app14-1
  14.24  controller1  app14-1: deploy succeeded
  14.24  controller1  app14-1: activate started, attempt 1
  14.24  controller1  app14 activated under epoch 2
  14.24  controller1  app14-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  14.24  controller1  app14-1: dns started, attempt 1
  14.25  controller1  writes DNS: app14.example.com is 192.0.2.2, epoch 2
  14.33  b1           has done deploy for app13-1
  14.33  controller1  app13-1: deploy succeeded
  14.33  controller1  app13-1: activate started, attempt 1
  14.33  controller1  app13 activated under epoch 2
  14.33  controller1  app13-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  14.33  controller1  app13-1: dns started, attempt 1
  14.35  controller1  writes DNS: app13.example.com is 192.0.2.2, epoch 2
  14.46  controller1  app13-1: dns succeeded: every authoritative server that can be reached answers the new values
  14.46  controller1  app13-1: smoke started, attempt 1
  14.47  controller1  app13-1: smoke succeeded: http://app13.example.com/health answers as expected
  14.47  controller1  app13-1 ended, succeeded: all steps completed
  14.48  people       are told: app13 runs in b (app13-1, succeeded)
  14.48  controller1  app14-1: dns succeeded: every authoritative server that can be reached answers the new values
  14.48  controller1  app14-1: smoke started, attempt 1
  14.48  controller1  proposal 1: app15 from a to b, scenario region-failure on verdict failed
  14.49  controller1  votes for proposal 1 of app15
  14.50  controller1  app14-1: smoke succeeded: http://app14.example.com/health answers as expected
  14.50  controller1  app14-1 ended, succeeded: all steps completed
  14.50  controller1  proposal 1: app16 from a to b, scenario region-failure on verdict failed
  14.50  people       are told: app14 runs in b (app14-1, succeeded)
  14.50  controller1  epoch 2: app15 is active in b, by the votes of controller1
  14.50  controller1  app15-1: runbook region-failure begins (automatic, a to b, epoch 2)
  14.50  controller1  app15-1: deploy started, attempt 1 on b1
  14.50  controller1  votes for proposal 1 of app16
  14.50  people       are told: app15 moves to b, and loses at most 17s of writes (measured 1s ago)
  14.50  b2           lets app15 be written in b
  14.51  b1           lets app15 be written in b
  14.51  b1           runs deploy for app15-1
  14.61  controller1  epoch 2: app16 is active in b, by the votes of controller1
  14.61  controller1  app16-1: runbook region-failure begins (automatic, a to b, epoch 2)
  14.61  controller1  app16-1: deploy started, attempt 1 on b1
  14.61  b1           lets app16 be written in b
  14.61  b2           lets app16 be written in b
  14.61  b1           runs deploy for app16-1
  14.61  people       are told: app16 moves to b, and loses at most 17s of writes (measured 2s ago)
  14.71  b1           has done deploy for app10-1
  14.71  b1           has done deploy for app11-1
  14.72  controller1  app10-1: deploy succeeded
  14.72  controller1  app10-1: activate started, attempt 1
  14.72  controller1  app10 activated under epoch 2
  14.72  controller1  app10-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  14.72  controller1  app10-1: dns started, attempt 1
  14.72  controller1  app11-1: deploy succeeded
  14.72  controller1  app11-1: activate started, attempt 1
  14.72  controller1  app11 activated under epoch 2
  14.72  controller1  app11-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  14.72  controller1  app11-1: dns started, attempt 1
  14.72  controller1  writes DNS: app10.example.com is 192.0.2.2, epoch 2
  14.73  controller1  writes DNS: app11.example.com is 192.0.2.2, epoch 2
  14.85  controller1  app11-1: dns succeeded: every authoritative server that can be reached answers the new values
  14.85  controller1  app11-1: smoke started, attempt 1
  14.86  controller1  app11-1: smoke succeeded: http://app11.example.com/health answers as expected
  14.86  controller1  app11-1 ended, succeeded: all steps completed
  14.87  people       are told: app11 runs in b (app11-1, succeeded)
  14.87  controller1  proposal 1: app17 from a to b, scenario region-failure on verdict failed
  14.88  controller1  votes for proposal 1 of app17
  14.89  controller1  epoch 2: app17 is active in b, by the votes of controller1
  14.89  controller1  app17-1: runbook region-failure begins (automatic, a to b, epoch 2)
  14.89  controller1  app17-1: deploy started, attempt 1 on b1
  14.89  b1           runs deploy for app17-1
  14.89  b1           lets app17 be written in b
  14.89  b2           lets app17 be written in b
  14.89  people       are told: app17 moves to b, and loses at most 18s of writes (measured 1s ago)
  14.95  controller1  app10-1: dns succeeded: every authoritative server that can be reached answers the new values
  14.95  controller1  app10-1: smoke started, attempt 1
  14.96  controller1  app10-1: smoke succeeded: http://app10.example.com/health answers as expected
  14.96  controller1  app10-1 ended, succeeded: all steps completed
  14.96  people       are told: app10 runs in b (app10-1, succeeded)
  14.96  controller1  proposal 1: app18 from a to b, scenario region-failure on verdict failed
  14.97  controller1  votes for proposal 1 of app18
  15.00  controller1  epoch 2: app18 is active in b, by the votes of controller1
  15.00  controller1  app18-1: runbook region-failure begins (automatic, a to b, epoch 2)
  15.00  controller1  app18-1: deploy started, attempt 1 on b1
  15.01  b2           lets app18 be written in b
  15.01  b1           lets app18 be written in b
  15.01  b1           runs deploy for app18-1
  15.01  people       are told: app18 moves to b, and loses at most 18s of writes (measured 2s ago)
  15.19  b1           has done deploy for app12-1
  15.20  controller1  app12-1: deploy succeeded
  15.20  controller1  app12-1: activate started, attempt 1
  15.20  controller1  app12 activated under epoch 2
  15.20  controller1  app12-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  15.20  controller1  app12-1: dns started, attempt 1
  15.21  controller1  writes DNS: app12.example.com is 192.0.2.2, epoch 2
  15.30  customers    1 acknowledged writes of 0s of app1 are not in b
  15.30  customers    write app1 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app4 are not in b
  15.30  customers    write app4 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app6 are not in b
  15.30  customers    write app6 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app7 are not in b
  15.30  customers    write app7 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app8 are not in b
  15.30  customers    write app8 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app9 are not in b
  15.30  customers    write app9 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app10 are not in b
  15.30  customers    write app10 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app11 are not in b
  15.30  customers    write app11 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app13 are not in b
  15.30  customers    write app13 in b again, after 10s500ms without
  15.30  customers    1 acknowledged writes of 0s of app14 are not in b
  15.30  customers    write app14 in b again, after 10s500ms without
  15.43  controller1  app12-1: dns succeeded: every authoritative server that can be reached answers the new values
  15.43  controller1  app12-1: smoke started, attempt 1
  15.44  controller1  app12-1: smoke succeeded: http://app12.example.com/health answers as expected
  15.44  controller1  app12-1 ended, succeeded: all steps completed
  15.45  controller1  proposal 1: app19 from a to b, scenario region-failure on verdict failed
  15.45  people       are told: app12 runs in b (app12-1, succeeded)
  15.45  controller1  votes for proposal 1 of app19
  15.46  controller1  epoch 2: app19 is active in b, by the votes of controller1
  15.46  controller1  app19-1: runbook region-failure begins (automatic, a to b, epoch 2)
  15.46  controller1  app19-1: deploy started, attempt 1 on b1
  15.47  b1           runs deploy for app19-1
  15.47  people       are told: app19 moves to b, and loses at most 18s of writes (measured 2s ago)
  15.47  b2           lets app19 be written in b
  15.47  b1           lets app19 be written in b
  16.51  b1           has done deploy for app15-1
  16.51  controller1  app15-1: deploy succeeded
  16.51  controller1  app15-1: activate started, attempt 1
  16.51  controller1  app15 activated under epoch 2
  16.51  controller1  app15-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  16.51  controller1  app15-1: dns started, attempt 1
  16.52  controller1  writes DNS: app15.example.com is 192.0.2.2, epoch 2
  16.61  b1           has done deploy for app16-1
  16.62  controller1  app16-1: deploy succeeded
  16.62  controller1  app16-1: activate started, attempt 1
  16.62  controller1  app16 activated under epoch 2
  16.62  controller1  app16-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  16.62  controller1  app16-1: dns started, attempt 1
  16.63  controller1  writes DNS: app16.example.com is 192.0.2.2, epoch 2
  16.75  controller1  app16-1: dns succeeded: every authoritative server that can be reached answers the new values
  16.75  controller1  app16-1: smoke started, attempt 1
  16.76  controller1  app15-1: dns succeeded: every authoritative server that can be reached answers the new values
  16.76  controller1  app15-1: smoke started, attempt 1
  16.76  controller1  app16-1: smoke succeeded: http://app16.example.com/health answers as expected
  16.76  controller1  app16-1 ended, succeeded: all steps completed
  16.76  controller1  proposal 1: app20 from a to b, scenario region-failure on verdict failed
  16.77  people       are told: app16 runs in b (app16-1, succeeded)
  16.77  controller1  app15-1: smoke succeeded: http://app15.example.com/health answers as expected
  16.77  controller1  app15-1 ended, succeeded: all steps completed
  16.77  controller1  votes for proposal 1 of app20
  16.78  people       are told: app15 runs in b (app15-1, succeeded)
  16.78  controller1  epoch 2: app20 is active in b, by the votes of controller1
  16.78  controller1  app20-1: runbook region-failure begins (automatic, a to b, epoch 2)
  16.78  controller1  app20-1: deploy started, attempt 1 on b1
  16.78  b1           runs deploy for app20-1
  16.78  people       are told: app20 moves to b, and loses at most 20s of writes (measured 2s ago)
  16.78  b1           lets app20 be written in b
  16.78  b2           lets app20 be written in b
  16.80  b1           has done deploy for app20-1
  16.80  controller1  app20-1: deploy succeeded
  16.80  controller1  app20-1: activate started, attempt 1
  16.80  controller1  app20 activated under epoch 2
  16.80  controller1  app20-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  16.80  controller1  app20-1: dns started, attempt 1
  16.82  controller1  writes DNS: app20.example.com is 192.0.2.2, epoch 2
  16.89  b1           has done deploy for app17-1
  16.90  controller1  app17-1: deploy succeeded
  16.90  controller1  app17-1: activate started, attempt 1
  16.90  controller1  app17 activated under epoch 2
  16.90  controller1  app17-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  16.90  controller1  app17-1: dns started, attempt 1
  16.91  controller1  writes DNS: app17.example.com is 192.0.2.2, epoch 2
  16.94  controller1  app20-1: dns succeeded: every authoritative server that can be reached answers the new values
  16.94  controller1  app20-1: smoke started, attempt 1
  16.95  controller1  app20-1: smoke succeeded: http://app20.example.com/health answers as expected
  16.95  controller1  app20-1 ended, succeeded: all steps completed
  16.96  people       are told: app20 runs in b (app20-1, succeeded)
  17.01  b1           has done deploy for app18-1
  17.02  controller1  app18-1: deploy succeeded
  17.02  controller1  app18-1: activate started, attempt 1
  17.02  controller1  app18 activated under epoch 2
  17.02  controller1  app18-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  17.02  controller1  app18-1: dns started, attempt 1
  17.03  controller1  writes DNS: app18.example.com is 192.0.2.2, epoch 2
  17.13  controller1  app17-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.13  controller1  app17-1: smoke started, attempt 1
  17.15  controller1  app17-1: smoke succeeded: http://app17.example.com/health answers as expected
  17.15  controller1  app17-1 ended, succeeded: all steps completed
  17.15  controller1  app18-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.15  controller1  app18-1: smoke started, attempt 1
  17.15  people       are told: app17 runs in b (app17-1, succeeded)
  17.17  controller1  app18-1: smoke succeeded: http://app18.example.com/health answers as expected
  17.17  controller1  app18-1 ended, succeeded: all steps completed
  17.17  people       are told: app18 runs in b (app18-1, succeeded)
  17.47  b1           has done deploy for app19-1
  17.47  controller1  app19-1: deploy succeeded
  17.47  controller1  app19-1: activate started, attempt 1
  17.47  controller1  app19 activated under epoch 2
  17.47  controller1  app19-1: activate succeeded: b is active under epoch 2; /active answers 200 there in a moment
  17.47  controller1  app19-1: dns started, attempt 1
  17.48  controller1  writes DNS: app19.example.com is 192.0.2.2, epoch 2
  17.70  controller1  app19-1: dns succeeded: every authoritative server that can be reached answers the new values
  17.70  controller1  app19-1: smoke started, attempt 1
  17.72  controller1  app19-1: smoke succeeded: http://app19.example.com/health answers as expected
  17.72  controller1  app19-1 ended, succeeded: all steps completed
  17.72  people       are told: app19 runs in b (app19-1, succeeded)
  18.30  customers    1 acknowledged writes of 0s of app12 are not in b
  18.30  customers    write app12 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app15 are not in b
  18.30  customers    write app15 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app16 are not in b
  18.30  customers    write app16 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app17 are not in b
  18.30  customers    write app17 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app18 are not in b
  18.30  customers    write app18 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app19 are not in b
  18.30  customers    write app19 in b again, after 13s500ms without
  18.30  customers    1 acknowledged writes of 0s of app20 are not in b
  18.30  customers    write app20 in b again, after 13s500ms without

held    expect at most 5 moves at once
held    expect a page about "20 applications: active region a has failed"
held    expect no page about "held"
held    expect app1 moves to b before 13s
held    expect app5 moves to b before 13s
held    expect every application moves to b between 9s and 30s
held    expect app1 moves to b before 20s
held    expect every application is served in the end by b
held    every rule of the safety contract
