"""`invite`, `logins` and `revoke`."""

import base64
import hashlib
import ssl

import pytest
import segno
from kubectl_bluetooth import problem
from kubectl_bluetooth.commands import logins

from .conftest import RecordedKubectl, refused


def cluster(answers):
    return RecordedKubectl(answers, options=["--namespace=bluetooth-web"])


def test_the_qr_code_has_the_link_and_the_cluster_only_its_hash(terminal, capsys):
    kubectl = cluster({"get configmap": {"data": {"URL": "https://pads.home/"}}, "create": {}})
    assert logins.invite(kubectl, terminal, "Anna", "") == problem.OK
    link, shown = capsys.readouterr()
    page, code = link.strip().split("#")
    assert page == "https://pads.home/login"
    assert code not in kubectl.calls[-1]
    digest = hashlib.sha256(code.encode()).hexdigest()
    assert base64.b64encode(digest.encode()).decode() in kubectl.calls[-1]
    lines = shown.splitlines()[:-1]
    dark = [[int(it not in light) for it in line[2:-2]] for line in lines for light in ("▀█", "▄█")]
    expected = [list(row) for row in segno.make_qr(link.strip()).matrix]
    assert dark[2 : 2 + len(expected)] == expected


@pytest.mark.parametrize("url", ["", "pads.home", "https:///path", "ftp://pads.home"])
def test_nobody_is_invited_without_the_address_of_the_page(url, terminal):
    with pytest.raises(problem.Problem, match="--url"):
        logins.invite(cluster({"get configmap": refused("NotFound")}), terminal, "Anna", url)


@pytest.mark.parametrize(
    ("url", "has_path"), [("https://pads.home/a/path", True), ("https://pads.home//", False)]
)
def test_the_link_leaves_out_a_path_because_the_page_is_at_the_root(
    url, has_path, terminal, capsys
):
    logins.invite(cluster({"create": {}}), terminal, "Anna", url, link_only=True)
    link, said = capsys.readouterr()
    assert link.startswith("https://pads.home/login#")
    assert ("ignored" in said) is has_path


def test_an_old_invitation_is_listed_as_expired_and_an_unknown_name_revokes_nothing(
    terminal, capsys
):
    annotations = {"bluetooth.liken.sh/name": "Anna"}
    metadata = {"name": "login-a", "creationTimestamp": "2020-01-01T00:00:00Z"}
    kubectl = cluster(
        {"get secrets": {"items": [{"metadata": {**metadata, "annotations": annotations}}]}}
    )
    logins.list_logins(kubectl, terminal)
    assert "login-a  Anna  expired" in capsys.readouterr().out
    with pytest.raises(problem.Problem, match="Logins: Anna"):
        logins.revoke(kubectl, terminal, "Ann")


@pytest.mark.parametrize(
    ("expose", "host", "page"),
    [
        ("https", "192.0.2.7", "https://192.0.2.7:30080"),
        ("http", "2001:db8::7", "http://[2001:db8::7]:30080"),
    ],
)
def test_without_a_url_the_link_has_the_port_of_the_pages_node(
    terminal, capsys, expose, host, page
):
    certificate = base64.b64encode(ssl.DER_cert_to_PEM_cert(b"a").encode()).decode()
    answers = {
        "get configmap": {"data": {"URL": "", "EXPOSE": expose}},
        "get service": {"spec": {"ports": [{"nodePort": 30080}]}},
        "get pods": {"items": [{"status": {}}, {"status": {"hostIP": host}}]},
        "get secret": {"data": {"tls.crt": certificate}},
        "create": {},
    }
    logins.invite(cluster(answers), terminal, "Anna", "", link_only=True)
    link, said = capsys.readouterr()
    assert link.startswith(f"{page}/login#")
    assert (hashlib.sha256(b"a").hexdigest().upper() in "".join(said.split())) is (
        expose == "https"
    )


def test_a_very_long_name_is_not_invited(terminal):
    with pytest.raises(problem.Problem, match="more than 100 characters"):
        logins.invite(cluster({"create": {}}), terminal, "x" * 101, "https://pads.home")
