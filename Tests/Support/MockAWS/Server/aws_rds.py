"""What RDS does and moto does not: refusals, and changes that take their time.

Tests call one region only. An instance whose AvailabilityZone belongs to another one is made there. One with a port of its own is a server
of this host.
"""
import copy
import threading
import uuid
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
    "RestoreDBInstanceToPointInTime", "RestoreDBInstanceFromDBSnapshot", "DescribeDBSnapshots", "StartDBInstance",
    "DeleteDBInstance", "StartDBInstanceAutomatedBackupsReplication")]
#: By region: the address of the server behind its instances, if a test has one.
SERVERS: dict[str, str] = {}
#: A conversion to Multi-AZ outlasts the step that starts it. Only requests that name the instance count.
CONVERSION_POLLS = 4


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


def register(instance: DBInstance) -> DBInstance:
    """With moto all instances have one resource ID. No new instance inherits the replication of backups."""
    instance.dbi_resource_id = f"db-{uuid.uuid4().hex[:26].upper()}"
    instance.instance_create_time = instance.created = utcnow()
    instance.backup_regions = {}
    instance.restored_from = instance.backups_since = None
    return instance


class Rules:
    """Each stands in front of what moto does."""

    create = RDSBackend.create_db_instance
    replicate = RDSBackend.create_db_instance_read_replica
    promote = RDSBackend.promote_read_replica
    modify = RDSBackend.modify_db_instance
    stop = RDSBackend.stop_db_instance
    start = RDSBackend.start_db_instance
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
        return register(Rules.create(elsewhere(backend, settings), settings))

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
        replica.multi_az = bool(settings.get("multi_az"))
        replica.deletion_protection = bool(settings.get("deletion_protection"))
        register(replica)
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
        instance.source_db_instance_identifier, instance.backups_since = None, utcnow()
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
            backend._validate_db_identifier(settings["new_db_instance_identifier"])
            if settings["new_db_instance_identifier"] in backend.databases:
                raise DBInstanceAlreadyExists
            if Work.queues.get(instance):
                raise InvalidDBInstanceStateError(name, "stop")
            # For a moment it still has its old name.
            instance.pending_modified_values = {"DBInstanceIdentifier": settings["new_db_instance_identifier"]}

            def rename() -> None:
                instance.pending_modified_values = {}
                old_arn = instance.db_instance_arn
                Rules.modify(backend, name, settings)
                # Replicas stay with their source.
                for other in rds_backends[backend.account_id].values():
                    names = {old_arn: instance.db_instance_arn} | ({name: instance.db_instance_identifier} if other is backend else {})
                    for each in other.databases.values():
                        source = each.source_db_instance_identifier
                        each.source_db_instance_identifier = names.get(source, source)
                        each.replicas = [names.get(replica, replica) for replica in each.replicas]

            Work.add(instance, "available", rename, "renaming", "available")
            return instance
        if settings.get("multi_az") and settings.get("apply_immediately") and not instance.multi_az:
            instance.pending_modified_values = {"MultiAZ": settings.pop("multi_az")}
            Work.queues.pop(instance, None)
            instance.status, instance.conversion_polls = "modifying", CONVERSION_POLLS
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
    def start_db_instance(backend: RDSBackend, db_instance_identifier: str) -> DBInstance:
        instance = Rules.start(backend, db_instance_identifier)
        Work.add(instance, "starting", "available")
        return instance

    @staticmethod
    def describe_db_instances(response: RDSResponse) -> ActionResult:
        Work.advance(response.backend)
        named = response.backend.databases.get(response.params.get("DBInstanceIdentifier", ""))
        if named and getattr(named, "conversion_polls", 0):
            named.conversion_polls -= 1
            if not named.conversion_polls:
                named.status, named.multi_az, named.pending_modified_values = "available", True, {}
        return Rules.describe(response)


def put_in_state(name: str, region: str, state: str) -> None:
    instance = rds_backends[DEFAULT_ACCOUNT_ID][region].databases[name]
    Work.queues.pop(instance, None)
    Work.add(instance, state)


def sources() -> dict[str, str | None]:
    return {name: each.source_db_instance_identifier for backend in rds_backends[DEFAULT_ACCOUNT_ID].values()
            for name, each in backend.databases.items()}


def address(instance: DBInstance) -> str:
    if instance.region in SERVERS:
        return SERVERS[instance.region]
    return str(Rules.address(instance)) if instance.port == DBInstance.default_port(instance.engine) else "127.0.0.1"


def parameter_groups(instance: DBInstance) -> list[dict[str, str]]:
    state = "pending-reboot" if getattr(instance, "awaits_restart", False) else "in-sync"
    return [{"DBParameterGroupName": each.name, "ParameterApplyStatus": state}
            for each in instance.db_parameter_groups()]


def install() -> None:
    for owner, names in (
        (RDSBackend, ("create_db_instance", "create_db_instance_read_replica", "promote_read_replica", "modify_db_instance",
                      "reboot_db_instance", "stop_db_instance", "start_db_instance")),
        (RDSResponse, ("call_action", "describe_db_instances")),
    ):
        for name in names:
            setattr(owner, name, getattr(Rules, name))
    for name, value in (("address", address), ("db_parameter_group_status_list", parameter_groups)):
        setattr(DBInstance, name, property(value))
