"""Old names give the right results and one warning, at the line of the program that uses them."""

from __future__ import annotations

import asyncio
import contextlib
import importlib
import io
import re
import subprocess
import sys
import warnings
from dataclasses import dataclass, replace
from pathlib import Path

import bluezclient
import draplugin
import inputid
import pytest
import uinputrelay
from bluetooth_operator import __main__ as operator
from bluetooth_operator import config
from bluezclient import cli as bluez_cli
from bluezclient.testing import Peer
from draplugin import api, explain, testing
from draplugin.api.claim import DeviceSubRequest, ExactDeviceRequest
from draplugin.cel import compile_new
from draplugin.parameters import decode
from inputid import cli as inputid_cli
from uinputrelay.inputs._discovery import InputNode

from tools.compatibility.python_names import LIBRARIES, old_parameters, resolve
from tools.compatibility.values import GAMEPAD, PAD, RADIO

ROOT = Path(__file__).parents[2]
CLAIM = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "ResourceClaim",
    "metadata": {"name": "pad", "namespace": "default"},
    "spec": {"devices": {"requests": [{"name": "pad", "exactly": {"deviceClassName": "pads"}}]}},
}
CLASS = """
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: pads}
spec: {config: [{opaque: {driver: a.example, parameters: {b: 1}}}]}
"""
SLICE = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "ResourceSlice",
    "metadata": {"name": "den"},
    "spec": {"driver": "a.example", "nodeName": "den", "pool": {"name": "den", "generation": 1, "resourceSliceCount": 1}, "devices": [{"name": "one"}]},
}  # fmt: skip
STORE = draplugin.cdi.Store("/nonexistent", "a.example/pad")

