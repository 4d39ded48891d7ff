"""Decides whether a radio has stopped answering.

The built-in radio of a Raspberry Pi can lose the framing of its serial line after some hours. It
then passes nothing in either direction, while bluetoothd still shows it as powered and its devices
as connected (raspberrypi/linux issue 5460). A radio whose devices are idle is just as silent, so
silence proves nothing. Received packets prove nothing either, because such a line can deliver
random ones. There are only two signs of life: the answer to a command, and data that a real
connection has carried. After some time without them, `RadioWatch` sends the radio a probe, which is
a harmless command. Only a radio that leaves several probes in a row unanswered, and carries no data
meanwhile, counts as unresponsive and needs a reset.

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
# The kernel takes the answer to any command as the end of the request that it is waiting for
# (net/bluetooth/hci_core.c, hci_req_cmd_complete). An attempt to connect an LE device would lose
# its timeout of 20 s, and block all other LE devices. So a probe waits for the end of an attempt,
# but at most this many seconds, because the attempts of a hung radio never end.
LONGEST_POSTPONEMENT = 25.0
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
    # When the radio last gave a sign of life, and its counters at that time.
    silent_since: float
    radio_then: CountedRadio
    # Since when the first probe has been waiting for the end of a connection attempt.
    postponed_since: float | None = None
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


@dataclass(frozen=True, slots=True, kw_only=True)
class Signs:
    """What is known about a radio at one check, besides the kernel's counters."""

    # The radio has answered a probe.
    is_answered: bool = False
    # A program has received input of one of the radio's devices since the previous check.
    has_delivered: bool = False
    # A device is connected to the radio.
    has_devices: bool = False
    # The kernel is trying to connect an LE device.
    is_connecting: bool = False


def next_liveness(before: Liveness, radio: CountedRadio, now: float, signs: Signs) -> Liveness:
    """Return the updated record of whether a radio answers, given its current packet counters.

    The caller has to send a probe, which is a harmless test command, if `probed_at` of the result
    has become `now`.
    """
    state = replace(before, radio=radio)
    if not radio.is_up:  # it is off, blocked by rfkill, or loading its firmware
        return _with_probes_cleared(state, now)
    has_carried_data = signs.has_delivered or radio.has_sent_data_since(before.radio_then)
    # To come up, a radio has to answer dozens of the kernel's commands.
    if signs.is_answered or has_carried_data or not before.radio.is_up:
        return replace(_with_probes_cleared(state, now), is_unresponsive=False)
    if state.probed_at is not None:
        return state if now < state.probed_at + ANSWER_WITHIN else _probe_again(state, now)
    silence = SILENCE_WITH_DEVICES if signs.has_devices else SILENCE_WHEN_IDLE
    is_command_waiting = (
        radio.commands != before.radio.commands and radio.events == before.radio.events
    )
    is_postponed = state.postponed_since is not None
    if not (is_command_waiting or is_postponed or now >= state.silent_since + silence):
        return state
    postponed_since = now if state.postponed_since is None else state.postponed_since
    if signs.is_connecting and now < postponed_since + LONGEST_POSTPONEMENT:
        return replace(state, postponed_since=postponed_since)
    return replace(state, probed_at=now)


def _with_probes_cleared(state: Liveness, now: float) -> Liveness:
    """Return a radio's record with no unanswered test commands, and its silence counted from now.

    If the radio was due for a reset, that reset is counted. Otherwise the count of resets is
    cleared once the last reset is `FORGET_RESETS_AFTER` seconds old.
    """
    if state.needs_reset:
        state = replace(state, recent_resets=state.recent_resets + 1, reset_at=now)
    elif now >= state.reset_at + FORGET_RESETS_AFTER:
        state = replace(state, recent_resets=0)
    return replace(
        state,
        silent_since=now,
        radio_then=state.radio,
        postponed_since=None,
        probed_at=None,
        unanswered=0,
    )


def _probe_again(state: Liveness, now: float) -> Liveness:
    unanswered = state.unanswered + 1
    is_unresponsive = state.is_unresponsive or unanswered >= UNANSWERED_PROBES
    return replace(state, probed_at=now, unanswered=unanswered, is_unresponsive=is_unresponsive)
