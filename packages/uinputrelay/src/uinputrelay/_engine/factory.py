"""Create mirrors and placeholders with the minor numbers that ``_mirrors.numbers`` has planned.

A placeholder is an empty input device that occupies a reserved number while the mirror for that
number does not exist. If another program creates an input device at the same time, the kernel may
assign another number than planned. The factory then makes a new plan.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping, Sequence

from .._mirrors import numbers
from .._mirrors.joysticks import MINORS, JoystickPlaceholders
from .._mirrors.keyboard import create_mirror
from .._mirrors.spec import PLACEHOLDER, mirror_spec
from .._mirrors.uinput import Mirror
from .._model import INPUT_MAJOR, MirrorId, ReservedNumber
from .kept import KeptMirrors
from .node import MirroredNode

_log = logging.getLogger("uinputrelay")

MAX_PLANS = 8  # per call; more than one is needed if other programs create devices at the same time


class MirrorFactory:
    """Creates missing mirrors, and owns the placeholders.

    The phys of every device starts with ``prefix``. ``uinput`` is the path of /dev/uinput. ``kept``
    supplies the placeholders of an earlier relay, and stores each new device for a later relay.
    """

    def __init__(self, prefix: str, uinput: str, kept: KeptMirrors) -> None:
        self._prefix = prefix
        self._uinput = uinput
        self._kept = kept
        restored = list(kept.restore_placeholders())
        self._placeholders = {
            device.minor: device for device in restored if device.joystick is None
        }
        with_axis = (device for device in restored if device.joystick is not None)
        self._joysticks = JoystickPlaceholders(prefix, uinput, with_axis, kept.keep_placeholder)
        self._error = ""

    @property
    def placeholders(self) -> tuple[int, ...]:
        """The minors that placeholders occupy."""
        return tuple(sorted(self._placeholders))

    def create_missing(
        self,
        nodes: Mapping[MirrorId, MirroredNode],
        reserved: Sequence[ReservedNumber],
        joysticks: Sequence[ReservedNumber] = (),
    ) -> bool:
        """Create a mirror for each node without one, and placeholders for free reserved numbers.

        ``joysticks`` are the reserved numbers of joystick nodes (/dev/input/jsN). Return False if
        device numbers could not be allocated. If a single mirror cannot be created, the ``error``
        of its node says why.
        """
        # Joystick nodes with high minors share their numbers with event nodes. No mirror has an
        # empty fingerprint, so no mirror gets such a number for its event node.
        shared = (
            number._replace(fingerprint="") for number in joysticks if number.minor not in MINORS
        )
        reserved = (*reserved, *shared)
        try:
            done = self._create_joysticks(nodes, reserved, joysticks)
            done = done and self._execute_plans(nodes, reserved)
            error = "" if done else "other programs keep creating input devices"
        except OSError as failure:
            error = str(failure)
        if error and error != self._error:
            _log.warning("cannot allocate device numbers: %s; retrying", error)
        self._error = error
        return not error

    def _create_joysticks(
        self,
        nodes: Mapping[MirrorId, MirroredNode],
        reserved: Sequence[ReservedNumber],
        joysticks: Sequence[ReservedNumber],
    ) -> bool:
        """Occupy each reserved number of a joystick node (jsN) with its mirror or a placeholder.

        A missing mirror for which such a number is reserved is created here. Return False if the
        device numbers could not be allocated.
        """
        minors = {number.minor for number in joysticks if number.major == INPUT_MAJOR}
        missing = [mirror_id for mirror_id, node in nodes.items() if node.mirror is None]
        needs_devices = minors and (missing or minors - numbers.used_minors())
        if needs_devices and not self._execute_plans({}, reserved):
            return False
        self._joysticks.occupy(minors)
        for minor, mirror_id in numbers.assign(missing, joysticks, self._joysticks.minors).items():
            with self._joysticks.only_free(minor):
                done = self._execute_plans({mirror_id: nodes[mirror_id]}, reserved)
            if not done:
                return False
            # Put the placeholder back if the mirror could not be created.
            self._joysticks.occupy(minors)
        return True

    def _execute_plans(
        self, nodes: Mapping[MirrorId, MirroredNode], reserved: Sequence[ReservedNumber]
    ) -> bool:
        """Create the missing mirrors and placeholders, with a new plan after each failed attempt.

        Return False if MAX_PLANS plans were not enough. Raises OSError if a placeholder cannot be
        created.
        """
        failed: set[MirrorId] = set()
        for _ in range(MAX_PLANS):
            missing = [
                mirror_id
                for mirror_id, node in nodes.items()
                if node.mirror is None and mirror_id not in failed
            ]
            own = frozenset(self._placeholders)
            steps = numbers.plan(numbers.used_minors() - own, own, reserved, missing)
            if not steps or self._execute(steps, nodes, reserved, failed):
                return True
        return False

    def close(self) -> None:
        """Close the placeholders. A device continues to exist if another process has it open."""
        for placeholder in self._placeholders.values():
            placeholder.close()
        self._placeholders.clear()
        self._joysticks.close()

    def _execute(
        self,
        steps: Sequence[numbers.Step],
        nodes: Mapping[MirrorId, MirroredNode],
        reserved: Sequence[ReservedNumber],
        failed: set[MirrorId],
    ) -> bool:
        """Create and destroy devices as the steps of a plan say.

        Return False if a new plan is needed: the kernel assigned another number than planned, or a
        mirror could not be created. The id of such a mirror is added to ``failed``.
        """
        temporary: list[Mirror] = []
        try:
            for step in steps:
                if isinstance(step, numbers.DestroyPlaceholder):
                    self._placeholders.pop(step.minor).destroy()
                elif isinstance(step, numbers.CreateMirror):
                    if not self._create_mirror(step, nodes[step.mirror_id], reserved, failed):
                        return False
                elif not self._occupy(step, temporary):
                    return False
        finally:
            for device in temporary:
                device.close()
        return True

    def _occupy(
        self, step: numbers.CreatePlaceholder | numbers.CreateTemporary, temporary: list[Mirror]
    ) -> bool:
        device = Mirror(PLACEHOLDER, f"{self._prefix}/placeholder/{step.minor}", self._uinput)
        if isinstance(step, numbers.CreatePlaceholder) and device.minor == step.minor:
            self._placeholders[step.minor] = device
            self._kept.keep_placeholder(device)
        else:
            temporary.append(device)
        return device.minor == step.minor

    def _create_mirror(
        self,
        step: numbers.CreateMirror,
        node: MirroredNode,
        reserved: Sequence[ReservedNumber],
        failed: set[MirrorId],
    ) -> bool:
        phys = f"{self._prefix}/{step.mirror_id.address}/{node.index}"
        spec = mirror_spec(node.snapshot, rumble=node.target.rumble)
        try:
            mirror = create_mirror(spec, phys, self._uinput)
        except OSError as error:
            node.lack_mirror(error)
            failed.add(step.mirror_id)
            return False
        if mirror.minor != step.minor and _is_for_another(step.mirror_id, mirror.minor, reserved):
            mirror.close()
            return False
        facts = (step.mirror_id, node.index, node.snapshot)
        try:
            node.set_mirror(mirror, self._kept.keep(mirror, *facts, rumble=node.target.rumble))
        except OSError:
            mirror.destroy()
            raise
        _log.info("%s: %s mirrors %r", step.mirror_id.address, mirror.path, node.snapshot.name)
        return mirror.minor == step.minor


def _is_for_another(mirror_id: MirrorId, minor: int, reserved: Sequence[ReservedNumber]) -> bool:
    """Return whether a minor is reserved, but not for this mirror."""
    is_reserved = any(number.minor == minor for number in reserved)
    return is_reserved and minor not in numbers.reserved_minors(mirror_id, reserved)