# An expression as a program of beb849b has it, its value, and what its warning recommends.
OLD = [
    ("inputid.classes_in(found={'ID_INPUT_KEY': '1'})", ("key",), "values"),
    ("inputid.explain(GAMEPAD.capabilities)[0].reached", True, "applied"),
    ("bluezclient.OwnerLost", bluezclient.BluetoothdNotRunning, "bluezclient.BluetoothdNotRunning"),
    ("bluezclient.Availability.NO_OWNER", bluezclient.Availability.NOT_RUNNING, "NOT_RUNNING"),
    ("bluezclient.State(availability=bluezclient.Availability.NOT_RUNNING).reason", "NoOwner", "availability"),
    ("replace(bluezclient.Evidence(), sleeper=True).sleeps", True, "sleeps"),
    ("PAD.bluez", "dev_02_00_00_00_00_02", "path_segment"),
    ("uinputrelay.DesiredPeripheral('AA', wake=7).awake", False, "awake"),
    ("uinputrelay.DesiredPeripheral('AA', None, (), {}, 0).awake", True, "awake"),
    ("uinputrelay.DesiredState(held=(1,)).reserved", (1,), "reserved"),
    ("uinputrelay.NodeState(GAMEPAD, 'p', 1, 2, True, 9, 3, 1)", uinputrelay.NodeState(GAMEPAD, "p", 1, 2, True, 9, 1, frames=3), "keywords"),
    ("replace(uinputrelay.NodeState(GAMEPAD, reads=2), real='r')", uinputrelay.NodeState(GAMEPAD, input_path="r", reads=2), "input_path"),
    ("uinputrelay.Observed((), (), 'instance', 'digest').desired_digest", "digest", "desired_digest"),
    ("draplugin.Site(None, 'den', Path('/a'), Path('/b')).registry_dir", Path("/b"), "NodeEnvironment"),
    ("draplugin.Allocation('r', 'd', 'p', 'x', 'share', True).admin_access", True, "keywords"),
    ("draplugin.Allocation('r/first').base_request", "r", "`request` before any slash"),
    ("draplugin.Taint('key', 'value', 'NoExecute').effect", "NoExecute", "`key`, `effect`, `value`"),
    ("draplugin.Toleration('key', 'Exists').tolerates('key', '', 'NoExecute')", True, "DeviceTaint"),
    ("draplugin.Claim('n', 'c', 'u', raw=CLAIM).resource_claim.metadata.name", "pad", "resource_claim"),
    ("draplugin.Claim('n', 'c', 'u', resource_claim=api.read(CLAIM)).raw['metadata']", CLAIM["metadata"], "resource_claim"),
    ("DeviceSubRequest('first', 'pads').device_class_name", "pads", "keywords"),
    ("ExactDeviceRequest('pads', (), 'All', 0, True).admin_access", True, "keywords"),
    ("draplugin.Plugin('a.example', 'den', None, None, cdi=STORE, plugins_dir='/a')._directory", Path("/a/a.example"), "environment"),
    ("STORE.device_id('u', draplugin.Prepared('one', 'den'))", "a.example/pad=u-one", "ids"),
    ("draplugin.kube.NotFound('no').message", "no", "str"),
    ("api.with_defaults(CLAIM)['spec']['devices']['requests'][0]['exactly']['count']", 1, "read"),
    ("""api.loads('{"opaque": {"parameters": { "b":1.0 }}}')['opaque']['parameters'].text""", '{ "b":1.0 }', "json.loads"),
    ("api.read(next(api.read_documents(CLASS))).spec.config[0].opaque.parsed()", {"b": 1}, "files"),
    ("api.read_as(api.ResourceClaim, CLAIM).metadata.name", "pad", "read"),
    ("compile_new('true').evaluate({'driver': 'a'}).match", True, "matches"),
    ("compile_new('true').environment.attribute.kind", "any", "environment"),
    *(
        (f"compile_new({expression!r}).max_cost", cost, "compile_new")
        for expression, cost in {
            '2u < size([1, 2, 3].sort().sort())': 214,
            'device.attributes["nope"].model.matches("a|b")': 11,
            'cidr("10.0.0.0/8").containsIP("a,b")': 6,
            '[].reverse().all(s, device.driver == "nope")': 22,
            'sets.contains(["a", "b"], [])': 21,
            '"A100".replace("1.10.2", "1.10.2").matches(device.driver)': 19,
            'quantity("1e3").isLessThan(device.capacity["nope"]["memory"])': 6,
        }.items()
    ),
    ("testing.Timings().scaled(2).retry_initial", 1.0, "replace"),
]  # fmt: skip
NAMES = {
    "inputid": inputid,
    "api": api,
    "compile_new": compile_new,
    "testing": testing,
    "replace": replace,
}
NAMES |= {"DeviceSubRequest": DeviceSubRequest, "ExactDeviceRequest": ExactDeviceRequest}


@pytest.mark.parametrize(("code", "expected", "instead"), OLD, ids=[row[0] for row in OLD])
def test_an_old_name_gives_the_right_value_and_names_the_new_one(code, expected, instead) -> None:
    with pytest.warns(
        DeprecationWarning, match=f"is deprecated; use .*{re.escape(instead)}"
    ) as caught:
        assert eval(code, globals() | NAMES) == expected
    # Python shows the warning by default only if it is about a line of the main program.
    assert [Path(warning.filename).name for warning in caught] in (["<string>"], ["dataclasses.py"])


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("api.merge({'a': 1, 'b': 2}, {'b': None})", {"a": 1}),
        ("importlib.import_module('uinputrelay.cli').CLIENTS", "clients"),
    ],
)
def test_an_old_name_without_a_replacement_works_and_says_so(code, expected) -> None:
    with pytest.warns(
        DeprecationWarning, match="; it has no public replacement, and keeps working$"
    ):
        assert eval(code) == expected


def test_a_selector_can_be_made_from_the_members_of_another(quietly) -> None:
    old = compile_new("device.driver == 'a'")
    copy = type(old)(old.expression, old.environment, old.root, old.step, old.max_cost)
    assert (copy.matches({"driver": "a"}), copy.matches({"driver": "b"})) == (True, False)


