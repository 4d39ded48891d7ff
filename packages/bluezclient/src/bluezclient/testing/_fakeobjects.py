"""D-Bus objects with properties, for a fake service that can fail calls and delay signals."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, ClassVar

from dbus_fast import Message, Variant

from bluezclient._connection.bus import Bus
from bluezclient._properties import OBJECT_MANAGER, PROPERTIES, TABLES

TABLE = {(name, prop.name): prop for name, table in TABLES.items() for prop in table}


@dataclass(frozen=True, slots=True)
class Call:
    """A method call that the fake has received, including "Set" for properties.

    `at`: the time of arrival, in seconds of the event loop's clock.
    """

    path: str
    member: str
    arguments: tuple[Any, ...] = ()
    at: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        name = self.path.rpartition("/")[2]
        return f"{name}.{self.member}({', '.join(map(str, self.arguments))})"


class Failure(Exception):  # noqa: N818
    """A D-Bus error reply; a `name` without a dot gets the prefix `org.bluez.Error.`."""

    def __init__(self, name: str, text: str = "") -> None:
        super().__init__(text)
        self.name = name if "." in name else f"org.bluez.Error.{name}"
        self.text = text


class FakeObjects:
    """The objects of a service on one bus connection.

    `calls`: the received method calls, in order.
    `before_call(member)`: a function that runs before each call is answered.
    `METHODS`: the D-Bus methods by interface and name. Each returns the signature and the body of
    the reply, or None if it has sent the reply itself.
    """

    def __init__(self, bus: Bus) -> None:
        self.bus = bus
        self.calls: list[Call] = []
        self.objects: dict[str, dict[str, dict[str, Any]]] = {}
        self.before_call: Callable[[str], None] = lambda _: None
        self._tasks: set[asyncio.Task[None]] = set()
        self._failures: dict[str, list[Failure | None]] = {}
        self._delayed: list[Message] | None = None

    def announce(self, path: str, interfaces: dict[str, dict[str, Any]]) -> None:
        """Add interfaces to an object and send InterfacesAdded from `/`, as bluetoothd does."""
        known = self.objects.setdefault(path, {})
        for name, properties in interfaces.items():
            known[name] = dict(properties)
        body = [path, {name: _variants(name, known[name]) for name in interfaces}]
        self.signal("/", OBJECT_MANAGER, "InterfacesAdded", "oa{sa{sv}}", body)

    def remove(self, path: str, interfaces: list[str] | None = None) -> None:
        """Remove interfaces, by default all, and send InterfacesRemoved."""
        known = self.objects.get(path, {})
        names = [name for name in (interfaces or list(known)) if known.pop(name, None) is not None]
        if not known:
            self.objects.pop(path, None)
        if names:
            self.signal("/", OBJECT_MANAGER, "InterfacesRemoved", "oas", [path, names])

    def change(
        self, path: str, interface: str, invalidated: tuple[str, ...] = (), **changed: Any
    ) -> None:
        """Change properties and send PropertiesChanged, except when `Bonded` becomes false."""
        properties = self.objects.get(path, {}).get(interface)
        if properties is None:
            return
        properties.update(changed)
        for name in invalidated:
            properties.pop(name, None)
        announced = {
            name: value
            for name, value in changed.items()
            if not (name == "Bonded" and value is False)
        }
        if announced or invalidated:
            body = [interface, _variants(interface, announced), list(invalidated)]
            self.signal(path, PROPERTIES, "PropertiesChanged", "sa{sv}as", body)

    def fail_next(self, member: str, name: str, text: str = "") -> None:
        """Answer the next call of `member` (or "Set <Property>") with this error."""
        self._failures.setdefault(member, []).append(Failure(name, text))

    def hang_next(self, member: str) -> None:
        """Never answer the next call of `member` (or "Set <Property>")."""
        self._failures.setdefault(member, []).append(None)

    def delay_signals(self) -> None:
        """Delay all signals until `release_signals`; replies are still sent."""
        self._delayed = []

    def release_signals(self, merge: bool = False) -> None:
        """Send the delayed signals; `merge` combines the PropertiesChanged of each interface."""
        delayed = self._delayed or []
        self._delayed = None
        for message in _merged(delayed) if merge else delayed:
            self.bus.send(message)

    def handle(self, message: Message) -> None:
        """Record a method call and reply to it."""
        plain = tuple(
            value.value if isinstance(value, Variant) else value for value in message.body
        )
        member = message.member or ""
        now = asyncio.get_running_loop().time()
        self.calls.append(Call(message.path or "", member, plain, now))
        self.before_call(member)
        label = f"Set {plain[1]}" if member == "Set" and len(plain) == 3 else member
        try:
            if self._failures.get(label):
                failure = self._failures[label].pop(0)
                if failure is None:
                    return
                raise failure
            method = self.METHODS.get((message.interface or "", member))
            if method is None:
                raise Failure("org.freedesktop.DBus.Error.UnknownMethod", f"no {member}")
            answer = method(self, message)
        except Failure as failure:
            self.bus.send(Message.new_error(message, failure.name, failure.text))
            return
        if answer is not None:
            signature, body = answer
            self.bus.send(Message.new_method_return(message, signature, body))

    def signal(self, path: str, interface: str, member: str, signature: str, body: Any) -> None:
        """Send a signal, or keep it while signals are delayed."""
        message = Message.new_signal(path, interface, member, signature, body)
        if self._delayed is not None:
            self._delayed.append(message)
        else:
            self.bus.send(message)

    def spawn(self, coroutine: Any) -> asyncio.Task[None]:
        """Run a coroutine in a task that is cancelled when the service stops."""
        task: asyncio.Task[None] = asyncio.ensure_future(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def properties_of(self, path: str, interface: str) -> dict[str, Any]:
        """Return the properties of an interface; raises `Failure` if there is none."""
        properties = self.objects.get(path, {}).get(interface)
        if properties is None:
            raise Failure("org.freedesktop.DBus.Error.UnknownObject", f"no {interface} at {path}")
        return properties

    def _get_managed_objects(self, _: Message) -> Any:
        objects = {
            path: {name: _variants(name, properties) for name, properties in interfaces.items()}
            for path, interfaces in self.objects.items()
        }
        return "a{oa{sa{sv}}}", [objects]

    def _get(self, message: Message) -> Any:
        interface, name = message.body
        properties = self.properties_of(message.path or "", interface)
        if name not in properties:
            raise Failure("org.freedesktop.DBus.Error.InvalidArgs", f"no property {name}")
        return "v", [_variant(interface, name, properties[name])]

    METHODS: ClassVar[Mapping[tuple[str, str], Callable[[Any, Message], Any]]] = {
        (OBJECT_MANAGER, "GetManagedObjects"): _get_managed_objects,
        (PROPERTIES, "Get"): _get,
    }


def _variant(interface: str, name: str, value: Any) -> Variant:
    if isinstance(value, Variant):
        return value
    prop = TABLE.get((interface, name))
    if prop is None:
        raise KeyError(f"{interface}.{name} is not in the property table; pass a Variant")
    return Variant(prop.signature, value)


def _variants(interface: str, properties: dict[str, Any]) -> dict[str, Variant]:
    return {name: _variant(interface, name, value) for name, value in properties.items()}


def _merged(messages: list[Message]) -> list[Message]:
    """Combine the PropertiesChanged signals of each interface in the last of them."""
    merged: list[Message] = []
    for message in messages:
        earlier = next(
            (
                other
                for other in merged
                if message.member == other.member == "PropertiesChanged"
                and (other.path, other.body[0]) == (message.path, message.body[0])
            ),
            None,
        )
        if earlier is not None:
            merged.remove(earlier)
            invalidated = [*earlier.body[2], *message.body[2]]
            message.body = [message.body[0], {**earlier.body[1], **message.body[1]}, invalidated]
        merged.append(message)
    return merged
