"""Rewrites the kubectl commands in a message, so that the user can run them as they are printed."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence

_VERBS = "annotate|apply|create|delete|describe|edit|exec|get|label|logs|patch|rollout|scale|wait"
# A verb has to follow, because sentences such as "kubectl was not found" name the program too.
_COMMAND = re.compile(rf'(?<![^\s"])(?<!sudo )kubectl( bluetooth(?= [a-z])|(?= (?:{_VERBS})\b))')


def typed_kubectl(sudo_command: str) -> str:
    """Return how the user has called kubectl, given the variable SUDO_COMMAND.

    On k3s only root can read the kubeconfig, so each kubectl of a pipe needs sudo.
    """
    program = sudo_command.partition(" bluetooth")[0]
    if program.endswith("kubectl"):
        return f"sudo {program}"
    is_plugin = sudo_command.partition(" ")[0].endswith("kubectl-bluetooth")
    return "sudo kubectl" if is_plugin else "kubectl"


def runnable(text: str, place: Sequence[str] = (), program: str = "kubectl") -> str:
    """Return a text whose commands start with `program`, and have options such as --context.

    kubectl finds a plugin only if its name comes before the options.
    """
    options = "".join(f" {shlex.quote(option)}" for option in place)
    return _COMMAND.sub(lambda found: program + found[1] + options, text)
