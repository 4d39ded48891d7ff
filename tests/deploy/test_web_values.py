"""The installer, the chart and the plugin read the page's URL and the addresses of radios alike."""

import subprocess
from pathlib import Path

import pytest
from kubectl_bluetooth.commands import logins
from kubectl_bluetooth.model.names import name_of, parse_address

from tools.manifests import DEPLOY
from tools.render_manifests import CHART

from .test_chart import comparable, helm, rendered

pytestmark = pytest.mark.api

# The steps of the installer that read one option --set. They print the value that it would save.
SET = """
fail() { exit 1; }
is_in() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }
. ./installer/choices.sh
work=$1 runtime=k3s changes="--set $2=$3
"
echo web=on >"$work/choices"
change_choices
check_settings
choice "$2"
"""


def saved_by_the_installer(folder: Path, key: str, value: str) -> str:
    """Return the value as the installer saves it, or an empty text if it refuses the value."""
    command = ["sh", "-euc", SET, "-", str(folder), key, value]
    return subprocess.run(command, cwd=DEPLOY, stdout=subprocess.PIPE, text=True).stdout.strip()


URLS = {
    "https://pads.home.example": True,
    "HTTP://Pads.home:8080/": True,
    "https://[2001:db8::7]:30443": True,
    "https://küche.home": True,
    "https://home.example/pads": True,
    "pads.home.example": False,
    "https:///pads": False,
    "https://anna@pads.home": False,
    "https://pads.home/?a": False,
    "https://pads.home/\u2028a": False,  # a line break for YAML
}


@pytest.mark.parametrize(("url", "is_valid"), URLS.items(), ids=map(ascii, URLS))
def test_a_url_is_valid_for_all_or_for_none(tmp_path, url, is_valid):
    values = {"web": {"enabled": True, "url": url}, "crds": False}
    done = helm("template", CHART, "--kube-version=1.36.0", values=values, check=False)
    assert ("web.url is not valid" in done.stderr) == bool(done.returncode), done.stderr
    assert {
        "installer": saved_by_the_installer(tmp_path, "web.url", url) == url,
        "chart": done.returncode == 0,
        "plugin": bool(logins._URL.fullmatch(url)),
    } == dict.fromkeys(("installer", "chart", "plugin"), is_valid)


@pytest.mark.parametrize(
    "address", ["04:4A:69:66:92:27", "04-4a-69-66-92-27", "044a69669227", "dev_04_4A_69_66_92_27"]
)
def test_each_spelling_of_an_address_names_the_same_radio(tmp_path, address):
    name, radios = "04-4a-69-66-92-27", f"{address},{address}"
    objects = comparable(rendered({"web": {"enabled": True, "radios": radios}, "crds": False}))
    assert objects["ConfigMap", "bluetooth-web"]["data"]["RADIOS"] == f"{name},{name}"
    assert saved_by_the_installer(tmp_path, "web.radios", radios) == f"{name},{name}"
    assert name_of(parse_address(address)) == name
