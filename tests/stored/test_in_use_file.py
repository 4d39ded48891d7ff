"""The relay announces its in-use file, and a claim keeps the mount of that file."""

from bluetooth_operator import names
from bluetooth_operator.claims.in_use_file import in_use_mounts, lacks_in_use_file
from bluetooth_operator.claims.prepared import prepared_controllers
from draplugin import cdi
from uinputrelay import _protocol as protocol

from tools.compatibility.samples import MIRROR

from .conftest import for_each


@for_each("cdi-in-use")
def test_a_claim_has_the_file_that_the_relay_has_announced(stored):
    (claim,) = cdi.Store(stored.folder / "cdi-in-use", names.CDI_KIND).claims()
    (mount,) = in_use_mounts(protocol.read_response(stored.text("response-in-use")))
    assert claim.devices[0].mounts == (mount,)
    assert not lacks_in_use_file(claim)
    (claimed,) = prepared_controllers([claim])
    assert not claimed.moved([MIRROR])


@for_each("cdi-options")
def test_other_mounts_do_not_count_as_the_file(stored):
    (claim,) = cdi.Store(stored.folder / "cdi-options", names.CDI_KIND).claims()
    assert lacks_in_use_file(claim)
