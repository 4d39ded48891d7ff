"""Clients and models of the package `kubernetes`."""

import json

import pytest
from draplugin import Api, SlicePublisher
from draplugin.api import read, to_model
from draplugin.driver.claims import from_object
from draplugin.explain._cluster import read_cluster
from draplugin.explain._lint import lint
from draplugin.kube import (
    DEVICECLASSES,
    NODES,
    RESOURCECLAIMS,
    RESOURCESLICES,
    Forbidden,
    Unavailable,
)
from draplugin.validation import validate

pytestmark = [pytest.mark.api, pytest.mark.quick]


@pytest.fixture
def official(api):
    from kubernetes import config

    with config.new_client_from_config(str(api)) as made:
        yield made


async def test_each_kind_of_client_is_a_connection(official, api, node):
    from kubernetes.aio import config

    async with await config.new_client_from_config(str(api)) as asynchronous:
        for given in (official, official.configuration, asynchronous, asynchronous.configuration):
            async with await Api.connect(given) as connected:
                assert (await connected.get(NODES, node))["kind"] == "Node"


async def test_the_hook_refreshes_the_token(official, kubectl, namespace):
    settings, tokens = official.configuration, ["expired"]
    settings.cert_file = settings.key_file = None
    settings.api_key["BearerToken"] = ""
    settings.refresh_api_key_hook = lambda it: it.api_key.update(BearerToken=f"Bearer {tokens[-1]}")
    async with await Api.from_client(official) as connected:
        tokens.append(kubectl("create", "token", "default", "-n", namespace).strip())
        with pytest.raises(Forbidden, match=f"serviceaccount:{namespace}:default"):
            await connected.list(NODES)


@pytest.mark.parametrize(
    ("field", "value"), [("ssl_ca_cert", None), ("tls_server_name", "other.example")]
)
async def test_the_server_is_verified_unless_the_client_says_otherwise(official, field, value):
    setattr(official.configuration, field, value)
    async with await Api.from_client(official) as connected:
        with pytest.raises(Unavailable, match="CERTIFICATE_VERIFY_FAILED"):
            await connected.server_version()
        official.configuration.verify_ssl = False
        assert await connected.server_version() >= (1, 34)


@pytest.mark.newer_kubernetes("binding conditions")
async def test_models_are_written_read_checked_and_converted(
    official, client, driver, node, namespace
):
    from kubernetes import client as models

    metadata = {"name": driver, "namespace": namespace}
    config = [{"opaque": {"driver": driver, "parameters": {"snake_case": None}}}]
    requests = [{"name": "a", "deviceClassName": driver}]
    await client.create(
        DEVICECLASSES,
        models.V1DeviceClass.from_dict({"metadata": {"name": driver}, "spec": {"config": config}}),
    )
    await client.create(
        RESOURCECLAIMS,
        models.V1beta1ResourceClaim.from_dict(
            {"metadata": metadata, "spec": {"devices": {"requests": requests}}}
        ),
    )
    device = {
        "name": "a",
        "attributes": {"v": {"version": "1.0.0"}},
        "bindingConditions": ["A"],
        "bindingFailureConditions": ["B"],
    }
    async with SlicePublisher(client, driver, node) as slices:
        await slices.publish([models.V1Device.from_dict(device)])
    resources = models.ResourceV1Api(official)
    listed = {
        DEVICECLASSES: resources.list_device_class(field_selector=f"metadata.name={driver}"),
        RESOURCECLAIMS: resources.list_namespaced_resource_claim(namespace),
        RESOURCESLICES: resources.list_resource_slice(field_selector=f"spec.driver={driver}"),
    }
    for resource, found in listed.items():
        (model,) = found.items
        assert (
            read(model).spec
            == read(await client.get(resource, model.metadata.name, model.metadata.namespace)).spec
        )
        assert (validate(model).accepted, lint(model).accepted) == (True, True)
        assert (to_model(read(model)).spec, type(to_model(read(model)))) == (
            model.spec,
            type(model),
        )
    assert json.loads(model.spec.devices[0].to_json()) == device
    assert from_object(listed[RESOURCECLAIMS].items[0], driver).name == driver
    assert list(read_cluster(listed.values()).classes) == [driver]
    await client.delete(DEVICECLASSES, driver)
