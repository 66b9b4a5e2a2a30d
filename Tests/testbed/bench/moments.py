"""When Holdfast did what in a failover, as its journal tells."""

MOMENTS = {"leader": "controllers.leaderElected", "verdict": "failover.verdictTaken", "epoch": "failover.epochCommitted"}


def moments(lab, killed):
    """The instants of a new leader, the verdict and the new epoch."""
    instants = {name: lab.recorded(kind, killed)[0] for name, kind in MOMENTS.items()}
    # The journal may get the verdict a moment after the proposal that rests on it.
    instants["verdict"] = min(instants["verdict"], lab.recorded("failover.proposalOpened", killed)[0])
    return instants
