"""Each shape of data that the code writes has a sample."""

import json
import sys

import pytest

from tools.compatibility import __main__ as command
from tools.compatibility import layers, samples

from .conftest import FORMAT_2, PREVIOUS, SAMPLES


def test_each_shape_that_the_code_writes_has_a_sample():
    new = layers.new_shapes(samples.written(), SAMPLES[FORMAT_2[-1]])
    assert not new, f'These have a new shape: {new}. Run "./dev nox -s stored-samples".'


def test_the_samples_of_the_first_eight_releases_are_complete():
    counts = [len(SAMPLES[f"0.{minor}.0"]) for minor in range(8)]
    assert counts == [9, 15, 31, 45, 57, 58, 60, 62]


def encrypted(data, **members):
    return json.dumps({"data": {"bond": data}, **members}).encode()


@pytest.mark.parametrize(
    ("name", "content", "is_new"),
    [
        ("ledger.json", b"{}", False),
        ("ledger.json", b'{"blocked": []}', True),
        ("other.json", b"{}", True),
        ("secret-encrypted.json", encrypted("BBBB"), False),
        ("secret-encrypted.json", encrypted("BBBBBBBB"), True),
        ("secret-encrypted.json", encrypted("AAAA", type="Opaque"), True),
    ],
)
def test_every_difference_is_a_new_shape_except_random_bytes(name, content, is_new):
    known = {"ledger.json": b"{}", "secret-encrypted.json": encrypted("AAAA")}
    assert layers.new_shapes({name: content}, known) == ([name] if is_new else [])


def test_only_new_shapes_are_stored_and_only_in_the_folder_of_the_coming_version(tmp_path):
    released = {"0.0.0/c": b"3", "0.2.0/a": b"0", "0.2.0/b": b"0", "0.9.0/a": b"1"}
    layers.write(tmp_path, released | {"0.10.0/a": b"outdated"})
    written = {"a": b"1", "b": b"2", "c": b"3"}
    assert layers.store(written, "0.10.0", tmp_path) == ["b", "c"]
    assert layers.read(tmp_path) == released | {"0.10.0/b": b"2", "0.10.0/c": b"3"}
    assert layers.samples_of("0.10.0", tmp_path) == written


@pytest.mark.parametrize("what", ["samples", "examples"])
def test_the_record_of_a_release_is_not_written_again(what, monkeypatch, capsys):
    monkeypatch.setattr(command, "__version__", PREVIOUS)
    monkeypatch.setattr(sys, "argv", ["compatibility", what])
    monkeypatch.setattr(command.layers, "store", lambda *_: pytest.fail("wrote samples"))
    monkeypatch.setattr(command.examples, "record", lambda *_: pytest.fail("wrote examples"))
    assert command.main() == 1
    assert "Increase the operator's __version__" in capsys.readouterr().err
