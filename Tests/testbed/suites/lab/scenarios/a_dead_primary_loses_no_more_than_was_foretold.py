"""A region dies with its PostgreSQL primary while the standby is behind: what is lost is what Holdfast had said would be."""

from testbed.suites.lab.disaster import lose_primary
from testbed.support.answer import expect

SECONDS = 60


def run(lab):
    loss = lose_primary(lab)
    expect(loss.lost, "a standby that is behind does not have all")
    oldest = loss.asked - min(one.taken for one in loss.lost)
    expect(oldest < loss.foretold, f"nothing older than {loss.foretold:.2f} s is lost, but something {oldest:.2f} s old is")
    print(f"{loss}; the oldest was {oldest:.2f} s old when {loss.foretold:.2f} s were foretold")
