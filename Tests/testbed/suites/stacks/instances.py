"""EC2 and Systems Manager behind moto: each instance is a container that runs its user data, and each volume a loop device.

Instances have only the permissions of their roles, and traffic between regions passes only the stacks' routes and security groups.
"""

import base64
import io
import json
import os
import re
import shutil
import threading
import uuid
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import IO, Any
from urllib.parse import parse_qsl

from moto.autoscaling.models import autoscaling_backends
from moto.ec2.models import ec2_backends

from testbed.hosts.host import Diary, overlay
from testbed.hosts.sites import Site
from testbed.hosts.systemd import Machine, SystemdHost
from testbed.paths import DEPLOY
from testbed.suites.applications.cluster import make_image
from testbed.suites.applications.products import INSTALLED
from testbed.suites.stacks.account import ACCOUNT, MOTO, Stack
from testbed.support.answer import Answer, expect
from testbed.support.programs import run

STACK: str = "holdfast-acme"
#: The containers run Debian, so a "package" is a script that installs the program and runs its postinst.
DNF: str = """#!/bin/sh -e
[ "$1 $2 $#" = "install -qy 3" ]
[ -e "/opt/${3##*/}" ] || { sh "$3" configure earlier; touch "/opt/${3##*/}"; }
"""


def make_ami(work: Path, binaries: Path) -> None:
    """An image without Holdfast, its user or etcd. Their packages go into `work`."""
    make_image(work, binaries)
    image = SystemdHost(work)
    overlay(INSTALLED / "debian", work / "image", image.root)
    run("tar", "-cI", "gzip -1", "-f", work / "etcd-v3-linux-amd64.tar.gz", "-C", image.file("/usr"), "bin/etcd", "bin/etcdctl")
    image.do("mv /usr/bin/holdfast-agent /usr/bin/holdfast-controller /opt && userdel holdfast")
    image.do("rm -r /usr/bin/etcd /usr/bin/etcdctl /var/lib/holdfast && mv /usr/lib/sysusers.d/holdfast-controller.conf /opt")
    for name in "holdfast-agent", "holdfast-controller":
        files = f"ln -sf /opt/{name} /usr/bin; cp /opt/holdfast-controller.conf /usr/lib/sysusers.d\n"
        (work / f"{name}-1-1.x86_64.rpm").write_text(files + (DEPLOY / "package.d" / name / "postinst").read_text())
    image.write("/usr/bin/dnf", DNF, 0o755)
    shutil.copy(Path(__file__).with_name("cli_client.py"), image.file("/usr/bin/aws"))
    image.file("/srv/aws").mkdir()
    run("umount", image.root)


