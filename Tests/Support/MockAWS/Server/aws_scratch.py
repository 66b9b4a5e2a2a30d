"""An empty account for deploy/confirm-aws, on loopback: aws_scratch.py PORT.

It adds what that script assumes to the stand-in, so it tests the script and confirms nothing about AWS. Permissions are not checked.
GET /test/resources lists what exists. GET /test/FAULT/OPERATION makes an operation `denied`, or `lost` (it takes effect, but
reports an error), or `ignored` (it reports success, but has no effect), or `normal`.
"""
import json
import logging
import sys

import aws_front
import aws_rds
import aws_rds_backups
from moto.autoscaling.models import InstanceState
from moto.backends import get_backend
from moto.cloudformation.responses import CloudFormationResponse
from moto.core import DEFAULT_ACCOUNT_ID as ACCOUNT
from moto.core.exceptions import ServiceException
from moto.core.responses import ActionResult, BaseResponse
from moto.core.utils import utcnow
from moto.ecs.responses import EC2ContainerServiceResponse
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from moto.rds.models import GlobalCluster, RDSBackend
from moto.rds.responses import RDSResponse
from moto.route53 import urls
from moto.route53.responses import Route53
from werkzeug.serving import make_server

REGIONS = ("us-east-1", "us-west-2")
FAULTS = {}
#: By region: how many values a health check has seen, and how often it has been asked since the last.
SILENCES = {}
#: The automated backups of deleted instances, with their regions.
RETAINED = []


class Refusal(ServiceException):
    pass


def backend(service, region=REGIONS[0]):
    return get_backend(service)[ACCOUNT][region]


def replaces(owner):
    """The function replaces the method of the same name, which it gets as its first argument."""
    def install(function):
        original = getattr(owner, function.__name__, None)
        setattr(owner, function.__name__, lambda *given, **named: function(original, *given, **named))
    return install


def resources():
    found = [*backend("s3", "aws").buckets, *(role.name for role in backend("iam", "aws").roles.values()),
             *backend("route53", "aws").zones, *backend("route53", "aws").health_checks, *RETAINED]
    for region in REGIONS:
        rds, ec2, ecs = (backend(name, region) for name in ("rds", "ec2", "ecs"))
        found += [
            *rds.databases, *rds.database_snapshots, *rds.clusters, *rds.global_clusters,
            *(name for name, each in rds.cluster_snapshots.items() if each.snapshot_type != "automated"),
            *ec2.launch_templates, *(each.name for each in ec2.describe_security_groups() if each.name != "default"),
            *(each.id for each in ec2.all_running_instances()), *backend("autoscaling", region).autoscaling_groups,
            *(name for name, each in (ecs.clusters | ecs.services).items() if each.status != "INACTIVE"),
            *backend("application-autoscaling", region).describe_scalable_targets("ecs", None, None),
            *backend("cloudformation", region).stacks, *backend("lambda", region).list_functions(),
            *backend("cloudwatch", region).alarms, *backend("elbv2", region).load_balancers]
    return sorted(map(str, found))


@replaces(BaseResponse)
def call_action(original, response):
    fault = FAULTS.get(response._get_action(), "normal")
    if fault == "normal":
        return original(response)
    if fault == "lost":
        original(response)
    code = "AccessDenied" if fault == "denied" else "ResponseLost"
    return response.serialized(ActionResult({} if fault == "ignored" else Refusal(code, "as the test has asked")))


aws_rds.Rules.act = BaseResponse.call_action
aws_front.install()
# These roles need no external ID.
aws_front.EXTERNAL = None


# Route 53 and CloudWatch

def is_healthy(check):
    region = backend("route53", "aws").health_checks[check].caller_reference[-len(REGIONS[0]):]
    metrics = backend("cloudwatch", region)
    (alarm,) = metrics.alarms.values()
    values = [each.value for each in metrics.metric_data if each.dimensions == alarm.dimensions]
    alarm.state_value = "OK" if values else "INSUFFICIENT_DATA"
    count, silence = SILENCES.get(region, (0, 0))
    SILENCES[region] = len(values), silence + 1 if count == len(values) else 0
    return bool(values and values[-1] and SILENCES[region][1] < 4)


@replaces(Route53)
def get_health_check_status(_, response):
    status = "Success: OK" if is_healthy(response._get_param("HealthCheckId")) else "Failure: no data"
    return ActionResult({"HealthCheckObservations": [{"StatusReport": {"Status": status}}]})


@replaces(Route53)
def test_dns_answer(_, response):
    records = response.backend.get_hosted_zone(response._get_param("HostedZoneId")).rrsets
    pair = [each for each in records if each.name == response._get_param("RecordName")]
    return ActionResult({"RecordData": min(pair, key=lambda each: (not is_healthy(each.health_check_id), each.failover)).records})


urls.url_paths[r"{0}/(?P<api_version>[\d_-]+)/testdnsanswer$"] = Route53.dispatch


