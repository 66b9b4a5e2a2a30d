"""How the output in tutorials is compared and captured."""

import tempfile
import unittest
from pathlib import Path

from testbed.support.programs import Failure
from testbed.support.tutorial import Page, captured, missing


class OutputTests(unittest.TestCase):
    def test_volatile_values_do_not_count(self):
        for shown, printed in [
            ("RTO 581ms, objective 1h: met", "RTO 1m2s, objective 1h: met"),
            ("✓ verify succeeded: 0.1s", "✓ verify succeeded"),
            ("took main-20261231T230029.120Z in 2s", "took main-20270101T000000.007Z in 1.5s"),
            ("report: 2026-12-31-shop-1.html", "report: 2027-01-01-shop-1.html"),
            ("to 2026-12-31T23:00:29.000Z, 3094 bytes", "to 2027-01-01T00:00:00.000Z, 3101 bytes"),
            ("copy shop-2-myc63ira; kept: shop_before_55d72b160", "copy shop-2-n0000a1s; kept: shop_before_123456780"),
        ]:
            self.assertEqual(missing(f"…\n{shown}", f"retrying\n{printed}"), [])

    def test_words_and_results_count(self):
        for shown, printed in [("RTO 1s: met", "RTO 1s: missed"), ("verify │ 1000", "verify │ 10"), ("epoch 1", "epoch 2")]:
            self.assertEqual(missing(shown, printed), [shown])

    def test_rewrite_keeps_an_excerpt_short(self):
        output = "starting\nshop-1 has passed (2s)\n"
        self.assertEqual(captured("…\nshop-1 passed (1s)\n", output), "…\nshop-1 has passed (2s)\n")
        self.assertEqual(captured("", output), output)


class PageTests(unittest.TestCase):
    TEXT = "```\nprepare\n```\n\n```\ncheck printapp\n```\n\n```text\n…\nprintapp is guarded\n```\n"

    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "page.md")
        self.file.write_text(self.TEXT)
        self.page = Page(str(self.file), {"printapp": "shop"})
        self.page.rewrites = False

    def test_output_is_compared_with_the_names_of_the_page(self):
        self.page.expect_output("check shop", "done\nshop is guarded\n")
        self.assertRaisesRegex(Failure, "out of date", self.page.expect_output, "check", "shop is watched\n")
        self.assertEqual(self.file.read_text(), self.TEXT)

    def test_a_command_without_shown_output_fails(self):
        self.assertRaisesRegex(Failure, "shows the output", self.page.expect_output, "prepare", "")

    def test_rewrite_changes_only_the_output(self):
        self.page.rewrites = True
        self.page.expect_output("check", "done\nshop is watched\n")
        self.assertEqual(self.file.read_text(), self.TEXT.replace("guarded", "watched"))
