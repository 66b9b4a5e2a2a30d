"""Carries out IAM policies with their resources and conditions; moto looks at actions only.

Which rights a request needs is from AWS's Service Authorization Reference, and from the API reference of each operation.
"""
from fnmatch import fnmatchcase
from typing import Any
from urllib.parse import unquote

import aws_aurora
from aws_models import Request
from moto.cloudfront.models import cloudfront_backends
from moto.core import DEFAULT_ACCOUNT_ID as ACCOUNT
from moto.rds.models import rds_backends

#: Where the right has another name than the operation.
S3_RIGHTS = {
    "ListObjectsV2": "ListBucket", "ListObjectVersions": "ListBucketVersions", "GetBucketReplication": "GetReplicationConfiguration",
    "HeadObject": "GetObject", "CopyObject": "PutObject", "CreateMultipartUpload": "PutObject", "UploadPart": "PutObject",
    "UploadPartCopy": "PutObject", "CompleteMultipartUpload": "PutObject",
}


def missing(policy: dict[str, Any], request: Request) -> str | None:
    """The first right that the request needs and the policy does not give."""
    for action, resource in needs(request):
        if not any(allows(statement, f"{request.service}:{action}", resource, request) for statement in policy["Statement"]):
            return f"{request.service}:{action} on {resource}"
    return None


def allows(statement: dict[str, Any], action: str, resource: str, request: Request) -> bool:
    conditions = [(key, allowed) for test in statement.get("Condition", {}).values() for key, allowed in test.items()]
    return (action in statement["Action"] and any(fnmatchcase(resource, pattern) for pattern in statement["Resource"])
            and all(set(context(request)[key]) <= set(allowed) for key, allowed in conditions))


def context(request: Request) -> dict[str, list[str]]:
    changes = request.parameters.get("ChangeBatch", {}).get("Changes", [])
    names = [change["ResourceRecordSet"]["Name"].lower().rstrip(".") for change in changes]
    return {"route53:ChangeResourceRecordSetsNormalizedRecordNames": names, "cloudwatch:namespace": [request.parameters.get("Namespace")]}


def needs(request: Request) -> list[tuple[str, str]]:
    action, given = request.operation, request.parameters
    here = f"arn:aws:{request.service}:{request.region}:{ACCOUNT}"
    match request.service:
        case "s3":
            return of_s3(action, given)
        case "rds" if action in aws_aurora.OPERATIONS:
            return aws_aurora.needs(action, given, here)
        case "rds":
            return of_rds(action, given, here)
        case "cloudfront":
            return of_cloudfront(action, given)
        case "lambda":
            version = f":{given['Qualifier']}" if "Qualifier" in given else ""
            return [(action, f"{here}:function:{given['FunctionName']}{version}")]
        case "ssm" if "Name" in given:
            return [(action, f"{here}:parameter/{given['Name'].lstrip('/')}")]
        case "logs":
            return [(action, f"{here}:log-group:{given['logGroupName']}:log-stream:")]
        case "cloudformation":
            return [(action, f"{here}:stack/{given['StackName']}/1")]
        case "cloudwatch" if "AlarmName" in given:
            return [(action, f"{here}:alarm:{given['AlarmName']}")]
        case "route53" if action in ("GetHostedZone", "ListResourceRecordSets", "ChangeResourceRecordSets"):
            return [(action, f"arn:aws:route53:::hostedzone/{given.get('HostedZoneId') or given['Id']}")]
        case "route53" if "HealthCheckId" in given:
            return [(action, f"arn:aws:route53:::healthcheck/{given['HealthCheckId']}")]
    return [(action, "*")]


def of_s3(operation: str, given: dict[str, Any]) -> list[tuple[str, str]]:
    place, action = "arn:aws:s3:::" + "/".join(given[name] for name in ("Bucket", "Key") if name in given), S3_RIGHTS.get(operation, operation)
    found = [(action.replace("Object", "ObjectVersion") if "VersionId" in given else action, place)]
    if "CopySource" in given:
        found.append(("GetObjectVersion", "arn:aws:s3:::" + unquote(given["CopySource"].partition("?")[0]).lstrip("/")))
    if "Tagging" in given:
        found.append(("PutObjectTagging", place))
    if any(name.startswith("Grant") for name in given):
        found.append(("PutObjectAcl", place))
    return found


def of_rds(action: str, given: dict[str, Any], here: str) -> list[tuple[str, str]]:
    keys = ("DBInstanceIdentifier", "SourceDBInstanceIdentifier", "TargetDBInstanceIdentifier", "NewDBInstanceIdentifier",
            "SourceDBInstanceAutomatedBackupsArn", "SourceDBInstanceArn", "ResourceName")
    places = [given[key] if given[key].startswith("arn:") else f"{here}:db:{given[key]}" for key in keys if key in given]
    kinds = {"DBParameterGroupName": "pg", "DBSubnetGroupName": "subgrp", "DBSnapshotIdentifier": "snapshot"}
    groups = [f"{here}:{kind}:{given[key]}" for key, kind in kinds.items() if key in given]
    if action.startswith(("RestoreDBInstance", "CreateDBInstance")):
        groups += [f"{here}:{kind}:default" for kind in ("og", "pg", "subgrp")]
    if action == "StartDBInstanceAutomatedBackupsReplication":
        places.append(f"{here}:auto-backup:ab-new")
    if "SourceDbiResourceId" in given:
        places += [each.db_instance_arn for each in rds_backends[ACCOUNT][here.split(":")[3]].databases.values()
                   if each.dbi_resource_id == given["SourceDbiResourceId"]]
    made = given.get("TargetDBInstanceIdentifier") or given.get("DBInstanceIdentifier")
    tags = [("AddTagsToResource", f"{here}:db:{made}")] if "Tags" in given and made else []
    return [(action, place) for place in places + groups or ["*"]] + tags


def of_cloudfront(action: str, given: dict[str, Any]) -> list[tuple[str, str]]:
    place = f"arn:aws:cloudfront::{ACCOUNT}:distribution/"
    own = given.get("DistributionId") or given.get("TargetDistributionId") or given["Id"]
    if action != "AssociateAlias":
        return [(action, place + own)]
    holders = [name for name, each in cloudfront_backends[ACCOUNT]["aws"].distributions.items()
               if given["Alias"] in (each.distribution_config.__dict__["Aliases"].get("Items") or [])]
    return [(action, place + own)] + [("UpdateDistribution", place + name) for name in (own, *holders)]
