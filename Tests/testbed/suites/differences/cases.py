"""All cases of the suite."""

from typing import Any

from testbed.suites.differences import files, settings
from testbed.suites.differences.configuration import Difference

#: It must move.
CONTROL = Difference("control-no-difference", "nothing differs", "", lambda _: None)
#: Its finding is overridden, so it must move, and the workload must notice.
OVERRIDDEN = Difference("control-overridden", "DateStyle = 'German', with --override", "",
                        lambda configuration: configuration.settings.update(DateStyle="German"), setting="DateStyle")
CONTROLS: list[Difference] = [CONTROL, OVERRIDDEN]


def cases(catalog: list[dict[str, Any]]) -> dict[str, Difference]:
    return {one.name: one for one in [*CONTROLS, *settings.differences(catalog), *files.differences()]}