def test_a_call_that_fits_both_forms_has_its_present_meaning() -> None:
    assert DeviceSubRequest("pads").device_class_name == "pads"
    assert ExactDeviceRequest("pads", (), "All", 0, []).tolerations == []
    assert draplugin.Taint("key", "NoExecute", "None").effect == "NoExecute"
    assert uinputrelay.Observed((), (), "digest").desired_digest == "digest"


def test_a_package_can_be_imported_a_second_time() -> None:
    """pytest's own test helper restores sys.modules."""
    code = """if True:
        import sys, inputid
        for name in [name for name in sys.modules if name.startswith("inputid")]:
            del sys.modules[name]
        import inputid
        assert inputid.classes_in({"ID_INPUT_KEY": "1"}) == ("key",)
    """
    subprocess.run([sys.executable, "-c", code], check=True)


@pytest.fixture
def quietly():
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        yield


@pytest.mark.parametrize("library", ["bluezclient", "uinputrelay", "draplugin"])
def test_each_row_of_a_table_leads_to_something_that_exists(library, quietly) -> None:
    aliases = importlib.import_module(f"{library}._deprecated").ALIASES
    for module, names in aliases.names.items():
        assert all(hasattr(importlib.import_module(module), name) for name in names)
    for place, members in aliases.members.items():
        for old, new in members.items():
            assert old in vars(resolve(place.replace(":", "."))), "The decorator is missing."
            resolve(f"{place.replace(':', '.')}.{new if isinstance(new, str) else old}")
    for place in aliases.calls:
        assert old_parameters(resolve(place.replace(":", ".")))


@pytest.mark.parametrize(
    "file",
    sorted(ROOT.glob("packages/*/src/*/_deprecated/modules/**/*.py")),
    ids=lambda file: file.stem,
)
def test_an_old_path_gives_the_same_module_and_is_an_attribute_of_its_package(
    file, quietly
) -> None:
    path = str(file.with_suffix("")).rpartition("/src/")[2].replace("/_deprecated/modules", "")
    package, _, name = path.replace("/", ".").rpartition(".")
    new = importlib.import_module(file.read_text().split('"')[1])
    assert getattr(importlib.import_module(package), name) is new
    assert importlib.import_module(f"{package}.{name}") is new


def test_no_library_changes_how_python_finds_modules() -> None:
    code = f"import sys; before = [*sys.meta_path]; import {', '.join(LIBRARIES)}; assert sys.meta_path == before"
    subprocess.run([sys.executable, "-c", code], check=True)


def test_an_old_module_as_an_attribute_warns_at_the_line_of_the_program() -> None:
    code = "import bluezclient; bluezclient.mgmt"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stderr.startswith("<string>:1: DeprecationWarning: bluezclient.mgmt is deprecated")


def test_a_moved_module_warns_at_the_import_and_new_programs_load_no_old_code() -> None:
    code = """if True:
        import sys, inputid, bluezclient.client, draplugin.driver.plugin, uinputrelay.cli
        print(*(name for name in sys.modules if "._deprecated." in name), end="")
        from uinputrelay.minors import MirrorId
    """
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    warning = (
        "<string>:4: DeprecationWarning: uinputrelay.minors is deprecated; "
        "use uinputrelay.model.MirrorId and uinputrelay.model.INPUT_MAJOR. "
        "Anything else in this module has no public replacement, and keeps working\n"
    )
    assert (done.stdout, done.stderr) == ("", warning)


def test_an_old_name_of_a_field_can_be_assigned(quietly) -> None:
    peer = Peer(PAD, on_air=False)
    assert not peer.in_range
    peer.on_air = True
    assert peer.in_range


def test_an_old_recorder_gets_its_calls_and_is_spared_the_new_ones(quietly) -> None:
    calls = []

    class Old:
        def dropped(self, items):
            calls.append(items)

    site = draplugin.Site(None, "den")
    for user in (
        draplugin.Plugin.at(site, "a.example", None, STORE, recorder=Old()),
        draplugin.SlicePublisher(None, "a.example", "den", recorder=Old()),
    ):
        user._recorder.claim_refused("prepare", "Refused")
        user._recorder.omitted(3)
    assert calls == [3, 3]


