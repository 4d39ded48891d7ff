"""The alerts, the dashboard and the pages about them name only metrics that exist."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator.config import Config
from bluetooth_operator.metrics.collector import METRICS
from bluetooth_operator.metrics.exporter import Metrics

from tools import manifests
from tools.manifests import DEPLOY

FOLDER = DEPLOY / "monitoring"
DOCS = DEPLOY.parent / "docs"
RULES = manifests.find(FOLDER, "PrometheusRule", "bluetooth-operator")["spec"]
ALERTS = {rule["alert"]: rule for rule in RULES["groups"][0]["rules"]}
SUFFIXES = {"counter": ("_total",), "histogram": ("_bucket", "_count", "_sum")}

# Each alert, a series, its values in the case of a problem and those without one, as `promtool` writes
# them: 0x30 are zeros for half an hour, and 0+1x30 is a counter that grows by one in each minute.
CASES = (
    ("BluetoothOperatorDown", 'up{job="bluetooth-operator"}', "0x30", "1x30"),
    ("BluetoothNodeProblem", 'bluetooth_node_problem{reason="NoAdapter"}', "1x30", "1x5"),
    ("BluetoothRadioHung", 'bluetooth_adapter_hangs_total{adapter="A"}', "0x9 1x20", "1x30"),
    ("BluetoothRelayDown", "bluetooth_relay_up", "0x30", "0x4 1x25"),
    ("BluetoothApiServerLost", "bluetooth_api_server_up", "0x30", "0x4 1x25"),
    (
        "BluetoothDriverNotRegistered",
        'draplugin_registered{driver="bluetooth.liken.sh"}',
        "0x30",
        "0x4 1x25",
    ),
    (
        "BluetoothDevicesNotPublished",
        'draplugin_publish_failures_total{driver="bluetooth.liken.sh", cause="Forbidden"}',
        "0+1x30",
        "0x9 3x20",
    ),
    ("BluetoothTaintsDropped", "bluetooth_device_taints_supported", "0x30", "1x30"),
    (
        "BluetoothClaimRefused",
        'draplugin_claim_requests_total{driver="bluetooth.liken.sh", operation="prepare", result="error"}',
        "0+1x30",
        "0x19 1x10",
    ),
    (
        "BluetoothActionsFailing",
        'bluetooth_actions_total{action="WriteStatus", result="error"}',
        "0+1x30",
        "0x9 3x20",
    ),
    ("BluetoothPassesFailing", "bluetooth_pass_failures_total", "0+1x30", "0x30"),
    (
        "BluetoothBondUnusable",
        'bluetooth_peripherals{condition="Bonded", status="False", reason="KeyMissing"}',
        "1x30",
        "0x30",
    ),
    (
        "BluetoothInputNodeFailed",
        'bluetooth_peripheral_failed_input_nodes{peripheral="A0:AB:51:33:B7:12"}',
        "1x30",
        "0x30",
    ),
    (
        "BluetoothControllerFlapping",
        'bluetooth_peripheral_flapping{peripheral="A0:AB:51:33:B7:12"}',
        "1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0",
        "0x15 1x1 0x13",
    ),
    (
        "BluetoothEventsLost",
        'bluetooth_peripheral_event_losses_total{peripheral="A0:AB:51:33:B7:12"}',
        "0+2x30",
        "0x9 3x20",
    ),
    (
        "BluetoothBatteryLow",
        'bluetooth_peripheral_battery_low{peripheral="A0:AB:51:33:B7:12"}',
        "1x30",
        "0x30",
    ),
)


def exported() -> set[str]:
    """Every metric of the operator, as a query names it."""
    names = {name for name, *_ in METRICS}
    for metric in Metrics(Config.bluetooth, liken=False).registry.collect():
        names |= {f"{metric.name}{suffix}" for suffix in SUFFIXES.get(metric.type, ("",))}
    return names


def used(text: str) -> set[str]:
    return set(re.findall(r"\b(?:bluetooth|draplugin|process)_\w+", text))


def queries() -> dict[str, str]:
    """The expressions of the alerts and of the dashboard's panels."""
    panels = json.loads((FOLDER / "dashboard.json").read_text())["panels"]
    return {name: rule["expr"] for name, rule in ALERTS.items()} | {
        f"{panel['title']} {target['refId']}": target["expr"]
        for panel in panels
        for target in panel["targets"]
    }


