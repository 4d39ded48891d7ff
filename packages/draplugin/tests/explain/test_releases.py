"""What lint and explain say about the same manifest on Kubernetes 1.37, 1.38 and later."""

import pytest
from draplugin._cli import main
from draplugin.api.claim import DeviceToleration
from draplugin.api.slice import DeviceTaint

from .test_command import write
from .test_explain import ATTRIBUTES, CLASS, DRIVER, claim, device, selector, slice_of

SERVERS = {"default": [], "1.38": ["--server=1.38"], "later": ["--server=v1.45.2+k3s1"]}


def claim_with(**exactly):
    made = claim()
    made["spec"]["devices"]["requests"][0]["exactly"] |= exactly
    return made


@pytest.mark.parametrize(
    ("effect", "server", "prevents"),
    [
        ("NoExecute", None, True),
        ("NoSchedule", (1, 38), False),
        ("", None, False),
        ("", (1, 37), False),
        ("", (1, 38), True),
        ("", (1, 45), True),
    ],
)
def test_a_toleration_without_an_effect_prevents_an_eviction_from_1_38(effect, server, prevents):
    toleration = DeviceToleration(operator="Exists", effect=effect)
    assert toleration.prevents_eviction(DeviceTaint("a", "NoExecute"), server) is prevents


# A claim -> the exit status of lint --strict without --server, and on 1.38.
LINTED = {
    "no effect": (claim_with(tolerations=[{"operator": "Exists"}]), 1, 0),
    "a negative amount": (claim_with(capacity={"requests": {"a": "-1"}}), 0, 1),
    "a list": (
        claim_with(**selector(f"has({ATTRIBUTES}.bauds) && {ATTRIBUTES}.bauds.includes(9600)")),
        1,
        0,
    ),
}


@pytest.mark.parametrize("server", SERVERS)
@pytest.mark.parametrize(("obj", "before", "since"), LINTED.values(), ids=LINTED)
def test_lint_follows_the_release_and_refuses_no_later_one(
    obj, before, since, server, tmp_path, capsys
):
    status = main(["lint", "--strict", *SERVERS[server], write(tmp_path / "f", obj)])
    assert status == (before if server == "default" else since)
    notes = capsys.readouterr().err.splitlines()
    assert ["the rules of 1.38 apply" in note for note in notes] == [True] * (server == "later")


@pytest.mark.parametrize("server", SERVERS)
def test_explain_knows_the_domain_of_a_capacity_and_the_toleration_from_1_38(
    server, tmp_path, capsys
):
    tainted = {"taints": [{"key": "off", "effect": "NoExecute"}]}
    shared = device("a") | tainted | {"capacity": {"vfs": {"value": "9"}}}
    capacity = {"requests": {f"{DRIVER}/vfs": "1"}}
    asking = claim_with(capacity=capacity, tolerations=[{"operator": "Exists"}])
    file = write(tmp_path / "f", CLASS, slice_of("n1", shared), asking)
    assert main(["explain", *SERVERS[server], "-f", file]) == (server == "default")
    assert ("deleted" in capsys.readouterr().out) is (server == "default")
