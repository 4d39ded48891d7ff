"""The agent accepts a device only while it is approved, and only what the user has agreed to."""

import asyncio

import pytest
from bluezclient import Address, Device
from bluezclient._pairing.agent import AGENT_PATH, Agent, Approval, PromptKind
from dbus_fast import Message, MessageType

from .conftest import restart
from .shared.waiting import until

BLUETOOTHD = ":1.7"
PAD, STRANGER = Address("A0:AB:51:33:B7:12"), Address("A0:AB:51:33:B7:13")
REJECTED, CANCELED = "org.bluez.Error.Rejected", "org.bluez.Error.Canceled"
# Method -> its signature, and the arguments after the device (BlueZ, doc/org.bluez.Agent.rst).
METHODS = {
    "RequestAuthorization": ("o",),
    "AuthorizeService": ("os", "00001124-0000-1000-8000-00805f9b34fb"),
    "RequestConfirmation": ("ou", 4711),
    "DisplayPasskey": ("ouq", 4711, 2),
    "DisplayPinCode": ("os", "0000"),
    "RequestPasskey": ("o",),
    "RequestPinCode": ("o",),
}


def path(address):
    return f"/org/bluez/hci0/{address.path_segment}"


def device(address, **facts):
    radio = {"adapter": "/org/bluez/hci0", "adapter_address": None}
    return Device(path=path(address), address=address, **radio, **facts)


class Bench:
    """An agent, its connection and its user, who gives `answer` to each prompt."""

    def __init__(self):
        self.owner, self.answer, self.prompts = BLUETOOTHD, "1234", []
        self.devices = {path(it): device(it, bonded=True) for it in (PAD, STRANGER)}
        self.agent = Agent(lambda: self.owner, lambda path: self.devices.get(path))
        self.approval, self.asked = Approval(self._ask), asyncio.Event()
        self._replies = asyncio.Queue()
        self.send = self._replies.put_nowait
        self.agent.serve(self)

    def on_message(self, receive):
        self.receive = receive

    async def _ask(self, prompt):
        self.prompts.append(prompt)
        self.asked.set()
        return await self.answer() if callable(self.answer) else self.answer

    def approving(self, address=PAD):
        return self.agent.approving(path(address), self.approval)

    def start(self, member, address=PAD, **header):
        signature, *rest = METHODS.get(member, ("o",))
        call = {"path": AGENT_PATH, "interface": "org.bluez.Agent1", "sender": BLUETOOTHD} | header
        body = [path(address), *rest]
        return self.receive(
            Message(member=member, signature=signature, body=body, serial=1, **call)
        )

    async def reply(self):
        """Return the name of the error, or else the values."""
        reply = await asyncio.wait_for(self._replies.get(), 10)
        return reply.error_name or reply.body

    async def call(self, *arguments, **header):
        assert self.start(*arguments, **header)
        return await self.reply()


@pytest.fixture
def bench():
    return Bench()


@pytest.mark.parametrize("member", METHODS)
async def test_only_the_approved_device_is_accepted_and_only_meanwhile(bench, member):
    assert await bench.call(member) == REJECTED
    with bench.approving():
        assert await bench.call(member, STRANGER) == REJECTED
        assert bench.prompts == []
        assert await bench.call(member) != REJECTED
    assert await bench.call(member) == REJECTED
    assert bench.approval.prompt is None


@pytest.mark.parametrize("member", [*METHODS, "Cancel"])
@pytest.mark.parametrize(("owner", "sender"), [(BLUETOOTHD, ":1.8"), (None, BLUETOOTHD)])
async def test_nobody_but_bluetoothd_is_answered(bench, member, owner, sender):
    bench.owner = owner
    with bench.approving():
        assert (await bench.call(member, sender=sender), bench.prompts) == (REJECTED, [])


@pytest.mark.parametrize(
    "header", [{"path": "/other"}, {"interface": "a.Other"}, {"message_type": MessageType.SIGNAL}]
)
def test_other_messages_are_left_to_other_receivers(bench, header):
    assert not bench.start("RequestAuthorization", **header)


async def test_a_service_needs_a_bond_and_an_unknown_method_or_device_is_rejected(bench):
    bench.devices = {path(PAD): device(PAD)}
    with bench.approving(), bench.approving(STRANGER):
        assert await bench.call("AuthorizeService") == REJECTED
        assert await bench.call("OfALaterRelease") == REJECTED
        assert await bench.call("RequestAuthorization", STRANGER) == REJECTED


async def broken():
    raise RuntimeError("the terminal is gone")


