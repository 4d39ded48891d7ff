"""The API server or the page ends in the middle of "Play", and the game starts all the same.

The page is a process with its real rights. The API server, the controllers and the scheduler are
real. No kubelet runs during the interruption, so Kodi's pod cannot end before it.
"""

import json
import re
import subprocess
import sys
import urllib.request
from urllib.parse import urlencode

import pytest

from harness.cluster import controlplane, standin
from harness.cluster.client import ApiClient
from harness.cluster.namespace import create_namespace
from harness.cluster.plugin import binaries, new_namespace
from harness.cluster.scheduling import NODES
from harness.scenario import web
from harness.waiting import wait_until
from tools.manifests import CRDS

from .conftest import APPLY
from .test_workloads import Home, workload

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
ACCOUNT = "system:serviceaccount:bluetooth-web:bluetooth-web"


class Page:
    """The page's process, and a browser that stays logged in."""

    def __init__(self, cluster, folder):
        self.log = folder / "page.log"
        self._kubeconfig = folder / "config"
        config = json.loads(cluster.kubeconfig.read_text())
        config["users"][0]["user"]["as"] = ACCOUNT
        self._kubeconfig.write_text(json.dumps(config))
        handlers = urllib.request.HTTPCookieProcessor(), urllib.request.ProxyHandler({})
        self._browser = urllib.request.build_opener(*handlers)
        self.start()

    def start(self):
        options = (f"--kubeconfig={self._kubeconfig}", "--listen=127.0.0.1:0", "--allow=play")
        with self.log.open("a") as log:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "bluetooth_web", "--household=default", *options],
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        self.url = re.search(r"is at (\S+)\.", self._process.stdout.readline())[1]

    def kill(self):
        with self._process:
            self._process.kill()

    def open(self, path, **form):
        data = urlencode(form).encode() if form else None
        request = urllib.request.Request(self.url + path, data, {"Origin": self.url})
        with self._browser.open(request, timeout=60) as answer:
            return answer.read().decode()

    def sees(self, path, pattern):
        accept = re.compile(pattern, re.DOTALL).search
        wait_until(lambda: self.open(path), pattern, accept=accept, seconds=110)


@pytest.fixture(scope="module")
def cluster(pytestconfig):
    with controlplane.start(binaries=binaries(pytestconfig)) as running:
        create_namespace(running.kubectl)
        running.kubectl(*APPLY, "-f", str(CRDS), timeout=120)
        running.kubectl(*APPLY, "-f-", stdin=web.component(running.kubectl, ALLOW="play"))
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "den"}}
        ApiClient(running.kubeconfig).create(NODES, node)
        yield running


def kubelets(home):
    return standin.kubelets(home.client, home.namespace)


def replicas(home):
    return {it["metadata"]["name"]: it["spec"]["replicas"] for it in home.items("deployments")}


@pytest.fixture
def home(cluster):
    """Kodi has the only gamepad, and the game is stopped."""
    client = ApiClient(cluster.kubeconfig)
    standin.ready_node(client, "den")
    with new_namespace(cluster.kubeconfig) as name:
        home = Home(client, cluster.kubectl, name, None)
        home.publish(on="hand")
        for program, count in (("kodi", 1), ("game", 0)):
            item = workload(program, containers=[{"name": program, "image": "x"}])
            item["spec"]["replicas"] = count
            home.apply(item)
            with kubelets(home):
                web.plugin(cluster.kubeconfig, "use", program, "-n", name)
        yield home
        with kubelets(home):
            home.kubectl("delete", "deployments,pods", "--all")
            home.wait_for()


@pytest.fixture
def page(cluster, home, tmp_path):
    """The page has stopped Kodi, and waits for its gamepad."""
    # A new API server answers 429 until it has filled its cache for a kind (k8s.io/apiserver,
    # pkg/storage/cacher). kubectl waits for that, so the page logs only watches that are refused.
    kinds = "adapters,peripherals,pairingrequests"
    cluster.kubectl("get", kinds, "--all-namespaces", "--field-selector=metadata.name=none")
    page = Page(cluster, tmp_path)
    try:
        page.open("/session", code=web.invite(cluster.kubeconfig, "Anna", page.url).split("#")[1])
        page.game, page.kodi = (f"{home.namespace}.deployment.{it}" for it in ("game", "kodi"))
        page.result = f"/programs/{page.game}/result"
        page.sees("/", "game.*Stopped.*kodi.*Running")
        assert "Making room for game" in page.open(f"/programs/{page.game}", closes=page.kodi)
        assert replicas(home) == {"game": 0, "kodi": 0}
        assert "retrying" not in page.log.read_text(), "a watch is refused"
        yield page
    finally:
        page.kill()


def test_the_game_starts_after_an_outage_of_the_api_server(cluster, home, page):
    cluster.with_datastore(
        lambda _: page.sees(page.result, "The cluster does not answer.*Making room for game")
    )
    with kubelets(home):
        page.sees(page.result, "game is running")
    assert (replicas(home), home.held()) == ({"game": 1, "kodi": 0}, ["hand"])


def test_after_a_restart_of_the_page_one_tap_starts_the_game(home, page):
    page.kill()
    page.start()
    page.sees(page.result, f'game is not running now.*href="/programs/{page.game}">Play game')
    page.sees("/", "Stopped.*Play game.*Stopped.*Play kodi")
    # Kodi's pod still has the gamepad, so the new page has to wait for it too.
    assert "Making room for game" in page.open(f"/programs/{page.game}", closes="")
    with kubelets(home):
        page.sees(page.result, "game is running")
    assert (replicas(home), home.held()) == ({"game": 1, "kodi": 0}, ["hand"])
