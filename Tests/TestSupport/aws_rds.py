"""What RDS does and moto does not: refusals, and changes that take their time.

Tests call one region only. An instance whose AvailabilityZone belongs to another one is made there. One with a port of its own is a server
of this host.
"""
import copy
import datetime
import threading
from typing import Any, ClassVar
from urllib.parse import parse_qs, urlsplit
from weakref import WeakKeyDictionary

from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.responses import ActionResult
from moto.core.utils import utcnow
from moto.rds.exceptions import DBInstanceAlreadyExists, InvalidDBInstanceStateError, InvalidParameterCombination
from moto.rds.models import DBInstance, RDSBackend, rds_backends
from moto.rds.responses import RDSResponse

#: As the guide says (rds.md).
RIGHTS = [f"rds:{name}" for name in (
    "DescribeDBInstances", "PromoteReadReplica", "ModifyDBInstance", "AddTagsToResource", "StopDBInstance",
    "CreateDBInstanceReadReplica", "RebootDBInstance", "DescribeDBInstanceAutomatedBackups",
    "RestoreDBInstanceToPointInTime", "DeleteDBInstance")]


class Work:
    """What instances are still doing. Each look finds the next of it."""

    queues: ClassVar[WeakKeyDictionary[DBInstance, list[Any]]] = WeakKeyDictionary()

    @classmethod
    def add(cls, instance: DBInstance, *states: Any) -> None:
        """States to be seen, and functions that take effect between them."""
        instance.status = next(each for each in states if isinstance(each, str))
        cls.queues.setdefault(instance, []).extend(states)

    @classmethod
    def advance(cls, backend: RDSBackend) -> None:
        for instance in list(backend.databases.values()):
            queue = cls.queues.get(instance, [])
            while queue:
                state = queue.pop(0)
                if isinstance(state, str):
                    instance.status = state
                    break
                state()


def require_available(instance: DBInstance) -> None:
    if instance.status != "available":
        raise InvalidDBInstanceStateError(instance.db_instance_identifier, "stop")


def elsewhere(backend: RDSBackend, settings: dict[str, Any]) -> RDSBackend:
    zone = settings.get("availability_zone") or backend.region_name + "a"
    return rds_backends[backend.account_id][str(zone)[:-1]]


