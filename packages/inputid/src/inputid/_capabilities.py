"""The capabilities of an input device, from which udev derives its classes.

Their JSON form is one object. ``ev``, ``key``, ``rel``, ``abs``, ``msc``, ``sw``, ``led``, ``snd``,
``ff`` and ``props`` are bitmaps, written as ``/sys/class/input/inputN/capabilities/*`` shows them
on a 64-bit kernel; empty bitmaps are omitted. ``id`` is ``[bustype, vendor, product, version]``.
``x`` and ``y`` are ``[minimum, maximum, resolution]`` of ABS_X and ABS_Y, omitted if unknown.
Readers ignore unknown members, so that later versions can add some.

``Capabilities`` is not a dataclass, because importing ``dataclasses`` takes longer than importing
this whole package.
"""

from __future__ import annotations

from . import _bitmap as bitmap
from . import _foreign
from . import _sources as sources

TYPE_CHECKING = False
if TYPE_CHECKING:
    import os
    from collections.abc import Iterable, Mapping
    from typing import Any, NoReturn

    Axis = tuple[int, int, int]
    Bits = int | str | Iterable[int]

_INT32 = range(-(1 << 31), 1 << 31)

# The format number in the JSON text. It is increased only if an earlier release would misread the
# text.
_FORMAT = 2


