"""Command prefixes that use setpriv(1) to change a child's user or parent-death signal.

subprocess could do the same with `user`, `group` or `preexec_fn`, but then it calls fork instead of
vfork, and only fork runs the handlers of pthread_atfork(3). Once a test has used gRPC, gRPC's
handler can start a thread in the child. That thread crashes the child when subprocess closes gRPC's
descriptors (grpc/grpc#43055).
"""

from __future__ import annotations

# The kernel kills the program when the thread that started it ends (prctl(2), PR_SET_PDEATHSIG).
END_WITH_PARENT = ("setpriv", "--pdeathsig=KILL", "--")


def as_user(uid: int, gid: int) -> tuple[str, ...]:
    """Return the prefix that runs a program as this user and group, without other groups.

    It has to precede `END_WITH_PARENT`, because a change of the user clears that signal.
    """
    return ("setpriv", f"--reuid={uid}", f"--regid={gid}", "--clear-groups", "--")
