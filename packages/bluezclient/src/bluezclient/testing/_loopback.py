"""An in-process message bus, so that tests can use a fake clock.

With a real dbus-daemon, a fake clock would run ahead of the sockets. This bus supports unique
names, well-known names with NameOwnerChanged, and ordered delivery in the next event loop
iteration. A call fails with NoReply when the service disconnects, and with EOFError when the
caller's connection ends. `messages` contains all messages.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field

from dbus_fast import Message, MessageType

from bluezclient._connection.bus import DAEMON, DAEMON_PATH, Handler


@dataclass(eq=False)
class LoopbackBus:
    """One connection, with the methods of `bluezclient._connection.bus.Bus`."""

    broker: LoopbackBroker
    unique_name: str | None
    handlers: list[Handler] = field(default_factory=list)
    pending: dict[int, asyncio.Future[Message | None]] = field(default_factory=dict)
    serial: int = 0

    def __post_init__(self) -> None:
        """Create the future that completes when the connection has ended."""
        self.closed: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def add_message_handler(self, handler: Handler) -> None:
        """Call `handler` with every message that arrives."""
        self.handlers.append(handler)

    def next_serial(self) -> int:
        """Return a new serial."""
        self.serial += 1
        return self.serial

    async def call(self, msg: Message) -> Message | None:
        """Send a method call and wait for its reply."""
        future: asyncio.Future[Message | None] = asyncio.get_running_loop().create_future()
        msg.serial = msg.serial or self.next_serial()
        self.pending[msg.serial] = future
        try:
            self.send(msg)
            return await future
        finally:
            self.pending.pop(msg.serial, None)

    def send(self, msg: Message) -> None:
        """Send a message without waiting for a reply."""
        if self.closed.done():
            raise OSError(9, "the bus is closed")
        msg.serial = msg.serial or self.next_serial()
        msg.sender = self.unique_name or ""
        self.broker.route(self, msg)

    def disconnect(self) -> None:
        """Close the connection."""
        self.broker.drop(self, None)

    async def wait_for_disconnect(self) -> None:
        """Return after `disconnect`; raise EOFError when the bus has stopped."""
        await asyncio.shield(self.closed)

    def deliver(self, message: Message) -> None:
        """Pass a message to the handlers in order, then to the call that waits for it."""
        if self.closed.done():
            return
        for handler in list(self.handlers):
            answer = handler(message)
            if isinstance(answer, Message):
                self.send(answer)
            if answer:
                return
        if message.message_type in (MessageType.METHOD_RETURN, MessageType.ERROR):
            future = self.pending.get(message.reply_serial or 0)
            if future is not None and not future.done():
                future.set_result(message)
        elif message.message_type is MessageType.METHOD_CALL:
            self.send(_error(message, "UnknownMethod", f"there is no method {message.member}"))


class LoopbackBroker:
    """The message bus itself, which tests can stop (`stop`) and restart (`start`)."""

    def __init__(self) -> None:
        self.messages: list[Message] = []
        self.running = True
        self._buses: dict[str, LoopbackBus] = {}
        self._names: dict[str, str] = {}
        self._awaited: dict[tuple[str, int], Message] = {}
        self._count = 0

    async def connect(self) -> LoopbackBus:
        """Open a connection; raises ConnectionRefusedError while the bus is stopped."""
        if not self.running:
            raise ConnectionRefusedError(111, "the bus is stopped")
        self._count += 1
        bus = LoopbackBus(self, f":1.{self._count}")
        self._buses[f":1.{self._count}"] = bus
        return bus

    def stop(self) -> None:
        """Stop the bus; every connection ends with EOFError."""
        self.running = False
        for bus in list(self._buses.values()):
            self.drop(bus, EOFError())
        self._names.clear()

    def start(self) -> None:
        """Restart the bus, with no connections and no names."""
        self.running = True

    def own(self, bus: LoopbackBus, name: str) -> None:
        """Make a connection the owner of a well-known name."""
        self._change_owner(name, bus.unique_name or "")

    def release(self, name: str) -> None:
        """Remove the owner of a well-known name; pending calls to it fail with NoReply."""
        owner = self._names.get(name, "")
        self._change_owner(name, "")
        self._fail_unanswered(owner)

    def drop(self, bus: LoopbackBus, error: Exception | None) -> None:
        """End a connection; `error` is None if its client has closed it."""
        if bus.closed.done():
            return
        if error is None:
            bus.closed.set_result(None)
        else:
            bus.closed.set_exception(error)
            bus.closed.exception()
        for future in list(bus.pending.values()):
            if not future.done():
                future.set_exception(EOFError())
        name = bus.unique_name or ""
        self._buses.pop(name, None)
        for owned in [known for known, owner in self._names.items() if owner == name]:
            self._change_owner(owned, "")
        self._fail_unanswered(name)
        self._announce(name, name, "")

    def route(self, sender: LoopbackBus, message: Message) -> None:
        """Deliver a message in the next event loop iteration."""
        self.messages.append(message)
        if message.message_type is MessageType.SIGNAL:
            for bus in list(self._buses.values()):
                self._later(bus, message)
        elif message.message_type is MessageType.METHOD_CALL:
            self._route_call(sender, message)
        else:
            destination = message.destination or ""
            self._awaited.pop((destination, message.reply_serial or 0), None)
            self._later(self._buses.get(destination), message)

    def _route_call(self, sender: LoopbackBus, message: Message) -> None:
        if message.destination == DAEMON:
            self._later(sender, self._answer(message))
            return
        owner = self._names.get(message.destination or "", message.destination or "")
        target = self._buses.get(owner)
        if target is None:
            self._later(sender, _error(message, "ServiceUnknown", "the name has no owner"))
            return
        self._awaited[(sender.unique_name or "", message.serial)] = message
        message.destination = owner
        self._later(target, message)

    def _answer(self, message: Message) -> Message:
        if message.member == "GetNameOwner":
            owner = self._names.get(message.body[0])
            if owner is None:
                return _error(message, "NameHasNoOwner", "the name has no owner")
            return Message.new_method_return(message, "s", [owner])
        return Message.new_method_return(message)

    def _change_owner(self, name: str, owner: str) -> None:
        old = self._names.pop(name, "")
        if owner:
            self._names[name] = owner
        self._announce(name, old, owner)

    def _announce(self, name: str, old: str, new: str) -> None:
        signal = Message.new_signal(
            DAEMON_PATH, DAEMON, "NameOwnerChanged", "sss", [name, old, new]
        )
        signal.sender = DAEMON
        self.messages.append(signal)
        for bus in list(self._buses.values()):
            self._later(bus, signal)

    def _fail_unanswered(self, owner: str) -> None:
        for key, message in list(self._awaited.items()):
            if message.destination == owner:
                del self._awaited[key]
                reply = _error(message, "NoReply", "the service disconnected without a reply")
                self._later(self._buses.get(key[0]), reply)

    @staticmethod
    def _later(bus: LoopbackBus | None, message: Message) -> None:
        if bus is not None:
            asyncio.get_running_loop().call_soon(bus.deliver, message)


def _error(message: Message, name: str, text: str) -> Message:
    error = Message.new_error(message, f"org.freedesktop.DBus.Error.{name}", text)
    error.sender = DAEMON
    return error
