"""The check of rule S1 that deploy/dev/suite applications makes on its clients' writes."""

import unittest
from types import SimpleNamespace

from testbed.suites.applications.load import Write, writers

EAST, WEST = SimpleNamespace(address="east"), SimpleNamespace(address="west")


def succession(*writes):
    return writers([Write("key", host, sent, answered, True) for host, sent, answered in writes])


class WritersTests(unittest.TestCase):
    def test_a_request_that_waits_through_a_move_is_one_change(self):
        self.assertEqual(succession((EAST, 1, 2), (WEST, 3, 9), (EAST, 4, 5), (WEST, 10, 11)), [EAST, WEST])

    def test_a_write_to_the_old_region_after_the_move_shows(self):
        self.assertEqual(succession((EAST, 1, 2), (WEST, 3, 4), (EAST, 5, 9), (WEST, 6, 7)), [EAST, WEST, EAST])
