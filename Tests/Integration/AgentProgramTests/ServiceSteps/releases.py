"""Which Lambda version and which CloudFront distribution a step acts on."""
from delays import Transition
from harness import case, main
from region import ACCOUNT, arn, require


class Lambda:
    """Each release is its code and, after a space, a setting. The last one is live, and $LATEST."""

    def __init__(self, t, *releases):
        self.versions = [{"CodeSha256": each.split()[0], "Environment": {"Variables": {"MODE": each}}} for each in releases]
        self.latest, self.alias = self.versions[-1], {"FunctionVersion": str(len(releases))}
        #: The last update of $LATEST, and the states of versions that are not simply active.
        self.update, self.states = Transition("lambda update", "Successful"), {}
        self.former = Transition("lambda alias", "")
        t.aws.services["lambda"] = self
        t.services = {"api": {"lambda": {"function": "api", "alias": "live", "publish": True}}}

    def needs(self, operation, given):
        return [(f"lambda:{operation}", arn("lambda", "function:api"), {})]

    def state(self, version):
        return self.states[version].poll() if version in self.states else "Active"

    def GetAlias(self, **_):
        # With provisioned concurrency, the former version serves until the new one is warm.
        former = self.former.poll()
        return self.alias | ({"RoutingConfig": {"AdditionalVersionWeights": {former: 1.0}}} if former else {})

    def UpdateAlias(self, FunctionName, **alias):
        assert self.state(alias["FunctionVersion"]) != "Pending"
        self.former = Transition("lambda alias", self.alias["FunctionVersion"], "")
        self.alias = alias
        return alias

    def GetFunctionConfiguration(self, FunctionName, Qualifier="$LATEST"):
        own = self.latest | {"LastUpdateStatus": self.update.poll()} if Qualifier == "$LATEST" else self.versions[int(Qualifier) - 1]
        return own | {"Version": Qualifier, "Timeout": 3, "State": self.state(Qualifier)}

    def UpdateFunctionConfiguration(self, FunctionName, **settings):
        assert not self.update.future
        self.latest = self.latest | settings
        self.update = Transition("lambda update", "InProgress", "Successful")

    def ListVersionsByFunction(self, FunctionName):
        names = ["$LATEST", *range(1, len(self.versions) + 1)]
        return {"Versions": [self.GetFunctionConfiguration(FunctionName, str(name)) for name in names]}

    def PublishVersion(self, FunctionName, CodeSha256):
        require(CodeSha256 == self.latest["CodeSha256"], "InvalidParameterValueException", "The code has changed.")
        require(not self.update.future, "ResourceConflictException", "An update is in progress.")
        self.versions += [self.latest] * (self.latest != self.versions[-1])
        self.states[str(len(self.versions))] = Transition("lambda version", "Pending", "Pending", "Active")
        return self.GetFunctionConfiguration(FunctionName, str(len(self.versions)))


@case((["good", "bad", "bad"], "1", False), (["old", "new right", "new wrong"], "2", True), (["bad", "bad"], "1", True))
def a_rollback_skips_copies_but_not_configuration_changes(t, releases, version, is_same_code):
    Lambda(t, *releases)
    assert ("same code" in t.service("rollback", "api", says=f"version={version}")) == is_same_code


@case(({"SnapStart": {"ApplyOn": "PublishedVersions"}},), ({"MemorySize": 128},), ({"TracingConfig": {"Mode": "Active"}},))
def a_changed_setting_is_a_release(t, setting):
    Lambda(t, "old", "new", "new").versions[-1].update(setting)
    t.service("rollback", "api", says="version=2")


@case()
def a_rollback_skips_copies_of_a_release_that_was_rolled_back(t):
    function = Lambda(t, "good", "bad", "bad", "worse")
    function.alias["Description"] = "rolled back by Holdfast (shop-1/back) from version 3"
    t.service("rollback", "api", says="version=1")


