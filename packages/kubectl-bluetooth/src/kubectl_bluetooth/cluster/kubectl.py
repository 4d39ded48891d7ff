"""Runs kubectl as a subprocess, so that the user's contexts, proxies and credentials apply."""

from __future__ import annotations

import json
import os
import queue
import re
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import cached_property
from itertools import chain
from typing import IO

from ..model.kinds.metadata import Object as Object

# Matches the lines on stderr that are collected instead of printed: the errors of kubectl, the log
# lines of its libraries (klog), and the last line of `kubectl __complete`.
_ERROR = re.compile(r"error|unable to |the |\* |[efiw]\d{4} |completion ended", re.IGNORECASE)
_LOG_LINE = re.compile(r"^[EFIW]\d{4} .*\n?", re.MULTILINE)
# The plugin lists this kind in the version that the cluster prefers, so a user can do nothing about
# the API server's warning that this version will end.
_OLD_RULES = re.compile(r"Warning: \S+ DeviceTaintRule is deprecated")
# With the default of 100, kubectl spends a fifth of a short call in Go's garbage collector:
# https://go.dev/doc/gc-guide#GOGC
_GO_SETTINGS = {"GOGC": "400"}
# Everything up to the next bracket that is not in a JSON string.
_TO_BRACKET = re.compile(r'(?:[^"\[\]{}]++|"(?:[^"\\]++|\\.)*+")*+[\[\]{}]')
_MAX_DEPTH = 100


class KubectlError(Exception):
    """Raised when kubectl fails. The message is kubectl's error output.

    `reason` is the reason that the API server gave (metav1.StatusReason), such as NotFound. It is
    empty if the output names no reason. `output` is what kubectl has printed to stdout.
    """

    def __init__(self, message: str, output: str = "") -> None:
        # kubectl logs an unreachable API server several times before it prints the message for the
        # user.
        text = _LOG_LINE.sub("", message).strip() or message.strip()
        super().__init__(text or "kubectl has failed. Its output is above.")
        found = re.search(r"^Error from server \((\w+)\)", message, re.MULTILINE)
        self.reason = found[1] if found else ""
        self.output = output


@dataclass(frozen=True)
class Event:
    """One event of a watch: a change of a Kubernetes object.

    `type` is ADDED, MODIFIED or DELETED, as in the Kubernetes API. When a watch has ended, an event
    of the type RESTARTED with an empty object announces that all objects will be listed again.
    """

    type: str
    object: Object


