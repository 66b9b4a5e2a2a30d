"""The same disaster with synchronous replication: every order that was confirmed is there, and the new primary does not wait."""

from testbed.suites.lab.disaster import lose_primary
from testbed.support.answer import expect

SECONDS = 60


def run(lab):
    loss = lose_primary(lab, is_synchronous=True)
    expect(not loss.lost, f"nothing that was confirmed is lost: {loss.lost[:3]}")
    print(loss)
