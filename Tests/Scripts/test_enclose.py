"""The mount namespace in which the server of a restored copy runs."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "Sources/Drivers/CDriverScripts/Files/enclose.sh"
HIDDEN_MOUNT = """
mkdir -p own outer/inner
mount -t tmpfs inner outer/inner
mount -t tmpfs outer outer
mkdir outer/inner
sh "$0" own sh -c 'for place in . .. ../outer ../outer/inner; do ! touch "$place/file" || echo "$place"; done'
"""


@unittest.skipUnless(os.geteuid() == 0, "mounts need root")
class EncloseTests(unittest.TestCase):
    def test_only_the_copy_is_writable_although_a_mount_is_hidden(self):
        with tempfile.TemporaryDirectory() as directory:
            done = subprocess.run(["unshare", "--mount", "sh", "-ec", HIDDEN_MOUNT, SCRIPT], cwd=directory, check=False,
                                  capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout), (0, ".\n"), done.stderr)