@pytest.mark.parametrize(
    ("member", "answer", "reply"),
    [
        *((member, False, REJECTED) for member in list(METHODS)[2:]),
        ("RequestConfirmation", broken, REJECTED),
        ("RequestConfirmation", True, []),
        ("RequestPasskey", " 004711 ", [4711]),
        ("RequestPasskey", 999999, [999999]),
        *(("RequestPasskey", it, REJECTED) for it in (None, True, "", "1234567", "-1", "١٢٣", "1_0")),
        ("RequestPinCode", "0", ["0"]),
        ("RequestPinCode", "0" * 16, ["0" * 16]),
        *(("RequestPinCode", it, REJECTED) for it in (None, True, "", "é" * 9)),
    ],
)  # fmt: skip
async def test_what_bluetoothd_gets_for_each_answer_of_the_user(bench, member, answer, reply):
    bench.answer = answer
    with bench.approving():
        assert await bench.call(member) == reply


@pytest.mark.parametrize(
    ("member", "kind", "code"),
    [
        ("RequestConfirmation", PromptKind.CONFIRM, "004711"),
        ("DisplayPasskey", PromptKind.SHOW_PASSKEY, "004711"),
        ("DisplayPinCode", PromptKind.SHOW_PIN, "0000"),
        ("RequestPinCode", PromptKind.SHOW_PIN, "1234"),
    ],
)
async def test_the_user_sees_the_digits_that_the_device_has(bench, member, kind, code):
    with bench.approving():
        await bench.call(member)
    assert (bench.prompts[-1].kind, bench.prompts[-1].code) == (kind, code)


async def test_an_open_question_cannot_be_accepted_after_the_approval_has_ended(bench):
    bench.answer = asyncio.Event().wait
    with bench.approving():
        bench.start("RequestConfirmation")
        await bench.asked.wait()
    assert await bench.reply() == CANCELED


async def test_the_end_of_one_approval_leaves_the_question_of_another_open(bench):
    agreed = asyncio.Event()
    bench.answer = agreed.wait
    with bench.approving():
        with bench.agent.approving(path(STRANGER), Approval(None)):
            bench.start("RequestConfirmation")
            await bench.asked.wait()
        agreed.set()
        assert await bench.reply() == []


@pytest.mark.parametrize("member", ["Cancel", "Release"])
async def test_bluetoothd_can_withdraw_a_question(bench, member):
    bench.answer = asyncio.Event().wait
    with bench.approving():
        bench.start("RequestConfirmation")
        await bench.asked.wait()
        assert [await bench.call(member), await bench.reply()] == [[], CANCELED]
        assert bench.approval.prompt is None


async def test_a_call_without_a_device_is_rejected(bench):
    call = {"path": AGENT_PATH, "interface": "org.bluez.Agent1", "sender": BLUETOOTHD}
    with bench.approving():
        assert bench.receive(Message(member="RequestAuthorization", serial=1, **call))
        assert await bench.reply() == REJECTED


@pytest.mark.looptime
async def test_the_agent_is_registered_again_after_the_bus_has_restarted(
    client, fake_bluez, broker
):
    """Without an agent, the kernel accepts any device that pairs with Just Works."""

    def registrations():
        return sum(call.member == "RequestDefaultAgent" for call in fake_bluez.calls)

    async with client.pairing_agent() as registration:
        await registration.until_ready(1)
        broker.stop()
        broker.start()
        await restart(fake_bluez, broker)
        await until(registrations, "a second registration", accept=lambda count: count == 2)


def pairable(fake_bluez, path):
    return fake_bluez.objects[path]["org.bluez.Adapter1"]["Pairable"]


async def test_the_agent_leaves_each_adapter_as_pairable_as_it_was(client, fake_bluez, hci0):
    opened = fake_bluez.add_adapter(STRANGER, 1, Pairable=True)
    await client.until(lambda state: opened in state.adapters, 5)
    async with client.pairing_agent() as registration:
        await registration.until_ready(5)
        assert (pairable(fake_bluez, hci0), pairable(fake_bluez, opened)) == (False, True)
        assert not client.state.adapters[hci0].pairable


async def test_an_adapter_that_is_plugged_in_later_is_not_left_pairable(client, fake_bluez):
    async with client.pairing_agent() as registration:
        await registration.until_ready(5)
        path = fake_bluez.add_adapter(STRANGER, 1)
        assert pairable(fake_bluez, path)
        await until(lambda: not pairable(fake_bluez, path), "an adapter that is not pairable")


async def test_an_adapter_is_not_left_pairable_if_the_kernel_confirms_that_late(
    client, fake_bluez, hci0, monkeypatch
):
    """bluetoothd answers the agent's calls without waiting for the kernel."""
    monkeypatch.setattr(fake_bluez, "_set_pairable", lambda _: None)
    async with client.pairing_agent() as registration:
        await until(
            lambda: any(call.member == "RequestDefaultAgent" for call in fake_bluez.calls),
            "the registration",
        )
        # The answer to a later call shows that bluetoothd has answered the agent's calls.
        await registration.connection.set(hci0, "org.bluez.Adapter1", "Alias", "s", "den")
        fake_bluez.change(hci0, "org.bluez.Adapter1", Pairable=True)
        await registration.until_ready(5)
        assert not pairable(fake_bluez, hci0)
