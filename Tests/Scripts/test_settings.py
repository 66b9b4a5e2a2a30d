"""Some code reads every parameter, key, option and variable that Holdfast accepts.

This searches the sources, so it does not show that a value has the right effect. Where several kinds read a parameter through
shared code, the standalone scenario `shared_parameters_take_effect_in_every_kind` runs each of them.
"""

import re
import tomllib
import unittest

from testbed.support.catalog import parameters

from deploy.dev.reference import source

AWS = ["CloudWatchCheck: func ask(", "CloudWatchCheck: func region("]
WEB = "WebProbe: init?(_ parameters"
COPY = "BackupCommand: struct CopyOptions"
EVERYWHERE = "AgentStep: func isForEachAgent"
#: A kind, and the files or declarations that implement it. A kind with several implementations has a row for each.
READERS = [
    ("check http", WEB),
    ("check tcp", "LocalCheckRunner: func connect("),
    ("check dns", "NameServerCheck"),
    ("check hook", "HookCheck"),
    ("check postgres", "LocalCheckRunner: func observeDatabase(", "PostgresChecks: func observeServer(for check: AssignedCheck) async",
     "PostgresChecks: extension ServerState", "ServerSupervisor"),
    ("check postgres.replication", "LocalCheckRunner: func observeDatabase(", "PostgresChecks: func judge(_ standby"),
    ("check files.replication", "LocalCheckRunner: func observeDirectory("),
    ("check backup", "RecoveryChecks: func checkBackups(", "BackupJudgement: struct BackupLimits"),
    ("check cloudwatch.alarm", "CloudWatchCheck: func checkAlarm(", *AWS),
    ("check cloudwatch.metric", "CloudWatchCheck: func checkMetric(", "CloudWatchCheck: func judge(", "CloudWatchCheck: init?(", *AWS),
    ("check cloudwatch.logs", "CloudWatchCheck: func searchLogs(", *AWS),
    ("check cloudfront", "CloudWatchCheck: func checkDistribution(", *AWS),
    ("check route53.steering", "CloudWatchCheck: func publishActivity(", *AWS),
    ("check s3.manifest", "RecoveryChecks: func compareWithManifest("),
    ("check s3.bucket", "RecoveryChecks: func checkBucket(", "RecoveryChecks: func service("),
    ("check parameter", "RecoveryChecks: func checkParameter("),
    ("check cloudformation", "RecoveryChecks: func service("),
    ("check kubernetes", "KubernetesCheck"),
    ("step hook", EVERYWHERE, "AgentStep: func hookParameters"),
    ("step postgres.promote", "DatabaseCommand: struct PromoteCommand"),
    ("step postgres.fence", "DatabaseCommand: struct FenceCommand"),
    ("step backup.test", "BackupCommand: struct BackupTestCommand", "BackupCommand: struct QueryOptions"),
    ("step backup.restore", "BackupCommand: struct BackupRestoreCommand", "BackupCommand: struct QueryOptions", COPY),
    ("step backup.switch", COPY),
    ("step backup.undo", COPY),
    ("step backup.discard", COPY),
    ("step parameter.set", "ParameterCommand"),
    ("step service.restart", EVERYWHERE),
    ("step service.rollback", "Functions"),
    ("step service.rollback", "DeploymentRollback"),
    ("step cloudfront.invalidate", "Distributions: struct Invalidation", "Distributions: extension StepContext"),
    ("step cloudfront.move_alias", "Distributions: extension StepContext"),
    ("step s3.restore", "ContentRestore"),
    ("step service.scale", "Scalable"),
    ("step cloudformation.deploy", "StackDeployment"),
    ("step files.promote", "FilesCommand: struct FilesPromoteCommand"),
    ("step dns.failover", "StepWork: func work(", "StepWork: struct NamedInPlan"),
    ("step http.verify", "StepWork: func verify(", "StepWork: func pinnedAddresses(", WEB),
    ("step notify", "StepWork: func notify(", "StepWork: struct NamedInPlan"),
    ("step approval", "ExecutionPass+Operators"),
    ("step manual", "StepKind: var manualTask"),
    ("step wait", "ExecutionPass+Waits"),
    ("dns-provider rfc2136", "RFC2136Provider"),
    ("dns-provider route53", "Route53Provider", "DNSGroup: var isSteered"),
    ("dns-provider cloudflare", "CloudflareSettings"),
    ("channel webhook", "WebhookNotifier"),
    ("channel pagerduty", "PagerDutyNotifier"),
    ("channel slack", "SlackNotifier", "SlackThreadNotifier"),
    ("channel email", "EmailNotifier"),
    ("channel discord", "ChatNotifier"),
    ("channel teams", "ChatNotifier"),
    ("channel ntfy", "ChatNotifier"),
    ("channel statuspage", "StatusPageNotifier"),
    ("channel mastodon", "MastodonNotifier"),
]
#: With these, the controller chooses the agent and its hook, in the same way for every step that has a region.
ROUTING = {"region", "hook", "database", "backup", "parameter", "service", "directory"}
#: What reads a parameter without its name.
ALIASES = {
    "supervise": "CheckKind.superviseParameter", "to": "BackupAction.target", "copy": "BackupAction.copy", "queries": "BackupName.query",
    "paths": "ServiceAction.path", "parameters": "ServiceAction.parameter", "timeout": "parameters.timeout(",
}
#: An agent that refused a key of an earlier release would not start, and its fence would stay closed.
OBSOLETE_KEYS = ["FenceDefinition.ignoredClients"]