@case(("rollback",), ("restart",))
def a_step_ends_only_when_the_former_version_gets_no_calls(t, verb):
    function = Lambda(t, "good", "bad")
    t.service(verb, "api")
    assert not function.former.future


@case()
def the_same_execution_id_from_another_journal_is_another_step(t):
    Lambda(t, "good", "bad", "worse")
    for day, version in (1, 2), (1, 2), (2, 1):
        t.service("rollback", "api", execution="shop-1", step="back", started_at=f"2026-01-0{day}T00:00:00.000Z",
                  says=f"version={version}")


@case()
def a_rollback_during_a_canary_ends_only_the_canary(t):
    function = Lambda(t, "old", "good", "bad")
    function.alias = {"FunctionVersion": "2", "RoutingConfig": {"AdditionalVersionWeights": {"3": 0.1}}}
    assert "left=2" in t.service("rollback", "api", says="version=2")
    assert function.alias["Description"].endswith("from canary version 3")


@case()
def unreadable_variables_are_not_taken_to_be_the_same(t):
    for version in Lambda(t, "old", "new right", "new wrong").versions:
        version["Environment"] = {"Error": {"ErrorCode": "AccessDeniedException"}}
    t.service("rollback", "api", says="version=2")


@case()
def a_restart_never_brings_a_bad_release_back(t):
    function = Lambda(t, "good", "bad")
    t.write(("service.restart", {"service": "api"}), ("service.rollback", {"service": "api"}))
    t.restrict()
    t.aws.faults = ["lost PublishVersion", "lost UpdateAlias"]
    for _ in range(2):
        t.service("restart", "api", execution="shop-1", step="restart")
        assert function.alias["FunctionVersion"] == "3"
    t.service("rollback", "api", says="version=1")
    t.service("restart", "api", status=1, says="differs from the live version 1")
    t.expect_defect("service.restart", {"service": "api"}, "differs from the live version 1")
    assert function.alias["FunctionVersion"] == "1"


@case()
def a_restart_waits_for_a_deployment_in_progress(t):
    Lambda(t, "good").update = Transition("deployment", "InProgress", "InProgress", "Successful")
    t.services = {"api": {"lambda": {"function": "api"}}}
    t.service("restart", "api", says="an update is in progress")


@case()
def a_rollback_to_an_idle_version_is_noted_beforehand(t):
    Lambda(t, "good", "bad").states["1"] = Transition("idle", "Inactive")
    t.expect_warning("service.rollback", {"service": "api"}, "version 1 is Inactive")


class CDN:
    """CloudFront, and the zone of its name."""

    def __init__(self, t, alias="www.example.com"):
        self.aliases, self.invalidated = {"FIRST": [alias], "OTHER": ["blog.example.com"], "SPARE": []}, []
        self.origins = {"FIRST": "assets", "OTHER": "blog", "SPARE": "assets"}
        self.records, self.has_default_certificate = [], False
        t.aws.services |= {"cloudfront": self, "route53": self}
        t.services = {name.lower(): {"cloudfront": {"distribution": name}} for name in self.aliases}

    def needs(self, operation, given):
        if "Zone" in operation or "Record" in operation:
            context = {"route53:ChangeResourceRecordSetsNormalizedRecordNames": self.records[0]["Name"].rstrip(".")}
            return [(f"route53:{operation}", "arn:aws:route53:::hostedzone/Z1", context)]
        name = given.get("DistributionId") or given.get("TargetDistributionId") or given["Id"]
        return [(f"cloudfront:{operation}", f"arn:aws:cloudfront::{ACCOUNT}:distribution/{name}", {})]

    def GetDistribution(self, Id):
        settings = {"Enabled": True, "Aliases": {"Items": self.aliases[Id]}, "Origins": {"Items": [{"DomainName": self.origins[Id]}]}}
        settings["ViewerCertificate"] = {"CloudFrontDefaultCertificate": self.has_default_certificate}
        return {"Distribution": {"Status": "Deployed", "DomainName": f"{Id.lower()}.cloudfront.net", "DistributionConfig": settings}}

    def AssociateAlias(self, TargetDistributionId, Alias):
        self.aliases = {name: [each for each in own if each != Alias] for name, own in self.aliases.items()}
        self.aliases[TargetDistributionId].append(Alias)

    def CreateInvalidation(self, DistributionId, InvalidationBatch):
        self.invalidated.append(DistributionId)
        return {"Invalidation": {"Id": "I1", "Status": "Completed"}}

    def ListResourceRecordSets(self, **_):
        return {"ResourceRecordSets": self.records}

    def ChangeResourceRecordSets(self, HostedZoneId, ChangeBatch):
        old, new = ([each["ResourceRecordSet"] for each in ChangeBatch["Changes"] if each["Action"] == verb] for verb in ("DELETE", "CREATE"))
        require(all(each in self.records for each in old), "InvalidChangeBatch", "not found")
        self.records = [each for each in self.records if each not in old] + new