class Capabilities:
    """The capabilities that an evdev node reports. Immutable, comparable and hashable.

    The bitmaps are integers in which bit N stands for code N: ``ev`` for event types, ``props`` for
    INPUT_PROP_*, and ``key``, ``rel``, ``abs``, ``msc``, ``sw``, ``led``, ``snd`` and ``ff`` for
    the codes of each event type. ``bustype``, ``vendor``, ``product`` and ``version`` are 16-bit
    numbers. ``x`` and ``y`` are ``(minimum, maximum, resolution)`` of ABS_X and ABS_Y, or None if
    unknown; only the size in millimetres depends on them.
    """

    __slots__ = (
        "abs",
        "bustype",
        "ev",
        "ff",
        "key",
        "led",
        "msc",
        "product",
        "props",
        "rel",
        "snd",
        "sw",
        "vendor",
        "version",
        "x",
        "y",
    )

    ev: int
    key: int
    rel: int
    abs: int
    msc: int
    sw: int
    led: int
    snd: int
    ff: int
    props: int
    bustype: int
    vendor: int
    product: int
    version: int
    x: Axis | None
    y: Axis | None

    def __init__(
        self,
        *,
        ev: int = 0,
        key: int = 0,
        rel: int = 0,
        abs: int = 0,  # noqa: A002 - the kernel's own name of the bitmap
        msc: int = 0,
        sw: int = 0,
        led: int = 0,
        snd: int = 0,
        ff: int = 0,
        props: int = 0,
        bustype: int = 0,
        vendor: int = 0,
        product: int = 0,
        version: int = 0,
        x: Axis | None = None,
        y: Axis | None = None,
    ) -> None:
        """Store the capabilities, without the bits beyond udev's arrays (``_bitmap.WIDTHS``).

        udev ignores those bits too. Raises ValueError for an axis with a number that does not fit
        into 32 bits.
        """
        for name, axis in (("x", x), ("y", y)):
            if axis and not all(type(number) is int and number in _INT32 for number in axis):
                raise ValueError(f"{name}: a number outside 32 bits")

        bits = (ev, key, rel, abs, msc, sw, led, snd, ff, props)
        for name, value in zip(bitmap.NAMES, bits, strict=True):
            object.__setattr__(self, name, value & ((1 << bitmap.WIDTHS[name]) - 1))
        for name, value in zip(sources.IDS, (bustype, vendor, product, version), strict=True):
            object.__setattr__(self, name, value & 0xFFFF)
        object.__setattr__(self, "x", x)
        object.__setattr__(self, "y", y)

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise AttributeError(f"Capabilities is frozen: cannot set {name}")

    def __delattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"Capabilities is frozen: cannot delete {name}")

    def _values(self) -> tuple[object, ...]:
        return tuple(getattr(self, name) for name in self.__slots__)

    def __eq__(self, other: object) -> bool:
        return (
            self._values() == other._values() if isinstance(other, Capabilities) else NotImplemented
        )

    def __hash__(self) -> int:
        return hash(self._values())

    def __repr__(self) -> str:
        numbers = [(name, getattr(self, name)) for name in (*bitmap.NAMES, *sources.IDS)]
        fields = [f"{name}={number:#x}" for name, number in numbers if number]
        fields += [f"{name}={axis}" for name, axis in (("x", self.x), ("y", self.y)) if axis]
        return f"Capabilities({', '.join(fields)})"

    def __reduce__(self) -> tuple[object, ...]:
        # Without this, copy and pickle would restore the fields by assignment, which is refused.
        return (_from_plain, (self.to_mapping(),))

    def replace(self, **changes: int | Axis | None) -> Capabilities:
        """Return a copy in which these fields have other values."""
        fields = {name: getattr(self, name) for name in self.__slots__}
        unknown = changes.keys() - fields.keys()
        if unknown:
            raise TypeError(f"no such field: {', '.join(sorted(unknown))}")
        return Capabilities(**{**fields, **changes})

    @classmethod
    def from_device(cls, device: Any) -> Capabilities:
        """Read an ``evdev.InputDevice``, a ``pyudev.Device``, or what ``from_mapping`` reads.

        An instance of ``Capabilities`` is returned unchanged. Raises TypeError for anything else.
        """
        if hasattr(device, "props"):
            return device  # type: ignore[no-any-return]
        if hasattr(device, "fileno"):
            # The descriptor of an evdev.UInput is not an evdev node, but its ``device`` is.
            return cls.from_fd(getattr(device, "device", device).fileno())
        if hasattr(device, "get"):
            return cls.from_mapping(device)
        kind = type(device).__name__
        raise TypeError(f"{kind} is not an input device; for a path, use Capabilities.from_node")

    @classmethod
    def from_sysfs(
        cls,
        path: str | os.PathLike[str],
        *,
        word_bits: int | None = None,
        node: str | os.PathLike[str] | None = None,
    ) -> Capabilities:
        """Read an input directory of sysfs or of a copy of sysfs.

        ``path`` is an ``inputN`` or ``eventN`` directory, a link to one, or any path below it: like
        udev, this method uses the nearest parent with ``capabilities/ev``. Missing and invalid
        attributes count as empty. A device node, or a device of evdev or pyudev, stands for its
        directory.

        ``word_bits`` is the word size of the bitmaps, 32 or 64. The default is the word size of
        this process for paths below ``/sys``; for a copy it is derived from the bitmaps and the
        modalias.

        ``node`` is the device node from which the ranges of X and Y are read. The default is the
        device's own node if ``path`` is an ``eventN`` directory below ``/sys``, else none. If the
        node cannot be opened, ``x`` and ``y`` are None.

        Raises NotAnInputDeviceError if ``path`` belongs to no input device, and FileNotFoundError
        or another OSError if it cannot be read.
        """
        return cls(**sources.sysfs_fields(_foreign.sysfs_path(path), word_bits, node))

    @classmethod
    def from_attributes(cls, texts: Mapping[str, str], *, word_bits: int = 64) -> Capabilities:
        """Read the texts of sysfs attributes. Missing and invalid texts count as empty.

        The keys are the names of the bitmaps (``properties`` also stands for ``props``) and
        ``bustype``, ``vendor``, ``product`` and ``version``; or their paths, such as
        ``capabilities/key``; or udev's properties, such as ``KEY``. Raises ValueError if there are
        keys and none is known. If ``texts`` are the attributes or properties of a pyudev device,
        that device is read from sysfs.
        """
        if (device := _foreign.udev_device(texts)) is not None:
            return cls.from_sysfs(device)
        return cls(**sources.attribute_fields(_foreign.attribute_texts(texts), word_bits))

    @classmethod
    def from_fd(cls, fd: int) -> Capabilities:
        """Read an open evdev node by ioctl. This consumes no events.

        Raises NotAnInputDeviceError if ``fd`` is not an evdev node, and OSError (ENODEV) if the
        device was removed.
        """
        return cls(**sources.fd_fields(fd))

    @classmethod
    def from_node(cls, path: str | os.PathLike[str]) -> Capabilities:
        """Open ``/dev/input/eventN`` read-only, read its capabilities and close it.

        Raises NotAnInputDeviceError if ``path`` is not an evdev node, and FileNotFoundError,
        PermissionError or another OSError if it cannot be opened.
        """
        return cls(**sources.node_fields(_foreign.node_path(path)))

    @classmethod
    def from_mapping(cls, mapping: Mapping[Any, Any]) -> Capabilities:
        """Read a mapping in the JSON form, in which bitmaps may also be integers or lists of codes.

        This method also accepts the same mappings as ``from_attributes``, and the result of
        python-evdev's ``capabilities()``. That result lacks the input properties and the bus, on
        which some classes depend, so prefer ``from_device``.

        Raises ValueError, which names the member, for an invalid value. Invalid sysfs attributes
        count as empty because udev treats them so, but an invalid stored value is an error.
        """
        if _foreign.udev_device(mapping) is not None:
            return cls.from_attributes(mapping)
        if _foreign.is_evdev_form(mapping):
            mapping = _foreign.evdev_form(mapping)
        if not any(name in mapping for name in (*Capabilities.__slots__, "id", "format")):
            return cls.from_attributes(mapping)
        if mapping.get("format", _FORMAT) not in range(1, _FORMAT + 1):
            raise ValueError(f"format: this release of inputid reads only 1 to {_FORMAT}")
        fields = sources.attribute_fields(_foreign.texts_under_other_keys(mapping), 64)
        fields.update(
            {name: _bits(name, mapping[name]) for name in bitmap.NAMES if name in mapping}
        )
        if any(name in mapping for name in ("id", *sources.IDS)):
            fields.update(_identity(mapping))
        return cls(**fields, x=_axis("x", mapping.get("x")), y=_axis("y", mapping.get("y")))

    def to_mapping(self) -> dict[str, object]:
        """Return the JSON form, which the docstring of this module describes, as a mapping."""
        form: dict[str, object] = {
            name: bitmap.format_words(value)
            for name in bitmap.NAMES
            if (value := getattr(self, name))
        }
        form["id"] = [getattr(self, name) for name in sources.IDS]
        form.update((name, list(axis)) for name, axis in (("x", self.x), ("y", self.y)) if axis)
        return form

    def to_json(self) -> str:
        """Return the JSON form as text on one line."""
        import json

        return json.dumps({**self.to_mapping(), "format": _FORMAT}, separators=(",", ":"))

    @classmethod
    def from_json(cls, text: str | bytes) -> Capabilities:
        """Read the text that ``to_json`` returns. Raises ValueError for any other text."""
        import json

        form = json.loads(text)
        if not isinstance(form, dict):
            raise ValueError("capabilities must be a JSON object")
        return cls.from_mapping(form)


