"""Health checks of Route 53 that follow alarms of CloudWatch, and what its name servers answer by them. Moto has neither.

An alarm's minute lasts three seconds here. A new health check needs as long again until it follows its alarm.
"""
import time
from typing import Any
from xml.sax.saxutils import escape

from aws_models import Request
from moto.cloudwatch.models import cloudwatch_backends
from moto.core import DEFAULT_ACCOUNT_ID
from moto.route53.models import FakeZone, RecordSet

PERIOD = 3
#: So many periods without a value leave an alarm without data.
LONGEST_SILENCE = 3


class Steering:
    def __init__(self) -> None:
        #: By region and period.
        self.highest: dict[tuple[str, int], float] = {}
        self.checks: dict[str, dict[str, Any]] = {}
        self.last_known: dict[str, bool] = {}
        #: When each health check has first found its alarm with data.
        self.first_data: dict[str, float] = {}

    def answer(self, request: Request) -> str | None:
        """None for what is left to moto."""
        given = request.parameters
        if request.operation == "PutMetricData":
            key = request.region, int(time.time() / PERIOD)
            self.highest[key] = max(self.highest.get(key, 0), float(given["MetricData"][0]["Value"]))
        elif request.operation == "DescribeAlarms":
            self.evaluate(request.region)
        elif request.operation == "CreateHealthCheck":
            self.checks[given["CallerReference"]] = given["HealthCheckConfig"]
            return f"<CreateHealthCheckResponse>{self.shown(given['CallerReference'])}</CreateHealthCheckResponse>"
        elif request.operation == "GetHealthCheckStatus":
            status = "Success: the alarm is off" if self.is_healthy(given["HealthCheckId"]) else "Failure: the alarm is on, or has no data"
            report = f"<HealthCheckObservation><StatusReport><Status>{status}</Status></StatusReport></HealthCheckObservation>"
            return f"<GetHealthCheckStatusResponse><HealthCheckObservations>{report * 2}</HealthCheckObservations></GetHealthCheckStatusResponse>"
        elif request.operation == "ListHealthChecks":
            # One on each page.
            rest = [name for name in sorted(self.checks) if name >= given.get("Marker", "")]
            more = "".join(f"<IsTruncated>true</IsTruncated><NextMarker>{name}</NextMarker>" for name in rest[1:2])
            return f"<ListHealthChecksResponse><HealthChecks>{''.join(map(self.shown, rest[:1]))}</HealthChecks>{more}</ListHealthChecksResponse>"
        return None

    def shown(self, name: str) -> str:
        def xml(value: Any) -> str:
            return "".join(f"<{key}>{xml(each)}</{key}>" for key, each in value.items()) if isinstance(value, dict) else escape(value)

        return xml({"HealthCheck": {"Id": name, "HealthCheckConfig": self.checks[name]}})

    def evaluate(self, region: str) -> dict[str, Any]:
        now = int(time.time() / PERIOD)
        values = [self.highest[region, period] for period in range(now - LONGEST_SILENCE, now) if (region, period) in self.highest]
        alarms = {name: each for name, each in cloudwatch_backends[DEFAULT_ACCOUNT_ID][region].alarms.items() if each.namespace == "Holdfast"}
        for alarm in alarms.values():
            assert (alarm.statistic, alarm.comparison_operator) == ("Maximum", "LessThanThreshold")
            alarm.state_value = "INSUFFICIENT_DATA" if not values else "ALARM" if values[-1] < float(alarm.threshold) else "OK"
        return alarms

    def is_healthy(self, name: str) -> bool:
        check = self.checks[name]
        alarm = self.evaluate(check["AlarmIdentifier"]["Region"]).get(check["AlarmIdentifier"]["Name"])
        if alarm and alarm.state_value != "INSUFFICIENT_DATA" and time.time() >= self.first_data.setdefault(name, time.time()) + PERIOD:
            self.last_known[name] = alarm.state_value == "OK"
        elif check["InsufficientDataHealthStatus"] != "LastKnownStatus":
            return bool(check["InsufficientDataHealthStatus"] == "Healthy")
        return self.last_known.get(name, True)

    def chosen(self, zone: FakeZone) -> list[RecordSet]:
        """Of two failover records the secondary one counts only while it alone is healthy."""
        health = {each.failover: self.is_healthy(each.health_check_id) for each in zone.rrsets if each.health_check_id in self.checks}
        role = "SECONDARY" if health.get("SECONDARY") and not health.get("PRIMARY") else "PRIMARY"
        return [each for each in zone.rrsets if each.failover in (None, role)]
