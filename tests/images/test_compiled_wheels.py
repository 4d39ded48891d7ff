"""The compiled wheels in the operator's image work. They are all that differs in it on arm64."""

from __future__ import annotations

import pytest

from tools.images import buildah, container

pytestmark = [pytest.mark.images, pytest.mark.timeout(7200)]

# This program runs with the Python of the image, which has no pytest.
PROGRAM = """
import asyncio, importlib, io, pathlib, sysconfig

site = pathlib.Path(sysconfig.get_path("platlib"))
for file in site.rglob("*.so"):
    if ".cpython-" in file.name or ".abi3." in file.name:
        module = str(file.relative_to(site)).partition(".")[0].replace("/", ".")
        importlib.import_module(module)
        print("imported", module)

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
print("AES-GCM", AESGCM(bytes(32)).encrypt(bytes(12), bytes(16), None).hex())

from dbus_fast import Message, Variant
from dbus_fast._private.unmarshaller import Unmarshaller
body = [{"RSSI": Variant("n", -60), "Name": Variant("s", "Pad"), "Time": Variant("t", 2**40)}]
signal = Message.new_signal("/org/bluez", "org.bluez.Test", "Changed", "a{sv}", body)
signal.serial = 1
received = Unmarshaller(io.BytesIO(signal._marshall(False))).unmarshall()
print("D-Bus", *(variant.value for variant in received.body[0].values()))

import grpc
from google.protobuf.wrappers_pb2 import Int64Value

async def call():
    async def negate(request, context):
        return Int64Value(value=-request.value)

    handler = grpc.unary_unary_rpc_method_handler(
        negate, Int64Value.FromString, Int64Value.SerializeToString
    )
    server = grpc.aio.server(handlers=[grpc.method_handlers_generic_handler("S", {"Negate": handler})])
    server.add_insecure_port("unix:///tmp/socket")
    await server.start()
    async with grpc.aio.insecure_channel("unix:///tmp/socket") as channel:
        method = channel.unary_unary("/S/Negate", Int64Value.SerializeToString, Int64Value.FromString)
        print("gRPC", (await method(Int64Value(value=2**40))).value)
    await server.stop(None)

asyncio.run(call())
"""


@pytest.mark.parametrize(
    "architecture", [buildah.NATIVE, pytest.param("arm64", marks=pytest.mark.release("arm64"))]
)
def test_each_compiled_module_loads_and_gives_the_right_results(architecture):
    with container.create("bluetooth-operator", architecture) as image:
        lines = image.run("python3", "-c", PROGRAM).splitlines()
    assert {
        "imported grpc._cython.cygrpc",
        "imported google._upb._message",
        "imported cryptography.hazmat.bindings._rust",
        "imported dbus_fast._private.unmarshaller",
        # Test case 14 of the specification of GCM (McGrew and Viega): the ciphertext and its tag.
        "AES-GCM cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919",
        "D-Bus -60 Pad 1099511627776",
        "gRPC -1099511627776",
    } <= set(lines)