def product():
    """The sources by their paths, without comments, generated code and the simulator."""
    return {path: re.sub(r"(?m)^ *//.*\n", "", text) for path, text in source.files().items()
            if path.parts[1] != "Testing" and "generated" not in str(path).lower()}


def declarations(text, start):
    """Those whose first line contains `start`, each up to the next line that is indented no further."""
    return re.findall(rf"(?m)^(( *)(?=\S).*{re.escape(start)}.*\n(?:\2[ )}}{{].*\n|\n)*)", text)


def code(place, files):
    name, _, start = place.partition(": ")
    text = "".join(text for path, text in files.items() if path.stem == name)
    found = "".join(whole for whole, _ in declarations(text, start)) if start else text
    assert found, f"Sources has no {place}: correct READERS"
    # An error message about a parameter does not read it.
    return re.sub(r'wrong\(\s*"\w+"', "", found)


def unread_parameters(catalog, files):
    for kind, accepted in catalog.items():
        names = set(accepted) - (ROUTING if kind.startswith("step") and "region" in accepted else set())
        for places in [row[1:] for row in READERS if row[0] == kind] or [()]:
            text = "".join(code(place, files) for place in places)
            for name in sorted(names):
                if not any(form in text for form in (f'"{name}"', f'"HOLDFAST_{name.upper()}"', ALIASES.get(name, "\0"))):
                    yield f"{kind}: {name}"


def is_used(name, text):
    """As a value: not in its declaration, as a label or in the words of a message."""
    words = r'"(?:[^"\\\n]|\\[^(])*(?:"|\\(?=\())'
    return any(re.search(rf"(?<![\w-])(?<!var )(?<!let )(?<!case ){name}\b(?!:)", re.sub(words, "", line))
               for line in text.splitlines() if name in line and not re.match(r" *case \w+(,| =|$)", line))


def unread_options(files):
    everything = "".join(files.values())
    extensions = re.findall(r"(?m)^extension (\w+).*\n((?: .*\n|\n)*)", everything)
    for path, text in files.items():
        for _, name, protocols, body in re.findall(r"(?m)^( *)(?:\w+ )*struct (\w+): (.*) \{\n((?:\1 .*\n|\n)*)", text):
            for wrapper, option, kind in re.findall(r"(?s)@(Option|Flag|Argument|OptionGroup)\b.*?\bvar (\w+)(?:: (\w+))?", body):
                if is_used(option, body + "".join(more for extended, more in extensions if extended == name)):
                    continue
                if wrapper == "OptionGroup" and f"var {option}: {kind} {{ get }}" in everything:
                    continue
                # A command may hand itself to a type beside it.
                if f"let command: {name}\n" in text and re.search(rf"\bcommand\.{option}\b", text):
                    continue
                # Commands read the members of a group.
                layer = "".join(text for other, text in files.items() if other.parts[1] == path.parts[1])
                if "ParsableArguments" not in protocols or not re.search(rf"\.{option}\b", layer):
                    yield f"{name}.{option}"


