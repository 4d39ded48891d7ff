"""Decides whether a radio has stopped answering.

The built-in radio of a Raspberry Pi can lose the framing of its serial line after some hours. It
then passes nothing in either direction, while bluetoothd still shows it as powered and its devices
as connected (raspberrypi/linux issue 5460). A radio whose devices are idle is just as silent, so
silence proves nothing. After some silence `RadioWatch` therefore sends the radio a probe, which is
a harmless command. Only a radio that leaves several probes in a row unanswered, and delivers no
data meanwhile, counts as unresponsive and needs a reset.

This module counts probes instead of seconds. If the node was suspended or too busy for an hour,
that hour counts as only one unanswered probe.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from bluezclient.kernel._radios import CountedRadio

# Seconds of silence before a probe. A probe keeps a USB radio awake for two seconds (the default of
# usbcore.autosuspend), so a radio without connections gets it less often.
SILENCE_WITH_DEVICES = 30.0
SILENCE_WHEN_IDLE = 120.0
ANSWER_WITHIN = 10.0  # seconds; the kernel itself waits only 2 s for an answer
UNANSWERED_PROBES = 3
# Each reset doubles the number of unanswered probes that the next reset needs. After this many
# doublings, the probes take about an hour.
MOST_DOUBLINGS = 7
FORGET_RESETS_AFTER = 3600.0  # seconds


@dataclass(frozen=True, slots=True, kw_only=True)
class Liveness:
    """The record of how long one radio has been silent, and of its unanswered test commands.

    Such a command is called a probe. Times are seconds of a monotonic clock.
    """

    # The radio and its counters at the last check.
    radio: CountedRadio
    # When the current period of silence began.
    silent_since: float
    # When the last probe was sent; None unless a probe is waiting for its answer.
    probed_at: float | None = None
    # How many probes in a row have stayed unanswered.
    unanswered: int = 0
    # This stays true during a reset, until the radio answers again.
    is_unresponsive: bool = False
    # How many resets the radio has needed recently, and when the last reset ended.
    recent_resets: int = 0
    reset_at: float = 0.0

    @property
    def needs_reset(self) -> bool:
        """Whether so many test commands have stayed unanswered that the radio has to be reset."""
        return self.unanswered >= UNANSWERED_PROBES << min(self.recent_resets, MOST_DOUBLINGS)


def next_liveness(
    before: Liveness, radio: CountedRadio, now: float, *, is_answered: bool, has_devices: bool
) -> Liveness:
    """Return the updated record of whether a radio answers, given its current packet counters.

    The caller has to send a probe, which is a harmless test command, if `probed_at` of the result
    has become `now`. `is_answered` says whether the radio has answered a probe, and `has_devices`
    whether a device is connected to it.
    """
    state = replace(before, radio=radio)
    if not radio.is_up:  # it is off, blocked by rfkill, or loading its firmware
        return _with_probes_cleared(state, now)
    # To come up, a radio has to answer dozens of the kernel's commands.
    if is_answered or not before.radio.is_up or radio.data != before.radio.data:
        return replace(_with_probes_cleared(state, now), is_unresponsive=False)
    if state.probed_at is not None:
        # Events do not count as answers, because a line without framing delivers random ones.
        return state if now < state.probed_at + ANSWER_WITHIN else _probe_again(state, now)
    if radio.events != before.radio.events:
        return replace(state, silent_since=now)
    silence = SILENCE_WITH_DEVICES if has_devices else SILENCE_WHEN_IDLE
    is_command_waiting = radio.commands != before.radio.commands
    if is_command_waiting or now >= state.silent_since + silence:
        return replace(state, probed_at=now)
    return state


def _with_probes_cleared(state: Liveness, now: float) -> Liveness:
    """Return a radio's record with no unanswered test commands, and its silence counted from now.

    If the radio was due for a reset, that reset is counted. Otherwise the count of resets is
    cleared once the last reset is `FORGET_RESETS_AFTER` seconds old.
    """
    if state.needs_reset:
        state = replace(state, recent_resets=state.recent_resets + 1, reset_at=now)
    elif now >= state.reset_at + FORGET_RESETS_AFTER:
        state = replace(state, recent_resets=0)
    return replace(state, silent_since=now, probed_at=None, unanswered=0)


def _probe_again(state: Liveness, now: float) -> Liveness:
    unanswered = state.unanswered + 1
    is_unresponsive = state.is_unresponsive or unanswered >= UNANSWERED_PROBES
    return replace(state, probed_at=now, unanswered=unanswered, is_unresponsive=is_unresponsive)