def test_an_explanation_has_its_old_form(quietly) -> None:
    world = explain.world_of([CLAIM, SLICE, *api.read_documents(CLASS)])
    result = explain.explain(world, world.claims[0], matcher=explain.Matcher())
    assert result.blocks == (explain.Block("FromClass", "a.example", (), '{"b":1}'),)
    assert result.asked == (explain.Asked("pad", "pads", "ExactCount", 1),)
    assert result.outcomes["den"].given == (
        explain.Given("pad", explain.DeviceId("a.example", "den", "one")),
    )


def test_an_engine_selects_input_nodes_with_its_old_function(quietly) -> None:
    nodes = [
        InputNode(key, "/dev/input/event1", 65, "Pad", "", "", 1, settled=True) for key in "ab"
    ]
    with contextlib.closing(
        uinputrelay.Engine(belongs=lambda _, node: node.key == "b", adopt=False, pace=0)
    ) as engine:
        assert engine._select(uinputrelay.DesiredPeripheral("AA"), nodes, ()).nodes == nodes[1:]
        assert engine.apply(wish=uinputrelay.Wish(), fresh=True).wish == uinputrelay.Wish().digest


async def test_a_window_that_was_created_with_a_capability_pairs(
    broker, fake_bluez, quietly
) -> None:
    from bluezclient.pairing import Capability, PairingWindow

    fake_bluez.add_adapter(RADIO)
    fake_bluez.peers.append(Peer(PAD))
    async with bluezclient.Client.open(connect=broker.connect) as client:
        window = PairingWindow(client, RADIO, Capability.NO_INPUT_NO_OUTPUT, None, "auto")
        holding = asyncio.create_task(window.hold())
        await window.until_open(10)
        assert (await window.pair(PAD, deadline=10)).bonded
        holding.cancel()
        await asyncio.wait([holding])
        await window.close()


def test_parameters_are_decoded_by_the_python_names_of_fields_and_into_unions() -> None:
    @dataclass
    class Parameters:
        max_size: int | str = 0

    blocks = ({"max_size": 1}, {"maxSize": "1Gi"})
    assert [decode(Parameters, block).max_size for block in blocks] == [1, "1Gi"]


def test_a_list_of_claims_is_converted_and_read_item_by_item() -> None:
    listed = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaimList",
        "items": [{"spec": CLAIM["spec"]}],
    }
    old = api.convert(listed, "v1beta1").object
    assert old["items"] == [
        {"spec": {"devices": {"requests": [{"name": "pad", "deviceClassName": "pads"}]}}}
    ]
    assert api.read(old).items[0].spec == api.read(CLAIM).spec


FLAGS = [
    (inputid_cli._parser, [], "--words", "32", "word_bits", 32),
    (bluez_cli._parser, ["pair", PAD.colons], "--seconds", "5", "timeout", 5.0),
    (operator._parser, ["run"], "--plugins", "/a", "plugins", Path("/a")),
    (operator._parser, ["run"], "--registry", "/b", "registry", Path("/b")),
]


@pytest.mark.parametrize(("parser", "command", "flag", "text", "option", "value"), FLAGS)
def test_an_old_flag_sets_its_option_and_is_not_in_the_help(
    parser, command, flag, text, option, value
) -> None:
    assert getattr(parser().parse_args([*command, flag, text]), option) == value
    with contextlib.redirect_stdout(io.StringIO()) as help_text, pytest.raises(SystemExit):
        parser().parse_args([*command, "--help"])
    assert flag not in help_text.getvalue()


def test_restore_ignores_the_flags_that_never_had_an_effect() -> None:
    def settings(*flags):
        return config.from_arguments(
            operator._parser().parse_args(["restore", "--node=den", *flags])
        )

    assert (
        settings("--bus=a", "--cdi=b", "--plugins=c", "--registry=d", "--relay=e", "--pod-uid=f")
        == settings()
    )
