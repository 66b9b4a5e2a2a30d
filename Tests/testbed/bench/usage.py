"""Resource usage of a running process so far."""

import os
from pathlib import Path

from testbed.support.programs import Program

TICKS = os.sysconf("SC_CLK_TCK")


class Usage:
    def __init__(self, program: Program | int) -> None:
        process = Path("/proc") / str(program if isinstance(program, int) else program.process.pid)
        fields = (process / "stat").read_text().rsplit(")", 1)[1].split()
        self.processor_seconds = (int(fields[11]) + int(fields[12])) / TICKS
        self.kernel_seconds = int(fields[12]) / TICKS
        rows = (line.split() for line in (process / "smaps_rollup").read_text().splitlines()[1:])
        sizes = {row[0].rstrip(":"): int(row[1]) for row in rows}
        # In MB.
        self.resident, self.anonymous = sizes["Rss"] / 1024, sizes["Anonymous"] / 1024

    def since(self, before: "Usage", seconds: float) -> dict[str, float]:
        return {"processor_percent": round(100 * (self.processor_seconds - before.processor_seconds) / seconds, 2),
                "resident_mb": round(self.resident, 1), "anonymous_mb": round(self.anonymous, 1)}
