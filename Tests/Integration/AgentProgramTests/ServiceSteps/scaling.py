"""service.scale."""
from fleets import Member
from harness import case, main


@case()
def a_target_that_may_be_its_own_is_named_if_it_is_unhealthy(t):
    t.web.is_bridged = True
    t.aws.services["elbv2"].DescribeTargetHealth = lambda **_: {"TargetHealthDescriptions": [
        {"Target": t.web.target(member) | {"Id": host}, "TargetHealth": {"State": state}}
        for member in t.web.members for host, state in (("i-one", "unhealthy"), ("i-other", "healthy"))]}
    t.service("scale", "web", "--to", "3", says="may be one of those counted as healthy")


@case(("web", {}), ("web", {"is_bridged": True, "has_autoscaler": False}), ("web", {"is_balanced": False, "has_health_check": True}),
      ("workers", {}), ("workers", {"weight": 2}))
def it_ends_only_when_the_capacity_serves(t, name, settings):
    fleet = getattr(t, name)
    vars(fleet).update(settings)
    t.aws.faults = ["lost UpdateService", "lost UpdateAutoScalingGroup", "throttled DescribeTargetHealth"]
    t.service("scale", name, "--to", "3", "--inspect", status=1)
    t.service("scale", name, "--to", "3")
    assert fleet.serving >= fleet.desired == 3 and t.web.has_autoscaler == settings.get("has_autoscaler", True)
    t.aws.calls.clear()
    t.service("scale", name, "--to", "3", "--inspect")
    t.service("scale", name, "--to", "3")
    assert all(call.startswith(("Describe", "List")) for call in t.aws.calls)


@case()
def one_read_without_the_service_is_no_deletion(t):
    describe, stale = t.web.DescribeServices, [{"services": [], "failures": [{"reason": "MISSING"}]}]
    t.web.DescribeServices = lambda **request: stale.pop() if stale and t.web.desired == 3 else describe(**request)
    t.service("scale", "web", "--to", "3")
    assert not stale and t.web.serving >= 3


@case(("web",), ("workers",))
def at_least_only_raises_the_minimum_of_a_larger_fleet(t, name):
    fleet = getattr(t, name)
    fleet.run(120)
    fleet.schedules = ["nightly"]
    t.service("scale", name, "--at-least", "110", says="may undo this: nightly")
    assert (fleet.minimum, fleet.desired, fleet.maximum) == (110, 120, 120)


@case(("web",), ("workers",))
def scaling_to_zero_waits_until_nothing_runs(t, name):
    fleet = getattr(t, name)
    fleet.run(5)
    fleet.minimum = 5
    t.service("scale", name, "--to", "0", says="it was 5 (min 5, max 5)")
    assert not fleet.members and not any(each.transition.future for each in fleet.removed)


@case(("web", 0, "DEACTIVATING", "STOPPED"), ("web", 1, "RUNNING", "STOPPED"), ("workers", 1, "Terminating:Wait", "Terminated"))
def a_scale_down_waits_for_a_slow_shutdown(t, name, count, state, end):
    fleet = getattr(t, name)
    fleet.run(count + 1)
    fleet.stopping = lambda: [state] * 4 + [end]
    t.write(("service.scale", {"service": name, "to": count}))
    t.restrict()
    t.service("scale", name, "--to", str(count), says=f"is {state}")
    assert fleet.removed[0].transition.state == end
    fleet.removed[0].begin("stuck", state)
    t.service("scale", name, "--to", str(count), "--inspect", status=1)
    t.service("scale", name, "--at-least", str(count), "--inspect")


@case()
def instances_outside_the_capacity_are_named_but_not_awaited(t):
    t.workers.run(1)
    t.workers.removed = [Member(7).begin("", "Standby"), Member(8).begin("", "Warmed:Pending:Retained")]
    t.workers.stopping = lambda: ["Terminating:Wait", "Terminating:Retained"]
    t.service("scale", "workers", "--to", "0", says="outside its capacity: i-7 (Standby), i-0 (Terminating:Retained)")


@case()
def tasks_that_were_scaled_in_are_no_failed_launches(t):
    t.web.run(4)
    t.web.members = [Member(number, -1) for number in range(4)]
    t.service("scale", "web", "--to", "1")


