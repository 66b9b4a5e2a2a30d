"""The AWS resources of the print-on-demand application."""

import json
import threading
import time
from pathlib import Path

from testbed.hosts.regions import EAST, NAME, PRIMARY, SERVING, WEST, WITNESS, Region
from testbed.services import nameserver
from testbed.services.aws import AWS
from testbed.support.programs import run

STATIC = f"static.{NAME}"
#: What AWS calls its regions is what the plan calls them.
BUCKETS = {EAST.name: "printapp-assets", WEST.name: "printapp-assets-west"}
INSTANCES = {EAST.name: "printapp-db", WEST.name: "printapp-db-replica"}
KEYS = ["app.css", *(f"{number}.css" for number in range(50)), "déjà vu & 100%.css"]
TEMPLATE = "Resources: {Alarms: {Type: 'AWS::SNS::Topic'}}\n"


def fill(aws: AWS, directory: Path, deployed: list[Region]) -> list[str]:
    """The last region in which the application is deployed has the replica. Returns the ids of the distribution and of its spare."""
    template(directory)
    for region in deployed:
        deploy(aws, region)
    for region in SERVING:
        objects(aws, region, directory)
    databases(aws, deployed[-1])
    distributions = [distribute(aws, [STATIC]), distribute(aws, [])]
    addresses = {NAME: EAST} | {api(region): region for region in SERVING}
    first, spare = (aws.call("cloudfront", "get_distribution", Id=each)["Distribution"]["DomainName"] for each in distributions)
    alias = {"AliasTarget": {"HostedZoneId": "Z2FDTNDATAQYW2", "DNSName": f"{first}.", "EvaluateTargetHealth": False}}
    records = [*(f"{name}. A 2 {region.address}" for name, region in addresses.items()), f'_{STATIC}. TXT 2 "{spare}"']
    zone = aws.request("ZONE", NAME, "public", *records, f"{STATIC}. A {json.dumps(alias)}")
    threading.Thread(target=serve_zone, args=[aws, zone, directory], daemon=True).start()
    return distributions


def deploy(aws: AWS, region: Region) -> None:
    """The stack, and the functions, whose aliases point to version 3."""
    aws.call(f"cloudformation@{region.name}", "create_stack", StackName="printapp", TemplateBody=TEMPLATE)
    if region is EAST:
        aws.call("iam", "create_role", RoleName="function", AssumeRolePolicyDocument="{}")
    service = f"lambda@{region.name}"
    for name in ("printapp-api", "printapp-api-test"):
        aws.call(
            service, "create_function", FunctionName=name, Runtime="python3.11", Handler="main.run",
            Role="arn:aws:iam::123456789012:role/function", Code={"ZipFile": "UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA=="})
        for number in range(3):
            aws.call(service, "update_function_configuration", FunctionName=name, Description=f"release {number}")
            aws.call(service, "publish_version", FunctionName=name)
        aws.call(service, "create_alias", FunctionName=name, Name="live", FunctionVersion="3")
    aws.call(f"logs@{region.name}", "create_log_group", logGroupName="/aws/lambda/printapp-api")


def objects(aws: AWS, region: Region, directory: Path) -> None:
    """Each bucket is replicated."""
    bucket = BUCKETS[region.name]
    artifacts = bucket.replace("assets", "artifacts")
    aws.request("KEEP", bucket)
    aws.request("KEEP", artifacts)
    file = directory / "asset"
    file.write_text("body {}")
    for key in KEYS:
        aws.request("PUT", f"{bucket}/assets/{key}", "180", str(file))
    rule = {"ID": "all", "Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::printapp-copies"}}
    if region is EAST:
        aws.request("KEEP", "printapp-copies")
    for name in bucket, artifacts:
        aws.call("s3", "put_bucket_replication", Bucket=name, ReplicationConfiguration={
            "Role": "arn:aws:iam::123456789012:role/function", "Rules": [rule]})