@case()
def an_invalidation_follows_the_alias(t):
    cdn = CDN(t)
    t.write(("cloudfront.move_alias", {"service": "spare", "alias": "www.example.com"}), ("cloudfront.invalidate", {"service": "first"}))
    t.restrict()
    t.service("invalidate", "first")
    t.service("move_alias", "spare", "--alias", "WWW.example.com", says="now point its DNS record at spare.cloudfront.net")
    t.service("invalidate", "first")
    cdn.origins["SPARE"] = "copy"
    t.service("invalidate", "first", status=1, says="set alias")
    t.service("invalidate", "first", "--alias", "www.example.com")
    t.service("invalidate", "first", "--alias", "ww.example.com", status=1, says="no distribution")
    assert cdn.invalidated == ["FIRST", "SPARE", "SPARE"]


@case()
def a_spare_without_a_certificate_is_noted_beforehand(t):
    CDN(t).has_default_certificate = True
    t.expect_warning("cloudfront.move_alias", {"service": "spare", "alias": "www.example.com"}, "default certificate")


@case()
def the_cache_is_kept_while_the_origin_fails(t):
    cdn = CDN(t)
    t.service("invalidate", "first", "--origin-url", f"{t.aws.endpoint}/status/503", status=1, says="copies were kept")
    t.service("invalidate", "first", origin_url=f"{t.aws.endpoint}/status/200")
    assert cdn.invalidated == ["FIRST"]


ALIAS = {"AliasTarget": {"HostedZoneId": "Z2FDTNDATAQYW2", "DNSName": "first.cloudfront.net.", "EvaluateTargetHealth": "false"}}


@case(("example.com", [{"Type": "A"} | ALIAS, {"Type": "AAAA"} | ALIAS], False),
      ("*.example.com", [{"Type": "CNAME", "TTL": "60", "ResourceRecords": [{"Value": "first.cloudfront.net"}]}], False),
      ("example.com", [{"Type": "A", "SetIdentifier": "a", "Weight": "1"} | ALIAS], True))
def simple_records_follow_the_alias(t, name, records, is_manual):
    cdn, neighbor = CDN(t, name), {"Name": "next.example.com.", "Type": "A"} | ALIAS
    cdn.records = [{"Name": name.replace("*", "\\052") + "."} | each for each in records] + [neighbor]
    t.services["spare"]["cloudfront"]["zone_id"] = "Z1"
    t.write(("cloudfront.move_alias", {"service": "spare", "alias": name}))
    t.restrict()
    t.aws.faults = ["lost ChangeResourceRecordSets"]
    t.service("move_alias", "spare", "--alias", name, says="now point" if is_manual else "points at spare.cloudfront.net")
    assert str(cdn.records).count("spare.") == (0 if is_manual else len(records)) and neighbor in cdn.records


if __name__ == "__main__":
    main()