# Stacks and scaling

@replaces(CloudFormationResponse)
def validate_template(_, response):
    return ActionResult({"Parameters": [{"ParameterKey": "Note", "DefaultValue": ""}], "DeclaredTransforms": ["AWS::Serverless-2016-10-31"]})


@replaces(CloudFormationResponse)
def update_stack(_, response):
    if not response._get_param("Tags"):
        raise Refusal("ValidationError", "No updates are to be performed.")
    response.cloudformation_backend.get_stack(response._get_param("StackName")).last_updated_time = utcnow()
    return ActionResult({})


@replaces(EC2ContainerServiceResponse)
def list_tasks(_, response):
    return ActionResult({"taskArns": ["stopped"]})


@replaces(EC2ContainerServiceResponse)
def describe_tasks(_, response):
    return ActionResult({"tasks": [{"stoppedReason": "CannotPullContainerError"}]})


InstanceState.weighted_capacity = "2"


# RDS

@replaces(RDSResponse)
def describe_db_instances(_, response):
    """The script lists all instances, which does not advance a conversion."""
    aws_rds.Work.advance(response.backend)
    for each in response.backend.databases.values():
        if getattr(each, "conversion_polls", 0):
            each.conversion_polls -= 1
            if not each.conversion_polls:
                each.status, each.multi_az, each.pending_modified_values = "available", True, {}
    return aws_rds.Rules.describe(response)


@replaces(RDSBackend)
def delete_db_instance(original, rds, db_instance_identifier, **given):
    instance = original(rds, db_instance_identifier, **given)
    regions = [*instance.backup_regions, *([] if given.get("delete_automated_backups", True) else [instance.region])]
    RETAINED.extend((region, aws_rds_backups.description(instance, region)) for region in regions)
    return instance


@replaces(RDSResponse)
def describe_db_instance_automated_backups(original, response):
    answer = original(response)
    answer.result["DBInstanceAutomatedBackups"] += [each for region, each in RETAINED if region == response.region]
    return answer


@replaces(RDSResponse)
def stop_db_instance_automated_backups_replication(_, response):
    return ActionResult({})


@replaces(RDSResponse)
def delete_db_instance_automated_backup(_, response):
    key = "DbiResourceId" if "DbiResourceId" in response.params else "DBInstanceAutomatedBackupsArn"
    RETAINED[:] = [(region, each) for region, each in RETAINED if region != response.region or each[key] != response.params[key]]
    return ActionResult({})


# Aurora without servers: a promotion ends after a few descriptions.

GlobalCluster.polls = 0


@replaces(RDSResponse)
def describe_global_clusters(_, response):
    found = []
    for database in backend("rds").global_clusters.values():
        database.polls = max(database.polls - 1, 0)
        status = {"SynchronizationStatus": "pending-resync" if database.polls else "connected"}
        found.append({"GlobalClusterIdentifier": database.global_cluster_identifier,
                      "GlobalClusterMembers": [each | status for each in database.global_cluster_members],
                      "FailoverState": {"ToDbClusterArn": database.target} if database.polls else None})
    return ActionResult({"GlobalClusters": found})


@replaces(RDSResponse)
def switchover_global_cluster(_, response):
    database = backend("rds").global_clusters.get(response.params["GlobalClusterIdentifier"])
    if not database:
        raise Refusal("AccessDenied", "the role does not name it")
    if database.polls:
        raise Refusal("InvalidGlobalClusterStateFault", "a promotion is in progress")
    database.polls, database.target = 4, response.params["TargetDbClusterIdentifier"]
    for each in database.members:
        if each.is_writer and response.params.get("AllowDataLoss"):
            snapshot = each.backend.create_db_cluster_snapshot(each.db_cluster_identifier, each.db_cluster_identifier, snapshot_type="automated")
            snapshot.db_cluster_snapshot_identifier = f"rds:unplanned-global-failover-{each.db_cluster_identifier}"
        each.is_writer = each.db_cluster_arn == database.target
    return ActionResult({})


RDSResponse.failover_global_cluster = RDSResponse.switchover_global_cluster


@replaces(RDSResponse)
def remove_from_global_cluster(_, response):
    database = backend("rds").global_clusters[response.params["GlobalClusterIdentifier"]]
    database.members = [each for each in database.members if each.db_cluster_arn != response.params["DbClusterIdentifier"]]
    return ActionResult({})


def main():
    moto = DomainDispatcherApplication(create_backend_app)

    def serve(environment, start):
        _, first, *words = environment["PATH_INFO"].split("/")
        if first != "test":
            return moto(environment, start)
        if words != ["resources"]:
            FAULTS[words[1]] = words[0]
        start("200 OK", [])
        return [json.dumps(resources()).encode()]

    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    make_server("127.0.0.1", int(sys.argv[1]), serve, threaded=True).serve_forever()


main()