class Rules:
    """Each stands in front of what moto does."""

    create = RDSBackend.create_db_instance
    replicate = RDSBackend.create_db_instance_read_replica
    promote = RDSBackend.promote_read_replica
    modify = RDSBackend.modify_db_instance
    stop = RDSBackend.stop_db_instance
    restore = RDSBackend.restore_db_instance_to_point_in_time
    describe = RDSResponse.describe_db_instances
    address = DBInstance.address.fget
    act = RDSResponse.call_action
    turn = threading.RLock()

    @staticmethod
    def call_action(response: RDSResponse) -> Any:
        """One request at a time: a look of one test would find a renaming half done that a look of another has set off."""
        with Rules.turn:
            return Rules.act(response)

    @staticmethod
    def create_db_instance(backend: RDSBackend, settings: dict[str, Any]) -> DBInstance:
        return Rules.create(elsewhere(backend, settings), settings)

    @staticmethod
    def create_db_instance_read_replica(backend: RDSBackend, settings: dict[str, Any]) -> DBInstance:
        backend = elsewhere(backend, settings)
        source = backend.find_db_from_id(settings["source_db_instance_identifier"])
        if settings["db_instance_identifier"] in backend.databases:
            raise DBInstanceAlreadyExists
        if "db_parameter_group_name" in settings:
            raise InvalidParameterCombination("A parameter group can't be specified during Read Replica creation")
        if not source.backup_retention_period:
            raise InvalidDBInstanceStateError(source.db_instance_identifier, "stop")
        require_available(source)
        if source.region != backend.region_name and source.storage_encrypted:
            permission = parse_qs(urlsplit(settings.get("pre_signed_url", "")).query)
            wanted = {"KmsKeyId": settings.get("kms_key_id"), "DestinationRegion": backend.region_name,
                      "SourceDBInstanceIdentifier": source.db_instance_arn}
            if any(permission.get(name) != [value] for name, value in wanted.items()) or "X-Amz-Signature" not in permission:
                raise InvalidParameterCombination("PreSignedUrl is not for this replica")
        replica = Rules.replicate(backend, settings)
        replica.tags = settings.get("tags") or []
        replica.backup_retention_period = 0
        replica.instance_create_time = utcnow()
        if source.region != backend.region_name:
            replica.db_parameter_group_name = None
        Work.add(replica, "creating", "storage-initialization", "available")
        return replica

    @staticmethod
    def promote_read_replica(backend: RDSBackend, settings: dict[str, Any]) -> DBInstance:
        """With moto it still names its source, and that one it."""
        replica = backend.databases[settings["db_instance_identifier"]]
        if replica.source_db_instance_identifier:
            source = backend.find_db_from_id(replica.source_db_instance_identifier)
            source.replicas = [each for each in source.replicas if each.split(":")[-1] != replica.db_instance_identifier]
        instance = Rules.promote(backend, settings)
        instance.source_db_instance_identifier = None
        if instance.status == "available":
            Work.add(instance, "backing-up", "backing-up", "available")
        return instance

    @staticmethod
    def modify_db_instance(backend: RDSBackend, name: str, settings: dict[str, Any]) -> DBInstance:
        instance = backend.describe_db_instances(name)[0]
        if instance.status == "backing-up":
            Work.advance(backend)
            raise InvalidDBInstanceStateError(name, "stop")
        require_available(instance)
        settings = copy.copy(settings)
        if "new_db_instance_identifier" in settings:
            # For a moment it still has its old name.
            instance.pending_modified_values = {"DBInstanceIdentifier": settings["new_db_instance_identifier"]}

            def rename() -> None:
                instance.pending_modified_values = {}
                Rules.modify(backend, name, settings)

            Work.add(instance, "available", rename, "renaming", "available")
            return instance
        if "db_parameter_group_name" in settings:
            instance.awaits_restart = True
        return Rules.modify(backend, name, settings)

    @staticmethod
    def reboot_db_instance(backend: RDSBackend, db_instance_identifier: str) -> DBInstance:
        instance = backend.describe_db_instances(db_instance_identifier)[0]
        require_available(instance)
        instance.awaits_restart = False
        Work.add(instance, "rebooting", "available")
        return instance

    @staticmethod
    def stop_db_instance(backend: RDSBackend, db_instance_identifier: str, *snapshot: Any) -> DBInstance:
        instance = backend.describe_db_instances(db_instance_identifier)[0]
        if instance.replicas:
            raise InvalidDBInstanceStateError(db_instance_identifier, "stop")
        Rules.stop(backend, db_instance_identifier, *snapshot)
        Work.add(instance, "stopping", "stopped")
        return instance

    @staticmethod
    def restore_db_instance_to_point_in_time(
        backend: RDSBackend, source: str | None, name: str, settings: dict[str, Any],
    ) -> DBInstance:
        """With moto only an instance of the same region can be restored."""
        if source is None:
            region, source = str(settings.pop("source_db_instance_automated_backups_arn")).split(":")[-1].split("/")
            original = rds_backends[backend.account_id][region].describe_db_instances(source)[0]
            kind = {"engine": original.engine, "db_instance_class": original.db_instance_class, "port": original.port,
                    "allocated_storage": original.allocated_storage, "master_username": original.master_username}
            instance = Rules.create(backend, kind | {"db_instance_identifier": name, "tags": settings["tags"]})
        else:
            instance = Rules.restore(backend, source, name, settings)
            instance.source_db_instance_identifier = None
        Work.add(instance, "creating", "available")
        return instance

    @staticmethod
    def describe_db_instances(response: RDSResponse) -> ActionResult:
        Work.advance(response.backend)
        return Rules.describe(response)

    @staticmethod
    def describe_db_instance_automated_backups(response: RDSResponse) -> ActionResult:
        """Those of the region's instances, and copies of those that are tagged with `copied-to` and the region."""
        now, region = utcnow(), response.backend.region_name
        found = []
        for home, backend in rds_backends[response.current_account].items():
            for instance in backend.databases.values():
                is_copied = {"Key": "copied-to", "Value": region} in instance.tags
                if (home == region or is_copied) and instance.backup_retention_period:
                    found.append({
                        "DBInstanceIdentifier": instance.db_instance_identifier, "Region": home, "Status": "active",
                        "DBInstanceArn": instance.db_instance_arn,
                        "AllocatedStorage": instance.allocated_storage,
                        "RestoreWindow": {"EarliestTime": now - datetime.timedelta(days=3), "LatestTime": now - datetime.timedelta(minutes=4)},
                        "DBInstanceAutomatedBackupsArn":
                            f"arn:aws:rds:{region}:{instance.account_id}:auto-backup:{home}/{instance.db_instance_identifier}",
                    })
        return ActionResult({"DBInstanceAutomatedBackups": found})


def put_in_state(name: str, region: str, state: str) -> None:
    instance = rds_backends[DEFAULT_ACCOUNT_ID][region].databases[name]
    Work.queues.pop(instance, None)
    Work.add(instance, state)


def sources() -> dict[str, str | None]:
    return {name: each.source_db_instance_identifier for backend in rds_backends[DEFAULT_ACCOUNT_ID].values()
            for name, each in backend.databases.items()}


def address(instance: DBInstance) -> str:
    return str(Rules.address(instance)) if instance.port == DBInstance.default_port(instance.engine) else "127.0.0.1"


def parameter_groups(instance: DBInstance) -> list[dict[str, str]]:
    state = "pending-reboot" if getattr(instance, "awaits_restart", False) else "in-sync"
    return [{"DBParameterGroupName": each.name, "ParameterApplyStatus": state}
            for each in instance.db_parameter_groups()]


def install() -> None:
    for owner, names in (
        (RDSBackend, ("create_db_instance", "create_db_instance_read_replica", "promote_read_replica", "modify_db_instance",
                      "reboot_db_instance", "stop_db_instance", "restore_db_instance_to_point_in_time")),
        (RDSResponse, ("call_action", "describe_db_instances", "describe_db_instance_automated_backups")),
    ):
        for name in names:
            setattr(owner, name, getattr(Rules, name))
    for name, value in (("address", address), ("db_parameter_group_status_list", parameter_groups)):
        setattr(DBInstance, name, property(value))