@pytest.mark.parametrize(("name", "query"), queries().items(), ids=queries())
def test_a_query_uses_only_metrics_that_exist(name: str, query: str) -> None:
    assert used(query) | ({"ALERTS", "up"} & set(re.findall(r"\w+", query)))
    assert used(query) <= exported()


def test_the_manual_lists_every_metric_and_no_other() -> None:
    table = "\n".join(
        re.findall(r"^\| `.+", (DOCS / "reference/metrics.md").read_text(), re.MULTILINE)
    )
    histograms = {re.sub("_(bucket|count|sum)$", "", name) for name in exported()}
    assert used(table) == {name for name in histograms if not name.startswith("process_")}


def test_every_alert_is_in_the_manual_and_says_what_to_do() -> None:
    """tests/repository/test_links.py checks that the page and the heading of a runbook exist."""
    listed = re.findall(r"^\| `(\w+)`", (DOCS / "how-to/alerts.md").read_text(), re.MULTILINE)
    assert listed == list(ALERTS)
    for rule in ALERTS.values():
        assert rule["annotations"].keys() == {"summary", "description", "runbook"}
        assert rule["annotations"]["runbook"].startswith("docs/")


def test_the_port_of_the_metrics_is_the_one_that_prometheus_reads() -> None:
    pod = manifests.pod(FOLDER, "bluetooth-operator")
    operator = manifests.containers(pod)["operator"]
    environment = {variable["name"]: variable.get("value") for variable in operator["env"]}
    (port,) = operator["ports"]
    monitor = manifests.find(FOLDER, "PodMonitor", "bluetooth-operator")["spec"]
    assert environment["METRICS_ADDRESS"] == f"$(HOST_IP):{port['containerPort']}"
    assert [endpoint["port"] for endpoint in monitor["podMetricsEndpoints"]] == [port["name"]]


def test_every_alert_fires_when_it_should_and_not_before(tmp_path: Path) -> None:
    assert [name for name, *_ in CASES] == list(ALERTS)
    problems = {series: values for _, series, values, _ in CASES}
    healthy = {series: values for _, series, _, values in CASES}
    charge = {'bluetooth_peripheral_last_battery_ratio{peripheral="A0:AB:51:33:B7:12"}': "0.17x30"}
    problems, healthy = problems | charge, healthy | charge
    check(tmp_path, after_half_an_hour(problems, ALERTS), after_half_an_hour(healthy, ()))


def test_conflicts_raise_an_alert_only_if_the_action_never_succeeds(tmp_path: Path) -> None:
    conflicts = {'bluetooth_actions_total{action="SaveBond", result="conflict"}': "0+1x30"}
    successes = {'bluetooth_actions_total{action="SaveBond", result="ok"}': "0+1x30"}
    endless = after_half_an_hour(conflicts, ["BluetoothActionsFailing"])
    check(tmp_path, endless, after_half_an_hour(conflicts | successes, ()))


def test_dropped_taints_raise_no_alert_on_the_version_that_needs_them_off(tmp_path: Path) -> None:
    dropped = {'bluetooth_device_taints_supported{node="a"}': "0x30"}
    version = 'bluetooth_kubernetes_minor_version{node="a"}'
    firing = ["BluetoothTaintsDropped"]
    cases = {"34x30": [], "35x30": firing, "0x30": firing, "34x5 35x25": firing}
    check(
        tmp_path,
        *(
            after_half_an_hour(dropped | {version: values}, alerts)
            for values, alerts in cases.items()
        ),
    )


def check(tmp_path: Path, *tests: Mapping[str, Any]) -> None:
    promtool = shutil.which("promtool")
    if promtool is None:
        pytest.skip("promtool is not installed; ./dev test installs it")
    (tmp_path / "rules.yaml").write_text(json.dumps(RULES))
    file = tmp_path / "tests.yaml"
    file.write_text(json.dumps({"rule_files": ["rules.yaml"], "tests": tests}))
    done = subprocess.run(
        [promtool, "test", "rules", str(file)], check=False, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr


def after_half_an_hour(series: Mapping[str, str], alerts: Iterable[str]) -> dict[str, Any]:
    """A test for promtool: exactly these alerts fire."""
    query = 'count by (alertname) (ALERTS{alertstate="firing"})'
    expected = [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": query, "eval_time": "29m", "exp_samples": expected}],
    }
