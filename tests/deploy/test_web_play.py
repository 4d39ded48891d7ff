"""The page's right to stop and start programs, on the newest and the oldest Kubernetes."""

from functools import partial

import pytest
from kubectl_bluetooth.model.workloads import PLAY_POLICY, RESTARTER

from harness.cluster.client import DRY_RUN
from harness.waiting import wait_until

from .test_web_access import FACTS, until
from .test_web_guards import cluster, room  # noqa: F401 - these are fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]


def scale(place, replicas, name="game/scale", **more):
    return place.patch({"spec": {"replicas": replicas}}, name, **more)


def list_claims(place, namespace):
    path = f"/apis/resource.k8s.io/v1/namespaces/{namespace}/resourceclaims"
    return place.page.call("GET", path, headers={"Impersonate-User": RESTARTER})


def is_limited(error):
    return "with one replica" in str(error)


@pytest.fixture
def opened(room):  # noqa: F811
    room.install("play")
    room.use()
    until(lambda: scale(room, 2), is_limited)
    return room


def test_neither_an_update_nor_the_setting_alone_grants_the_right(room):  # noqa: F811
    room.use()
    assert "cannot patch" in scale(room, 0).error
    room.install("restart,play")
    assert "cannot patch" in scale(room, 0).error
    text = (
        f"The web page cannot stop and start deployment {room.name}/game. This command allows it:"
    )
    assert room.doctor()[text].endswith("--page-only")
    assert "Let the web page stop and start" in room.use("--page-only")
    until(lambda: scale(room, 0), lambda error: error is None)
    room.use("--undo")
    assert room.grants() == []


def test_the_page_scales_only_what_use_has_opened_and_only_between_0_and_1(opened):
    assert scale(opened, 0).error is None
    assert "cannot patch" in scale(opened, 0, "other/scale").error
    assert "cannot patch" in scale(opened, 0, user="").error
    assert "cannot patch" in scale(opened, 0, "game").error
    assert list_claims(opened, opened.name).error is None
    assert "cannot list" in list_claims(opened, "default").error
    smuggled = opened.patch({"metadata": {"labels": {"a": "b"}}}, "game/scale")
    assert "labels" not in smuggled.body["metadata"]
    opened.kubectl("scale", "deployment/game", "--replicas=0")
    assert (scale(opened, 1).error, is_limited(scale(opened, 2).error)) == (None, True)
    opened.kubectl("scale", "deployment/game", "--replicas=2")
    assert is_limited(scale(opened, 0).error)
    opened.install("restart")
    until(lambda: scale(opened, 1), lambda error: "not allowed the page to stop" in str(error))


def test_the_page_reads_the_facts_of_a_forecast_only_while_it_may_play(opened):
    for path in FACTS:
        until(partial(opened.page.call, "GET", path), lambda error: error is None)
        assert "cannot create" in opened.page.call("POST", path + DRY_RUN, {}).error
    assert "cannot list" in opened.page.call("GET", "/api/v1/pods").error
    opened.kubectl("patch", "clusterrolebinding/bluetooth-web-programs", '-p={"subjects": null}')
    assert "Add the component web-programs" in " ".join(opened.doctor())
    opened.install("play")
    assert "Add the component web-programs" not in " ".join(opened.doctor())
    opened.install("block")
    for path in FACTS:
        until(partial(opened.page.call, "GET", path), lambda error: "cannot list" in str(error))


def test_the_page_lists_only_its_own_workload_and_use_renews_an_older_role(opened):
    def listed(query):
        path = f"/apis/apps/v1/namespaces/{opened.name}/deployments{query}"
        return opened.page.call("GET", path, headers={"Impersonate-User": RESTARTER})

    own = partial(listed, "?fieldSelector=metadata.name%3Dgame")
    assert own().error is None
    for query in ("", "?fieldSelector=metadata.name%3Dother"):
        assert "cannot list" in listed(query).error
    older = '-p=[{"op": "replace", "path": "/rules/0/verbs", "value": ["get"]}]'
    role = "role/bluetooth-web-plays.deployment.game"
    opened.kubectl("patch", role, "--type=json", "--field-manager=kubectl", older)
    until(own, lambda error: "cannot list" in str(error))
    assert "Let the web page stop and start" in opened.use("--page-only")
    until(own, lambda error: error is None)


@pytest.mark.parametrize("kind", ["validatingadmissionpolicy", "validatingadmissionpolicybinding"])
def test_the_right_goes_with_its_guard(opened, kind):
    opened.kubectl("delete", kind, PLAY_POLICY)
    wait_until(lambda: "cannot patch" in str(scale(opened, 0).error), "the end of the right")
    assert "cannot list" in list_claims(opened, opened.name).error


def test_doctor_reports_a_right_whose_policy_does_not_deny(opened):
    binding = f"validatingadmissionpolicybinding/{PLAY_POLICY}"
    opened.kubectl("patch", binding, '-p={"spec": {"validationActions": ["Warn"]}}')
    found = " ".join(opened.doctor())
    opened.kubectl("delete", binding)
    assert f"can start any number of pods in {opened.name}" in found