class Instances:
    """A WSGI application in front of moto."""

    def __init__(self, work: Path, sites: list[Site[Machine]], diary: Diary) -> None:
        self.work, self.sites, self.diary = work, {site.name: site for site in sites}, diary
        self.machines: dict[str, Machine] = {}
        self.groups: dict[str, str] = {}
        self.volumes: dict[str, IO[bytes]] = {}
        self.attachments: dict[str, str] = {}
        self.commands: dict[str, Future[Answer]] = {}
        self.lost: set[str] = set()
        self.lock = threading.RLock()
        # Its threads outlive the requests: a container ends with the thread that started it.
        self.pool = ThreadPoolExecutor(8)

    def at(self, address: str) -> tuple[str, Machine]:
        return next((name, one) for name, one in self.machines.items() if one.address == address)

    def create(self, region: str, number: int, name: str) -> Machine:
        return Machine(self.sites[region], number, self.work / name, f"{self.work}/image/upper:{INSTALLED}/debian", self.diary)

    # Auto Scaling

    def reconcile(self, region: str) -> None:
        groups = autoscaling_backends[ACCOUNT][region].autoscaling_groups
        wanted = {state.instance.id: name for name, group in groups.items() for state in group.instance_states}
        for name, machine in list(self.machines.items()):
            if machine.site.name == region and name not in wanted:
                del self.machines[name]
                machine.type("systemctl poweroff")
                machine.machine.process.wait(machine.timeout)
                machine.remove_groups()
        stack = Stack(region, STACK)
        for name in wanted.keys() - self.groups.keys():
            group = self.groups[name] = wanted[name]
            machine = self.create(region, int(stack.interface(group)["PrivateIpAddress"].split(".")[-1]), name)
            # Its predecessor's veth pair may still exist.
            machine.boots = len(self.groups)
            run("mount", "--bind", "/srv/aws", machine.file("/srv/aws"))
            machine.write("/var/lib/cloud/data/instance-id", name)
            machine.write("/var/lib/cloud/user-data", base64.b64decode(stack.launch(group)["UserData"]).decode(), 0o700)
            self.pool.submit(self.launch, name, machine).add_done_callback(Future.result)
        self.filter_traffic()

    def launch(self, name: str, machine: Machine) -> None:
        machine.boot()
        with self.lock:
            self.machines[name] = machine
        machine.do("/var/lib/cloud/user-data")

    def attach(self, volume: str, instance: str) -> None:
        if volume not in self.volumes:
            run("truncate", "--size=1G", self.work / volume)
            device = run("losetup", "--find", "--show", self.work / volume).strip()
            self.volumes[volume] = Path(device).open("rb")  # noqa: SIM115
            # It is detached when its last user is gone, however this process ends.
            run("losetup", "--detach", device)
        number = os.fstat(self.volumes[volume].fileno()).st_rdev
        self.attachments[volume] = instance
        self.machines[instance].do(f"""mknod /dev/nvme1n1 b {os.major(number)} {os.minor(number)} && mkdir -p /dev/disk/by-id &&
            ln -s ../../nvme1n1 /dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_{volume.replace('-', '')}""")

    def filter_traffic(self) -> None:
        """The first 32 addresses of each site are the stack's. The application is public."""
        routed, admitted = "", ""
        for region, site in self.sites.items():
            stack = Stack(region, STACK)
            for route in stack.all("EC2::Route").values():
                if connection := ec2_backends[ACCOUNT][region].vpc_pcxs.get(route.get("VpcPeeringConnectionId", "")):
                    far = self.sites[({connection.vpc.region, connection.peer_vpc.region} - {region}).pop()]
                    routed += f"iifname {site.label} oifname {far.label} ip daddr {route['DestinationCidrBlock']} goto groups\n"
            for interface in stack.all("EC2::NetworkInterface").values():
                admitted += "".join(
                    f"ip saddr {one['CidrIp']} ip daddr {interface['PrivateIpAddress']} tcp dport {one['FromPort']}-{one['ToPort']} accept\n"
                    for one in stack.all("EC2::SecurityGroupIngress").values() if one["GroupId"] in interface["GroupSet"])
        local = "".join(f"iifname {site.label} oifname {site.label} accept\n" for site in self.sites.values())
        run("nft", "-f", "-", input=f"""table ip vpc; delete table ip vpc; table ip vpc {{
            chain groups {{ ct state established accept; {admitted} }}
            chain routes {{ type filter hook forward priority 0; policy drop
                ip saddr & 0.0.0.224 != 0.0.0.0 accept; ip daddr & 0.0.0.224 != 0.0.0.0 accept; {local}{routed} }}
        }}\n""")

    # The API

    def __call__(self, environment: dict[str, Any], start: Callable[..., Any]) -> Iterable[bytes]:
        caller, region, service = re.findall("Credential=([^/]+)/[0-9]+/([^/]+)/([^/]+)/", environment["HTTP_AUTHORIZATION"])[0]
        body = environment["wsgi.input"].read(int(environment.get("CONTENT_LENGTH") or 0))
        environment["wsgi.input"] = io.BytesIO(body)
        given: Any
        if service == "s3":
            given = environment["PATH_INFO"].strip("/")
            action = "PutObject" if environment["REQUEST_METHOD"] not in ("GET", "HEAD") else "GetObject" if "/" in given else "ListBucket"
        elif service == "ssm":
            action, given = environment["HTTP_X_AMZ_TARGET"].split(".")[1], json.loads(body)
        else:
            given = dict(parse_qsl(body.decode()))
            action = given["Action"]
        with self.lock:
            if code := self.refusal(caller, region, f"{service}:{action}", given):
                self.diary.note(f"{caller}: {action}: {code}")
                start("400 Refused", [("x-amzn-ErrorType", code)])
                error = f"<Response><Errors><Error><Code>{code}</Code></Error></Errors></Response>"
                return [(json.dumps({"__type": code}) if service == "ssm" else error).encode()]
            if own := self.answer(action, given):
                start("200 OK", [])
                return [own.encode()]
            answer = list(MOTO(environment, start))
            if action in ("ExecuteChangeSet", "DeleteStack", "TerminateInstanceInAutoScalingGroup"):
                self.reconcile(region)
            return answer

    def refusal(self, caller: str, region: str, action: str, given: Any) -> str | None:
        if region in self.lost:
            return "Unavailable"
        if action == "ssm:PutParameter" and (len(given["Value"]) > 4096 or "{{" in given["Value"]):
            return "ValidationException"
        if caller == "operator":
            return None
        stack, here = Stack(region, STACK), f"arn:aws:{action.split(':')[0]}:{region}:{ACCOUNT}"
        if action == "ec2:AttachVolume":
            owners = {f"volume/{given['VolumeId']}": stack.all("EC2::Volume")[given["VolumeId"]],
                      f"instance/{given['InstanceId']}": stack.all("AutoScaling::AutoScalingGroup")[self.groups[given["InstanceId"]]]}
            needed = [(f"{here}:{name}", one["Tags"][0]["Value"]) for name, one in owners.items()]
            if self.attachments.get(given["VolumeId"]) in self.machines:
                return "VolumeInUse"
        elif action.startswith("s3:"):
            needed = [(f"arn:aws:s3:::{given}", "")]
        else:
            needed = [(f"{here}:parameter{given.get('Name') or given['Path']}", "")]
        return None if all(stack.allows(self.groups[caller], action, *one) for one in needed) else "AccessDenied"

    def answer(self, action: str, given: Any) -> str | None:
        match action:
            case "AttachVolume":
                self.attach(given["VolumeId"], given["InstanceId"])
                return "<AttachVolumeResponse/>"
            case "DescribeInstanceInformation":
                online = [{"PingStatus": "Online"} for name in given["Filters"][0]["Values"] if name in self.machines]
                return json.dumps({"InstanceInformationList": online})
            case "SendCommand":
                name, script = str(uuid.uuid4()), "\n".join(given["Parameters"]["commands"])
                expect("password" not in script, "Run Command, which logs its commands, sees no password")
                self.commands[name] = self.pool.submit(self.machines[given["InstanceIds"][0]].type, script)
                return json.dumps({"Command": {"CommandId": name}})
            case "GetCommandInvocation" if self.commands[given["CommandId"]].done():
                result = self.commands[given["CommandId"]].result()
                return json.dumps({"Status": "Failed" if result.code else "Success", "StandardOutputContent": result.text})
            case "GetCommandInvocation":
                return json.dumps({"Status": "InProgress", "StandardOutputContent": ""})
            case "StartSession":
                return json.dumps({"SessionId": "session", "TokenValue": "token", "StreamUrl": self.machines[given["Target"]].address})
        return None
