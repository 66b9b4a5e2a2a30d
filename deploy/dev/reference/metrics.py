"""The metrics, from the calls that export them, and the alert rules."""

import re
import sys
from collections.abc import Iterator

from . import source
from .markdown import table

CALL: re.Pattern[str] = re.compile(r'\b(gauge|counter|histogram)\(\s*"(\w+)",\s*(?:"([^"\\]+)",\s*(\[[^\]]*\]|labels\b)?)?')


def exported() -> Iterator[tuple[str, list[str]]]:
    """The heading and the row of each metric."""
    for file, text in source.files().items():
        if "Metrics" not in text:
            continue
        program: str = "Agent" if file.parts[1] == "Node" else "Shared" if file.parts[2] == "Domain" else "Controller"
        for call in CALL.finditer(text):
            kind, name, meaning, labels = call.groups("")
            if not meaning:
                sys.exit(f"{file}: write the help of {name} as one plain string, for the reference")
            if labels == "labels":
                labels = re.findall(r"let labels\b.*? = (\[[^\]]*\])", text[:call.start()])[-1]
            names: str = ", ".join(f"`{label}`" for label in re.findall(r'"(\w+)":', labels))
            yield program, [f"`holdfast_{name}`", kind, names, meaning]


def alerts() -> Iterator[list[str]]:
    for rule in (source.ROOT / "deploy/monitoring/alerts.yaml").read_text().split("- alert: ")[1:]:
        fields: dict[str, str] = dict(re.findall(r"(?m)^ {8}(\w+): >?(.*(?:\n {9}.*)*)", rule))
        summary: str = re.sub(r"\{\{ \$labels\.(\w+) \}\}", lambda label: label[1].upper(), fields["annotations"].split('"')[1])
        severity: str = re.findall(r"severity: (\w+)", fields["labels"])[0]
        yield [f"`{rule.split()[0]}`", severity, fields.get("for", "0s"), summary, f"`{' '.join(fields['expr'].split())}`"]


def blocks() -> Iterator[str]:
    metrics: list[tuple[str, list[str]]] = sorted(exported())
    for program in "Controller", "Agent", "Shared":
        yield f"## {program} metrics"
        yield table(["metric", "type", "labels", "meaning"], [row for owner, row in metrics if owner == program])
    yield "## Alerts"
    yield table(["alert", "severity", "after", "summary, with the first command to run", "condition"], list(alerts()))
