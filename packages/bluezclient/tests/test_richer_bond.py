"""What is kept of two copies of a bond."""

from __future__ import annotations

import pytest
from bluezclient.storage import Bond, reason_to_refuse, richer_bond, same_pairing
from bluezclient.storage._richer_bond import same_keys
from hypothesis import given
from hypothesis import strategies as st

from .test_storage import HIDP, KEY, PAD_CACHE, PAD_INFO, REMOTE_INFO, bond

COMPLETE = bond(PAD_INFO, PAD_CACHE)
WITHOUT_CACHE = bond(PAD_INFO)
WITHOUT_SERVICES = bond(PAD_INFO.replace(f"Services={HIDP};\n", ""), PAD_CACHE)
WITHOUT_KEY = bond(PAD_INFO.partition("[LinkKey]")[0], PAD_CACHE)
RENAMED = bond(PAD_INFO.replace("Name=", "Alias=Player 1\nName="), PAD_CACHE)
NEW_PAIRING = bond(PAD_INFO.replace(KEY, KEY[::-1]))

WITHOUT_RECORDS = bond(PAD_INFO, "[General]\nName=DualSense\n")

SECOND_KEY = f"[LongTermKey]\nKey={KEY[::-1]}\nEncSize=16\nEDiv=1\nRand=2\n"
IDENTITY = f"[IdentityResolvingKey]\nKey={KEY}\n"
ONE_KEY = bond(REMOTE_INFO)
TWO_KEYS = bond(f"{REMOTE_INFO}\n{SECOND_KEY}")
ONE_KEY_RENAMED = bond(REMOTE_INFO.replace("Name=Remote", "Name=TV remote"))
TWO_KEYS_RENAMED = bond(f"{REMOTE_INFO}\n{SECOND_KEY}".replace("Name=Remote", "Name=TV remote"))
SECOND_KEY_FIRST = bond(f"{SECOND_KEY}\n{REMOTE_INFO}")
PAIRED_AGAIN = bond(f"{REMOTE_INFO.replace(KEY, KEY[::-1])}\n{IDENTITY}")


@pytest.mark.parametrize(
    ("new", "old", "expected"),
    [
        pytest.param(COMPLETE, COMPLETE, COMPLETE, id="the same files"),
        pytest.param(RENAMED, COMPLETE, RENAMED, id="a later change"),
        pytest.param(COMPLETE, WITHOUT_CACHE, COMPLETE, id="one more file"),
        pytest.param(WITHOUT_CACHE, COMPLETE, COMPLETE, id="a lost file"),
        pytest.param(
            bond(PAD_INFO + "#"),
            COMPLETE,
            bond(PAD_INFO + "#", PAD_CACHE),
            id="a lost file and a change",
        ),
        pytest.param(WITHOUT_RECORDS, COMPLETE, COMPLETE, id="lost service records"),
        pytest.param(WITHOUT_SERVICES, COMPLETE, COMPLETE, id="lost services"),
        pytest.param(TWO_KEYS, ONE_KEY, TWO_KEYS, id="a second long-term key"),
        pytest.param(ONE_KEY, TWO_KEYS, TWO_KEYS, id="a lost long-term key"),
        pytest.param(
            ONE_KEY_RENAMED, TWO_KEYS, TWO_KEYS_RENAMED, id="a lost long-term key and a change"
        ),
        pytest.param(ONE_KEY, SECOND_KEY_FIRST, TWO_KEYS, id="a lost section is added at the end"),
        pytest.param(NEW_PAIRING, COMPLETE, NEW_PAIRING, id="a new pairing, although incomplete"),
        pytest.param(
            PAIRED_AGAIN,
            bond(f"{SECOND_KEY}\n{IDENTITY}"),
            PAIRED_AGAIN,
            id="a new pairing with the same identity",
        ),
        pytest.param(WITHOUT_KEY, COMPLETE, COMPLETE, id="no key"),
        pytest.param(bond("x" + PAD_INFO), COMPLETE, COMPLETE, id="a damaged info"),
        pytest.param(COMPLETE, WITHOUT_KEY, COMPLETE, id="the first key"),
    ],
)
def test_richer_bond(new: Bond, old: Bond, expected: Bond) -> None:
    assert richer_bond(new, old) == expected


LINES = [*REMOTE_INFO.splitlines(), *SECOND_KEY.splitlines(), *IDENTITY.splitlines(), "", "#"]


@given(*[st.lists(st.sampled_from(LINES), max_size=30).map("\n".join)] * 2)
def test_a_bond_that_is_merged_again_does_not_change(new: str, old: str) -> None:
    """Otherwise a backup would be written again and again."""
    merged = richer_bond(bond(REMOTE_INFO + new), bond(REMOTE_INFO + old))
    assert richer_bond(bond(REMOTE_INFO + new), merged) == merged


def test_same_pairing() -> None:
    assert same_pairing(ONE_KEY, TWO_KEYS)
    assert not same_pairing(COMPLETE, NEW_PAIRING)
    assert not same_pairing(COMPLETE, WITHOUT_KEY)


def test_same_keys() -> None:
    assert same_keys(COMPLETE, WITHOUT_CACHE)
    assert not same_keys(COMPLETE, NEW_PAIRING)
    assert not same_keys(COMPLETE, WITHOUT_KEY)


def test_the_group_of_bluez_5_55_has_the_same_key_as_its_successor():
    old, new = (
        bond(f"[General]\n{SECOND_KEY}".replace("[LongTerm", f"[{name}LongTerm"))
        for name in ("Slave", "Peripheral")
    )
    assert (old.usable, reason_to_refuse(old, old.adapter)) == (True, None)
    assert same_pairing(old, new)
