"""Calls kubectl, so that contexts, proxies and credentials are those that the user has set up."""

from __future__ import annotations

import json
import queue
import re
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import chain
from typing import IO

from .shared.objects import Object as Object

# The errors of kubectl, log lines of its libraries (klog), and the end of `kubectl __complete`.
_ERROR = re.compile(r"error|unable to |the |\* |[efiw]\d{4} |completion ended", re.IGNORECASE)
_LOG_LINE = re.compile(r"^[EFIW]\d{4} .*\n?", re.MULTILINE)


class KubectlError(Exception):
    """kubectl failed. The message is its error output. `reason` is empty or, for example, NotFound.

    The reasons are those of the API server (metav1.StatusReason).
    """

    def __init__(self, message: str) -> None:
        # A dead API server is logged several times before the line for the user.
        text = _LOG_LINE.sub("", message).strip() or message.strip()
        super().__init__(text or "kubectl has failed. Its output is above.")
        found = re.search(r"^Error from server \((\w+)\)", message, re.MULTILINE)
        self.reason = found[1] if found else ""


@dataclass(frozen=True)
class Event:
    """A change of an object. `type` is ADDED, MODIFIED or DELETED, as in the Kubernetes API.

    Before the objects are listed again after an interruption, there is an event RESTARTED.
    """

    type: str
    object: Object


class Kubectl:
    """Runs kubectl with the options that the user has given, such as `--context=home`."""

    def __init__(self, *options: str) -> None:
        self._options = options

    @property
    def namespace(self) -> str:
        """The namespace that the user has given as an option, or an empty text."""
        option = "--namespace="
        given = [text for text in self._options if text.startswith(option)]
        return given[-1].removeprefix(option) if given else ""

    @property
    def place(self) -> list[str]:
        """The options that select the cluster, for a command that is printed. None is a secret."""
        names = ("--context=", "--kubeconfig=", "--cluster=")
        return [text for text in self._options if text.startswith(names)]

    def without_namespace(self) -> Kubectl:
        """Return kubectl for calls that name their own namespace."""
        return Kubectl(*(text for text in self._options if not text.startswith("--namespace=")))

    def with_namespace(self, name: str) -> Kubectl:
        """Return kubectl for this namespace."""
        return Kubectl(*self._options, f"--namespace={name}")

    def run(self, *arguments: str, stdin: str = "") -> str:
        """Run kubectl to its end and return its output. Raises KubectlError if it fails.

        Without `stdin` it reads from the terminal, so that a credential plugin can ask the user.
        """
        errors: list[str] = []
        with self._start(*arguments, stdin=subprocess.PIPE if stdin else None) as process:
            assert process.stdout is not None
            assert process.stderr is not None
            reader = threading.Thread(target=_read_errors, args=(process.stderr, errors))
            reader.start()
            # kubectl answers the first of several documents before it reads the last.
            writer = threading.Thread(target=_write, args=(process.stdin, stdin))
            writer.start()
            output = process.stdout.read()
            writer.join()
            reader.join()
        if process.returncode:
            raise KubectlError("".join(errors))
        return output

    def get(self, *arguments: str) -> Object:
        """Return an object, or a list with the member `items`."""
        found: Object = json.loads(self.run("get", *arguments, "--output=json"))
        return found

    def items(self, *arguments: str) -> list[Object]:
        """Return the objects of a kind."""
        items: list[Object] = self.get(*arguments)["items"]
        return items

    def create(self, new: Object) -> Object:
        """Create an object. Only the API server validates it, which saves a download."""
        options = ("--filename=-", "--output=json", "--validate=false")
        output = self.run("create", *options, stdin=json.dumps(new))
        created: Object = json.loads(output)
        return created

    def patch(self, kind: str, name: str, spec: Object) -> None:
        """Change fields of the spec of an object."""
        patch = json.dumps({"spec": spec})
        self.run("patch", kind, name, "--type=merge", f"--patch={patch}")

    def delete(self, kind: str, name: str) -> None:
        """Delete an object, and do not wait for its finalizers. It may be gone already."""
        self.run("delete", kind, name, "--wait=false", "--ignore-not-found")

    def watch(self, kind: str, name: str = "", *, tick: float) -> Iterator[Event | None]:
        """Yield the objects and their changes, and None whenever `tick` seconds pass without one.

        API servers end each watch after a while; it is then started again. Raises KubectlError if
        kubectl fails before it has reported anything.
        """
        # Not by name: kubectl would lose a change between its first request and its second.
        selector = (f"--field-selector=metadata.name={name}",) if name else ()
        while True:
            yield from self._watch_once(kind, *selector, tick=tick)
            yield Event("RESTARTED", {})

    def _watch_once(self, *arguments: str, tick: float) -> Iterator[Event | None]:
        # Ctrl-C in Queue.get() can leave its lock held, and the reader would then never end.
        events: queue.SimpleQueue[Event] = queue.SimpleQueue()
        options = ("--watch", "--output-watch-events", "--output=json")
        received = False
        with self._start("get", *arguments, *options, stdin=subprocess.DEVNULL) as process:
            assert process.stdout is not None
            assert process.stderr is not None
            reader = threading.Thread(target=_read, args=(process.stdout, events), daemon=True)
            reader.start()
            try:
                while (event := _next(events, tick)) is not _END:
                    received = received or event is not None
                    yield event
                errors = process.stderr.read()
            finally:
                process.kill()
                reader.join()
        if process.returncode and not received:
            raise KubectlError(errors)

    @contextmanager
    def lines(self, *arguments: str) -> Iterator[queue.SimpleQueue[str]]:
        """Run kubectl within the context. The queue gets its output, its errors, and then ""."""
        lines: queue.SimpleQueue[str] = queue.SimpleQueue()
        with self._start(*arguments, stdin=subprocess.DEVNULL) as process:

            def read() -> None:
                for line in chain(process.stdout or (), process.stderr or (), [""]):
                    lines.put(line)

            reader = threading.Thread(target=read, daemon=True)
            reader.start()
            try:
                yield lines
            finally:
                process.kill()
                reader.join()

    def _start(self, *arguments: str, stdin: int | None) -> subprocess.Popen[str]:
        # What follows "--" belongs to the command of `kubectl exec`.
        end = arguments.index("--") if "--" in arguments else len(arguments)
        try:
            return subprocess.Popen(
                ["kubectl", *arguments[:end], *self._options, *arguments[end:]],
                stdin=stdin,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
            )
        except FileNotFoundError:
            message = "kubectl was not found. Install it, and add its folder to PATH."
            raise KubectlError(message) from None


_END = Event("", {})


def _next(events: queue.SimpleQueue[Event], tick: float) -> Event | None:
    """Return the next event, or None if there is none within `tick` seconds."""
    try:
        return events.get(timeout=tick)
    except queue.Empty:
        return None


def _write(stream: IO[str] | None, text: str) -> None:
    """A kubectl that ends early says why."""
    if stream is not None:
        with suppress(OSError), stream:
            stream.write(text)


def _read_errors(stream: IO[str], errors: list[str]) -> None:
    """Collect the errors of kubectl, and print other lines at once.

    They can be from a credential plugin that asks the user to log in.
    """
    for line in stream:
        if _ERROR.match(line):
            errors.append(line)
        else:
            print(line, end="", file=sys.stderr, flush=True)


def _read(output: IO[str], events: queue.SimpleQueue[Event]) -> None:
    """Put each event of a watch into the queue, and _END at the end of the output.

    kubectl prints events as one line each, unlike objects.
    """
    for line in output:
        event = json.loads(line)
        events.put(Event(event["type"], event["object"]))
    events.put(_END)
