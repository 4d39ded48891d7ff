"""Rewrites the kubectl commands in a message, so that the user can run them as they are printed."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence

_VERBS = (
    "annotate|apply|create|delete|describe|edit|exec|get|label|logs|patch|rollout|scale|uncordon"
    "|wait"
)
# Matches the start of a kubectl command. A verb has to follow, because sentences such as "kubectl
# was not found" also contain the name of the program.
_COMMAND = re.compile(rf'(?<![^\s"])(?<!sudo )kubectl( bluetooth(?= [a-z])|(?= (?:{_VERBS})\b))')
# Matches an argument that shlex.quote has quoted, such as the name 'My kubectl get pad'. An
# apostrophe in a sentence follows a letter, and so does not match.
_QUOTED = re.compile(r"""(?<=[ =])'[^'\n]*'(?:"'"'[^'\n]*')*(?!\w)""")
_QUOTED_OR_COMMAND = re.compile(f"{_QUOTED.pattern}|{_COMMAND.pattern}")


def typed_kubectl(sudo_command: str) -> str:
    """Return the words with which the user has started kubectl, such as "sudo kubectl".

    `sudo_command` is the value of the environment variable SUDO_COMMAND. On k3s only root can read
    the kubeconfig, so each kubectl in a pipeline needs sudo.
    """
    program = sudo_command.partition(" bluetooth")[0]
    if program.endswith("kubectl"):
        return f"sudo {program}"
    is_plugin = sudo_command.partition(" ")[0].endswith("kubectl-bluetooth")
    return "sudo kubectl" if is_plugin else "kubectl"


def runnable(text: str, place: Sequence[str] = (), program: str = "kubectl") -> str:
    """Rewrite each kubectl command in a text to start with `program` and to include options.

    `place` lists the options that select the cluster, such as `--context=home`. They are inserted
    after the word "bluetooth", because kubectl finds a plugin only if its name precedes the
    options.
    """
    options = "".join(f" {shlex.quote(option)}" for option in place)

    def rewritten(found: re.Match[str]) -> str:
        is_quoted = found[1] is None
        return found[0] if is_quoted else program + found[1] + options

    return _QUOTED_OR_COMMAND.sub(rewritten, text)
