"""The installed guide, the link check and the generator of the reference."""

import re
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from deploy.dev.reference import configuration, metrics, source

ROOT = source.ROOT
LINKS = runpy.run_path(str(ROOT / "deploy/dev/lint.d/links.py"))


class LinkTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_installed_guide_has_no_broken_link(self):
        subprocess.run([sys.executable, "-B", ROOT / "deploy/package.d/documents.py", self.directory], check=True)
        guide = self.directory / "guide"
        self.assertEqual([fault for page in guide.rglob("*.md") for fault in LINKS["broken_links"](page)], [])

    def test_missing_files_and_headings_are_found_outside_code(self):
        page = self.directory / "page.md"
        page.write_text('# A `b`\n# A b\n[x](#a-b-1) [x](page.md#a-b) `[x](no.md)` [x](https://example.com)\n'
                        '```\n# C\n[x](no.md)\n```\n[x](#c) [x](gone.md) <img src="gone.png">\n')
        self.assertEqual([fault.split(": ")[1] for fault in LINKS["broken_links"](page)], ["#c", "gone.md", "gone.png"])

    def test_a_message_cannot_name_a_missing_page(self):
        file = self.directory / "Message.swift"
        file.write_text('"see gone.md"\n"see reference/cli.md"\n"follow \\"Gone\\" in reference/cli.md"\n"report.md"\n')
        self.assertEqual([fault.split(":")[1] for fault in LINKS["broken_mentions"](file)], ["1", "3"])


class ReferenceTests(unittest.TestCase):
    def test_an_undescribed_key_or_lost_default_is_an_error(self):
        for keys, error in ({}, "differ in these keys: name"), ({"name": "<<ParameterDefinition: gone ??>>"}, "0 values"):
            with self.assertRaisesRegex(SystemExit, error):
                list(configuration.rows("x", {"x": {"types": ["StoredParameterDefinition"], "keys": keys}}))

    def test_extracted_metrics_match_what_a_controller_exports(self):
        labels = {row[0].strip("`"): re.findall(r"\w+", row[2]) for _, row in metrics.exported()}
        for name, pairs in re.findall(r"(?m)^(\w+)(\S*)", (ROOT / "Tests/Core/DecisionTests/AdminRequests/metrics.txt").read_text()):
            self.assertEqual(labels[name], re.findall(r"(\w+)=", pairs), name)
        self.assertLessEqual(set(re.findall(r"holdfast_\w+", (ROOT / "deploy/monitoring/alerts.yaml").read_text())), set(labels))