class Kubectl:
    """Runs kubectl with the options that the user has given, such as `--context=home`."""

    def __init__(self, *options: str) -> None:
        self._options = options

    @cached_property
    def versions(self) -> str:
        """The versions of kubectl and of the API server, as JSON. Raises KubectlError."""
        return self.run("version", "--output=json")

    @property
    def namespace(self) -> str:
        """The namespace that the user has given as an option, or an empty string."""
        option = "--namespace="
        given = [text for text in self._options if text.startswith(option)]
        return given[-1].removeprefix(option) if given else ""

    @property
    def place(self) -> list[str]:
        """The user's options that select the cluster, such as `--context=home`.

        They are added to the commands that the plugin prints, so options with secrets are left out.
        """
        names = ("--context=", "--kubeconfig=", "--cluster=")
        return [text for text in self._options if text.startswith(names)]

    def without_namespace(self) -> Kubectl:
        """Return a copy without the option --namespace, for calls that name their own namespace."""
        return Kubectl(*(text for text in self._options if not text.startswith("--namespace=")))

    def with_namespace(self, name: str) -> Kubectl:
        """Return a copy that runs its commands in the given namespace."""
        return Kubectl(*self._options, f"--namespace={name}")

    def run(self, *arguments: str, stdin: str = "") -> str:
        """Run kubectl until it exits, and return its output. Raises KubectlError if it fails.

        If `stdin` is empty, kubectl reads from the terminal, so that a credential plugin can ask
        the user.
        """
        errors: list[str] = []
        with self._start(*arguments, stdin=subprocess.PIPE if stdin else None) as process:
            assert process.stdout is not None
            assert process.stderr is not None
            reader = threading.Thread(target=_read_errors, args=(process.stderr, errors))
            reader.start()
            # Write in a thread, because kubectl prints its answer to the first of several documents
            # before it reads the last.
            writer = threading.Thread(target=_write, args=(process.stdin, stdin))
            writer.start()
            output = process.stdout.read()
            writer.join()
            reader.join()
        if output.startswith("{") and '"opaque"' in output:
            output = with_limited_depth(output)
        if process.returncode:
            raise KubectlError("".join(errors), output)
        return output

    def get(self, *arguments: str) -> Object:
        """Run `kubectl get`, and return the parsed JSON: one object, or a list with `items`."""
        found: Object = json.loads(self.run("get", *arguments, "--output=json"))
        return found

    def items(self, *arguments: str) -> list[Object]:
        """Run `kubectl get` for a list of objects, and return the items of that list."""
        items: list[Object] = self.get(*arguments)["items"]
        return items

    def create(self, new: Object) -> Object:
        """Create an object, and return it as the API server has stored it.

        kubectl's own validation is turned off, which saves the download of the schema. The API
        server still validates the object.
        """
        options = ("--filename=-", "--output=json", "--validate=false")
        output = self.run("create", *options, stdin=json.dumps(new))
        created: Object = json.loads(output)
        return created

    def patch(self, kind: str, name: str, spec: Object) -> None:
        """Change fields in the spec of an object with a merge patch."""
        patch = json.dumps({"spec": spec})
        self.run("patch", kind, name, "--type=merge", f"--patch={patch}")

    def delete(self, kind: str, name: str) -> None:
        """Delete an object without waiting for its finalizers. A missing object is not an error."""
        self.run("delete", kind, name, "--wait=false", "--ignore-not-found")

    def watch(self, kind: str, name: str = "", *, tick: float) -> Iterator[Event | None]:
        """Yield an event for each existing object of a kind, and then for each change, forever.

        `name` limits the watch to one object. None is yielded whenever `tick` seconds pass without
        an event. The API server ends each watch after a while; this method then yields RESTARTED
        and starts a new watch. Raises KubectlError if kubectl fails before it has reported
        anything.
        """
        # Use a field selector. Given a name as an argument, kubectl would lose a change that
        # happens between its first request and its second.
        selector = (f"--field-selector=metadata.name={name}",) if name else ()
        while True:
            yield from self._watch_once(kind, *selector, tick=tick)
            yield Event("RESTARTED", {})

    def _watch_once(self, *arguments: str, tick: float) -> Iterator[Event | None]:
        """Run one `kubectl get --watch`, and yield its events until kubectl exits.

        None is yielded whenever `tick` seconds pass without an event. Raises KubectlError if
        kubectl fails before its first event.
        """
        # This is a SimpleQueue, because Ctrl-C in Queue.get() can leave that queue locked, and the
        # reader thread would then never end.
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
        """Run kubectl in the background, and provide a queue with the lines that it prints.

        The queue receives the lines of stdout, then the lines of stderr, and finally an empty
        string. kubectl is killed when the `with` block ends.
        """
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
        # kubectl takes the last --namespace, which would be the user's instead of the caller's.
        has_own = any(word.startswith("--namespace=") for word in arguments[:end])
        options = self.without_namespace()._options if has_own else self._options
        try:
            return subprocess.Popen(
                ["kubectl", *arguments[:end], *options, *arguments[end:]],
                env={**_GO_SETTINGS, **os.environ},
                stdin=stdin,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
            )
        except FileNotFoundError:
            message = "kubectl was not found. Install it, and add its folder to PATH."
            raise KubectlError(message) from None


# Marks the end of kubectl's output in the queue of a watch.
_END = Event("", {})


def _next(events: queue.SimpleQueue[Event], tick: float) -> Event | None:
    """Take the next watch event from the queue; return None if none arrives in `tick` seconds."""
    try:
        return events.get(timeout=tick)
    except queue.Empty:
        return None


def _write(stream: IO[str] | None, text: str) -> None:
    """Write a text to kubectl's stdin, if that is a pipe, and close the pipe.

    Write errors are ignored, because a kubectl that exits early reports the reason itself.
    """
    if stream is not None:
        with suppress(OSError), stream:
            stream.write(text)


def _read_errors(stream: IO[str], errors: list[str]) -> None:
    """Read kubectl's stderr: append error lines to `errors`, and print other lines at once.

    The other lines can come from a credential plugin that asks the user to log in.
    """
    for line in stream:
        if _ERROR.match(line):
            errors.append(line)
        elif not _OLD_RULES.match(line):
            print(line, end="", file=sys.stderr, flush=True)


def _read(output: IO[str], events: queue.SimpleQueue[Event]) -> None:
    """Put each event that a kubectl watch prints into the queue, and `_END` after the last.

    kubectl prints each watch event as one line of JSON, although it spreads objects over many
    lines.
    """
    for line in output:
        event = json.loads(line)
        events.put(Event(event["type"], event["object"]))
    events.put(_END)


def with_limited_depth(text: str) -> str:
    """Return JSON in which a string replaces each value that is nested too deeply for Python.

    The opaque parameters of a tenant can have 5,000 levels, and `json` fails at about 1,000.
    """
    kept: list[str] = []
    start = position = depth = 0
    while found := _TO_BRACKET.match(text, position):
        position = found.end()
        if text[position - 1] in "[{":
            depth += 1
            if depth == _MAX_DEPTH:
                kept += (text[start : position - 1], '"nested too deeply"')
        else:
            if depth == _MAX_DEPTH:
                start = position
            depth -= 1
    return "".join((*kept, text[start:]))