@case()
def a_policy_without_tasks_still_scales_down_and_says_so(t):
    t.web.run(1)
    t.web.is_balanced = False
    t.write(("service.scale", {"service": "web", "to": 0}))
    t.restrict()
    t.aws.policy["Statement"] = [each for each in t.aws.policy["Statement"] if "ecs:ListTasks" not in each["Action"]]
    t.service("scale", "web", "--to", "0", says="tasks may still be stopping")


@case(("web", {"schedules": ["nightly"]}, "may undo this: nightly"), ("workers", {"is_protected": True}, "protected from scale-in"),
      ("workers", {"suspended": ["Terminate"]}, "Terminate process is suspended"))
def settings_that_act_after_the_change_are_noted_beforehand(t, name, settings, message):
    t.write(("service.scale", {"service": name, "to": 2}))
    assert "scaling " not in t.holdfast("ready", "shop.yaml")
    vars(getattr(t, name)).update(settings)
    t.expect_warning("service.scale", {"service": name, "to": 2}, message)


@case(("web", "CannotPullContainerError"), ("workers", "InsufficientInstanceCapacity"))
def launches_that_keep_failing_end_the_step(t, name, reason):
    getattr(t, name).failures = 1000
    t.service("scale", name, "--at-least", "2", status=1, says=f"0 of 2 are healthy: {reason}")


@case(("web",), ("workers",))
def old_and_single_failures_are_tolerated(t, name):
    vars(getattr(t, name)).update(failures=1, failed=[Member(500 + number) for number in range(9)])
    t.service("scale", name, "--at-least", "2")


@case((1, 0, "has 2 healthy"), (1000, 1, "was reset to 0"))
def a_reset_is_corrected_but_not_forever(t, resets, status, message):
    t.workers.run(2)
    t.workers.desired, t.workers.resets = 0, resets
    t.workers.on_tick = lambda: setattr(t.workers, "members", [Member(1, 9), Member(2, 9)])
    t.service("scale", "workers", "--at-least", "2", status=status, says=message)


@case(([(6, "IN_PROGRESS"), (7, "FAILED")], 1, "web:7 was rolled back (circuit breaker"), ([(6, "COMPLETED")], 1, "accept web:6"),
      ([(8, "COMPLETED")], 0, "on web:8"))
def a_rollback_fails_the_step_despite_the_counts(t, deployments, status, message):
    t.web.run(2)
    t.web.deployments = [(7, "IN_PROGRESS"), (6, "COMPLETED")]
    t.web.on_tick = lambda: t.aws.calls.count("DescribeServices") > 5 and setattr(t.web, "deployments", deployments)
    t.service("scale", "web", "--at-least", "2", status=status, says=message)


@case(("web", {"exists": False}, "does not exist"), ("web", {"strategy": "DAEMON"}, "a daemon service"),
      ("web", {"deployments": [(7, "FAILED")]}, "launches no tasks"), ("workers", {"exists": False}, "does not exist"),
      ("workers", {"suspended": ["Launch"]}, "Launch process is suspended"), ("workers", {"is_attached": False}, "no load balancer"))
def blockers_are_reported_beforehand_and_change_nothing(t, name, settings, message):
    vars(getattr(t, name)).update(settings)
    t.expect_defect("service.scale", {"service": name, "to": 2}, message)
    t.service("scale", name, "--to", "2", status=1, says=message)
    assert all(call.startswith(("Describe", "List")) for call in t.aws.calls)


@case()
def tasks_start_even_if_the_autoscaler_refuses(t):
    t.write(("service.scale", {"service": "web", "to": 2}))
    t.restrict()
    t.aws.policy["Statement"] = [each for each in t.aws.policy["Statement"] if "cloudwatch:DeleteAlarms" not in each["Action"]]
    t.web.is_idle = False
    t.service("scale", "web", "--to", "2", says="set its minimum manually")
    assert t.web.serving == 2


@case()
def bad_input_never_reaches_aws(t):
    for options in [], ["--to=-1"], ["--to", "many"], ["--to", "1", "--at-least", "2"]:
        t.service("scale", "web", *options, status=1, says="either --at-least or --to")
    t.services["workers"]["autoscaling"]["group"] = "work*"
    t.service("scale", "workers", "--to", "1", status=1, says="services.workers.autoscaling.group")
    assert not t.aws.calls


main()
