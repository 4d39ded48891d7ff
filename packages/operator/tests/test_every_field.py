"""Every field survives where the operator converts a type by hand."""

from dataclasses import MISSING, fields

from bluetooth_operator.bonds.ledger_file import LedgerFile
from bluetooth_operator.claims.parameters import AxisFilter, Lights, Parameters
from bluetooth_operator.kinds.bond_secret import StoredBond, parse_secret, secret_manifest
from bluetooth_operator.kinds.ledger import Ledger, PairingRecord, StoredPairing, digests
from bluetooth_operator.kinds.restrictions import Restrictions
from draplugin.parameters import decode

from .bond_worlds import ON_DISK
from .conftest import PAD, RADIO

RESTRICTIONS = Restrictions(is_blocked=True, is_shared=True, reserved_for="work")


def with_defaults(*values):
    """Return the names of the fields for which a sample has only the default."""
    return [
        field.name
        for value in values
        for field in fields(value)
        if getattr(value, field.name)
        == (field.default if field.default_factory is MISSING else field.default_factory())
    ]


def test_every_parameter_is_recorded_in_the_cdi_file():
    axis, lights = AxisFilter(fuzz=1, flat=2), Lights(2, "#ff0040")
    sent = Parameters(
        inputs=frozenset({"joystick"}),
        axes={"ABS_X": axis},
        discovery=frozenset({"udev"}),
        feedback=frozenset({"rumble"}),
        lights=lights,
        order="connected",
        host_users=False,
        wake_press=False,
    )
    assert with_defaults(sent, axis, lights) == ["api_version", "kind"], "they have one value"
    assert decode(Parameters, sent.to_json()) == sent


def test_every_field_of_the_ledger_is_stored(tmp_path):
    keys = digests(ON_DISK)
    stored = StoredPairing(keys, 7, "games", RESTRICTIONS)
    record = PairingRecord("uid", "games", 8, had_secret=True, before={PAD: keys}, over=7)
    ledger = Ledger({(RADIO, PAD): stored}, {(RADIO, PAD): record}, {RADIO: StoredPairing(keys, 7)})
    assert with_defaults(ledger, stored, record, RESTRICTIONS) == []
    LedgerFile(tmp_path).write(ledger)
    assert LedgerFile(tmp_path).value == ledger


def test_every_field_of_a_bond_is_stored_in_its_secret():
    bond = StoredBond(
        RADIO,
        PAD,
        ON_DISK,
        namespace="games",
        request="uid",
        pairing=7,
        restrictions=RESTRICTIONS,
        held="0123abcd",
        first_paired_at="2020-01-01T00:00:00Z",
    )
    # The relay converts snapshots, and the encryption adds the key. The rest is found at reading.
    assert with_defaults(bond) == ["snapshots", "key", "problem", "refusal", "remedy", "version"]
    secret = secret_manifest(bond, "bluetooth-system")
    secret["metadata"]["resourceVersion"] = "8"
    assert parse_secret(secret) == bond
