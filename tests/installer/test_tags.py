"""Which tag `./install` chooses, which tags it builds, and what it says about a build."""

import pytest

from tools.compatibility.samples.installer import run_steps

OWN = "0.9.0-aaaaaaaaaa"
REBUILT = f"{OWN}-r20270101000000"
OLD = "0.4.0-bbbbbbbbbb"
# The steps run with a builder and a container runtime that only print what they are asked to do.
FAKES = """
eval "$(grep -E '^(say|is_in)[(]' install)"
fail() { echo "failed: $*"; exit; }
manifest_tag() { echo 0.9.0; }
source_hash() { echo aaaaaaaaaa; }
images() { for known in $(earlier_tags); do names_with_tag "$known"; done; }
docker() { printf '%s\\n' '5.87-5 2026-10-30' 5.87 "${bluez_warning-}"; }
build() { [ "$1" != "${broken-}" ]; }
import() { echo "imported $1"; }
store() { :; }
action=install builder=docker runtime=k3s rebuild=false tag=
"""


@pytest.fixture
def install(tmp_path):
    def run(settings="", *, on_node=(), in_cluster=""):
        (tmp_path / "tags").write_text("".join(f"{tag}\n" for tag in on_node))
        installed = f'"$(names_with_tag {in_cluster})"' if in_cluster else ""
        steps = f'choose_tag {installed}; build_and_import; echo "installs $tag"'
        return run_steps(tmp_path, f"{FAKES}\n{settings}\n{steps}")

    return run


@pytest.mark.parametrize(
    "tag", [OWN, REBUILT, "mine", "0.9.0", "1.0.0", f"{OLD}-mine", "v1-bbbbbbbbbb"]
)
def test_a_tag_of_this_source_or_of_the_users_choice_is_built(install, tag):
    assert install(f"tag={tag}").count("imported") == 3


@pytest.mark.parametrize(
    ("tag", "advice"),
    [
        ("0.4.0", "For release 0.4.0, run: git checkout f1e5d935"),
        (OLD, "For release 0.4.0, run: git checkout f1e5d935"),
        (f"{OLD}-r20270101000000", "For release 0.4.0, run: git checkout f1e5d935"),
        ("0.9.0-bbbbbbbbbb", "without local changes, and run this command again."),
    ],
)
def test_a_tag_of_another_source_is_installed_but_never_built(install, tag, advice):
    refusal = install(f"tag={tag}")
    assert refusal.startswith("failed: this node lacks images")
    assert refusal.endswith(f"{advice}\n")
    assert install(f"tag={tag}", on_node=[tag]) == f"installs {tag}\n"


def test_one_missing_image_of_another_source_is_not_built_either(install):
    two_images = f"images() {{ names_with_tag {OLD} | cut -d' ' -f1,2; }}"
    assert install(f"tag={OLD}; {two_images}").startswith("failed: this node lacks images")


@pytest.mark.parametrize(
    ("on_node", "in_cluster", "expected"),
    [
        pytest.param([OWN, REBUILT], OWN, OWN, id="a rebuild was undone"),
        pytest.param([REBUILT, OWN], OWN, REBUILT, id="./install node has rebuilt"),
        pytest.param([OWN], REBUILT, REBUILT, id="another server has rebuilt"),
        pytest.param([OLD, f"{OLD}-r20270101000000"], OLD, REBUILT, id="the source has changed"),
    ],
)
def test_the_tag_without_an_option(install, on_node, in_cluster, expected):
    assert install(on_node=on_node, in_cluster=in_cluster).endswith(f"installs {expected}\n")


@pytest.mark.parametrize(
    ("action", "on_node", "in_cluster", "advice"),
    [
        ("install", [], "", "run the same command again later."),
        ("install", [], OLD, "run the same command again later."),
        ("install", ["unused", OLD], OLD, f"sudo ./install --tag {OLD}"),
        ("node", [OLD], "", f"sudo ./install node --tag {OLD}"),
    ],
)
def test_a_failed_build_imports_nothing_and_names_images_that_the_node_has(
    install, action, on_node, in_cluster, advice
):
    output = install(f"action={action} broken=uinputrelay", on_node=on_node, in_cluster=in_cluster)
    assert "imported" not in output
    assert output.endswith(f"{advice}\n")


def test_the_warning_of_the_build_of_bluez_is_shown(install):
    assert "--rebuild" not in install()
    assert "==> Older. To try again later" in install("bluez_warning=Older.")