def _from_plain(form: dict[str, object]) -> Capabilities:
    return Capabilities.from_mapping(form)


def _bits(name: str, value: object) -> int:
    """Read a bitmap: hexadecimal words, an integer, or a collection of codes."""
    width = bitmap.WIDTHS[name]
    if isinstance(value, str):
        return _words(name, value)
    if type(value) is int:
        valid = 0 <= value < 1 << width
        bits = value
    elif isinstance(value, (list, tuple, set, frozenset, range)):
        valid = all(type(code) is int and 0 <= code < width for code in value)
        bits = bitmap.from_codes(value) if valid else 0
    else:
        raise ValueError(f"{name}: neither hexadecimal words, an integer nor codes: {value!r}")
    if not valid:
        raise ValueError(f"{name}: a code outside 0..{width - 1}")
    return bits


def _words(name: str, text: str) -> int:
    """Read hexadecimal words, each of which must be valid."""
    words = text.split(" ")
    limit = (1 << 64) - 1
    if len(words) * 64 > bitmap.WIDTHS[name] or None in [
        bitmap.parse_hex(word, limit) for word in words
    ]:
        raise ValueError(f"{name}: not hexadecimal words of a 64-bit kernel: {text[:80]!r}")
    return bitmap.parse_words(text, bitmap.WIDTHS[name])


def _identity(mapping: Mapping[str, object]) -> dict[str, int]:
    """Read ``id`` or, without it, the members ``bustype``, ``vendor``, ``product``, ``version``."""
    ids = mapping.get("id", [mapping.get(name, 0) for name in sources.IDS])
    if not isinstance(ids, (list, tuple)) or len(ids) != len(sources.IDS):
        raise ValueError("id: not [bustype, vendor, product, version]")
    if not all(type(number) is int and 0 <= number <= 0xFFFF for number in ids):
        raise ValueError("id: a number outside 0..65535")
    return dict(zip(sources.IDS, ids, strict=True))


def _axis(name: str, value: object) -> Axis | None:
    """Read ``[minimum, maximum, resolution]``."""
    if value is None:
        return None
    if not isinstance(value, (list, tuple)) or len(value) != 3:
        raise ValueError(f"{name}: not [minimum, maximum, resolution]")
    low, high, resolution = value
    return (low, high, resolution)
