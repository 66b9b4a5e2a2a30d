"""What `holdfast status` shows, as the demo draws it."""

import threading
import time

from testbed.hosts.regions import APPLICATION

PAUSE = 0.2


class StatusWatch(threading.Thread):
    """Polls `holdfast status`."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.application = None
        self.suspicions = []

    def run(self):
        while True:
            _, answer = next(self.cluster.answers("status"), (None, {"applications": []}))
            for one in answer["applications"]:
                if one["application"] == APPLICATION:
                    self.take(one)
            time.sleep(PAUSE)

    def take(self, application):
        self.application = application
        for region in application["regions"]:
            if region.get("suspected") not in (None, "healthy"):
                self.suspicions.append((time.time(), region["region"], region["suspected"]))

    def region(self, name):
        regions = self.application["regions"] if self.application else []
        return next((one for one in regions if one["region"] == name), {})