def databases(aws: AWS, replica: Region) -> None:
    aws.call(
        "rds", "create_db_instance", DBInstanceIdentifier="printapp-db", DBInstanceClass="db.t3.micro", Engine="postgres",
        AllocatedStorage=20, MasterUsername="owner", MasterUserPassword="not-a-secret", BackupRetentionPeriod=7,
        MultiAZ=True, DeletionProtection=True)
    aws.call(f"rds@{WEST.name}", "start_db_instance_automated_backups_replication",
             SourceDBInstanceArn=f"arn:aws:rds:{EAST.name}:123456789012:db:printapp-db")
    aws.call(
        f"rds@{replica.name}", "create_db_instance_read_replica", DBInstanceIdentifier="printapp-db-replica", MultiAZ=True,
        SourceDBInstanceIdentifier=f"arn:aws:rds:{EAST.name}:123456789012:db:printapp-db")
    for region in SERVING:
        host = "printapp-db.example.com"
        aws.call(f"ssm@{region.name}", "put_parameter", Name="/printapp/prod/db-host", Value=host, Type="String")


def measure(aws: AWS, region: Region, metric: str, value: float, minutes: int, **dimensions: str) -> None:
    """The metric of a past minute, timestamped with its start: moto counts periods from the first data point."""
    start = (int(time.time()) // 60 - minutes) * 60
    names = [{"Name": name, "Value": text} for name, text in dimensions.items()]
    data = {"MetricName": metric.split("/")[-1], "Value": value, "Timestamp": start, "Dimensions": names}
    aws.call(f"cloudwatch@{region.name}", "put_metric_data", Namespace=metric.rpartition("/")[0], MetricData=[data])


def distribute(aws: AWS, names: list[str]) -> str:
    origins = [{"Id": region, "DomainName": f"{bucket}.s3.{region}.amazonaws.com", "OriginPath": "/assets",
                "S3OriginConfig": {"OriginAccessIdentity": ""}} for region, bucket in BUCKETS.items()]
    group = {"Id": "assets", "FailoverCriteria": {"StatusCodes": {"Quantity": 4, "Items": [500, 502, 503, 504]}},
             "Members": {"Quantity": 2, "Items": [{"OriginId": region} for region in BUCKETS]}}
    behaviour = {"TargetOriginId": "assets", "ViewerProtocolPolicy": "allow-all", "MinTTL": 60,
                 "ForwardedValues": {"QueryString": False, "Cookies": {"Forward": "none"}}}
    made = aws.call("cloudfront", "create_distribution", DistributionConfig={
        "CallerReference": f"{names}", "Comment": "", "Enabled": True, "Origins": {"Quantity": 2, "Items": origins},
        "OriginGroups": {"Quantity": 1, "Items": [group]},
        "Aliases": {"Quantity": len(names), "Items": names}, "DefaultCacheBehavior": behaviour})
    return str(made["Distribution"]["Id"])


def template(directory: Path) -> None:
    """The infrastructure matches its template in git."""
    repository = directory / "infrastructure"
    run("git", "init", "--quiet", "--initial-branch", "main", repository)
    (repository / "printapp.yaml").write_text(TEMPLATE)
    run("git", "-C", repository, "add", ".")
    run("git", "-C", repository, "-c", "user.name=ada", "-c", "user.email=ada@example.com", "commit", "--quiet", "-m", "First")


def api(region: Region) -> str:
    """The stand-in for API Gateway's domain name."""
    return f"api-{region.name}.{NAME}"


def serve_zone(aws: AWS, zone: str, directory: Path) -> None:
    """Emulates Route 53's name servers: BIND serves the hosted zone's records."""
    published: list[str] = []
    while True:
        records = json.loads(aws.request("ANSWERS", zone))
        if records != published:
            names = {line.split()[0] for line in [*published, *records]}
            lines = [f"update delete {name} {kind}" for name in names for kind in ("A", "TXT")]
            sets = [line.split(" ", 3) for line in records]
            addresses = {name: (ttl, values) for name, kind, ttl, values in sets if kind == "A"}
            for name, kind, ttl, values in sets:
                if ttl == "alias":
                    ttl, values = ("2", WITNESS.address) if ".cloudfront.net" in values else addresses[values.split()[0]]
                lines += [f"update add {name} {ttl} {kind} {value}" for value in values.split("|")]
            run("nsupdate", "-k", directory / nameserver.KEY_FILE, input="\n".join([f"server {PRIMARY}", *lines, "send", ""]))
            published = records
        time.sleep(0.3)