def unread_plan_keys(files):
    tables = "".join(text for path, text in files.items() if "Keys" in path.parts)
    # Reading a plan, and finding its mistakes, is no effect.
    rest = "".join(text for path, text in files.items() if not {"PlanFile", "Lint"} & set(path.parts))
    rest = re.sub(r"self\.(\w+) = \1\b", "", rest)
    members = set(re.findall(r"\.(\w+)", rest))
    # The keys of a section count by themselves.
    keys = re.findall(r'\(\s*"(\w+)",\s*\\\.(?:\w+\.)*(\w+),(?!\s*\.section)', tables)
    assert len(keys) > 60, "the tables of keys have another form now"
    return sorted({key for key, member in keys if member not in members})


def unread_configuration_keys(files):
    sections = tomllib.loads((source.ROOT / "deploy/dev/reference/keys.toml").read_text())
    everything = re.sub(r"self\.(\w+) = \1\b|forKey: \.\w+", "", "".join(files.values()))
    members = set(re.findall(r"\.(\w+)", everything))
    for name in sorted({name for section in sections.values() for name in section["types"]}):
        stored = re.findall(r"(?m)^(?:\w+(?:\(set\))? )*(?:var|let) (\w+): [^{\n]+$", source.body(name))
        yield from (f"{name}.{member}" for member in stored if member not in members and not is_used(member, everything))


def unread_variables(files):
    pages = "".join(page.read_text() for page in source.ROOT.glob("deploy/guide/**/*.md"))
    cells = "".join(re.findall(r"(?m)^\| `HOLDFAST_[^|]*", pages))
    everything = "".join(files.values())
    # The agent derives a hook's variables from lower-case names.
    return sorted({name for name in re.findall(r"`HOLDFAST_(\w+)`", cells)
                   if f"HOLDFAST_{name}" not in everything and f'"{name.lower()}"' not in everything})


class SettingsTests(unittest.TestCase):
    files = product()

    def without(self, stem, text):
        return {path: whole.replace(text, "") if path.stem == stem else whole for path, whole in self.files.items()}

    def test_each_kind_reads_all_its_parameters(self):
        self.assertEqual(list(unread_parameters(parameters(), self.files)), [])
        self.assertLessEqual({row[0] for row in READERS}, set(parameters()))

    def test_a_parameter_that_only_another_kind_reads_is_found(self):
        catalog = {"check cloudwatch.alarm": ["above"], "check cloudwatch.logs": ["above"], "step service.new": ["region", "size"]}
        self.assertEqual(list(unread_parameters(catalog, self.files)), ["check cloudwatch.alarm: above", "step service.new: size"])

    def test_every_option_of_every_command_is_read(self):
        self.assertEqual(list(unread_options(self.files)), [])
        self.assertIn("FenceCommand.stop", unread_options(self.without("DatabaseCommand", "stop || ")))

    def test_every_key_of_a_plan_is_read(self):
        self.assertEqual(unread_plan_keys(self.files), [])
        files = {path: text.replace(".maxDowntime", "") if "Keys" not in path.parts else text for path, text in self.files.items()}
        self.assertEqual(unread_plan_keys(files), ["max_downtime"])

    def test_every_key_of_a_configuration_file_is_read(self):
        self.assertEqual(list(unread_configuration_keys(self.files)), OBSOLETE_KEYS)

    def test_every_variable_in_a_table_of_the_guide_exists(self):
        self.assertEqual(unread_variables(self.files), [])
        self.assertEqual(unread_variables(self.without("CommandBackups", "HOLDFAST_BACKUP_SET")), ["BACKUP_SET"])
