"""What the loss of the active region would cost now, as `holdfast objectives` tells the operator."""


def foretold_loss(world):
    """In seconds of writes; None while it is not known."""
    told = world.ask("objectives")[0]["targets"][0].get("loss")
    return told["loss_seconds"] if told else None
