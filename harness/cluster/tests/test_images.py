"""`harness.cluster.node.images` writes reproducible archives in the format that containerd imports."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
from dataclasses import replace
from pathlib import Path

from harness.cluster.node import images


def image(tmp_path: Path) -> images.Image:
    program = tmp_path / "program"
    program.write_bytes(b"\x7fELF")
    program.chmod(0o700)
    return images.Image(
        "localhost/thing:1",
        {"bin/program": program, "etc/passwd": b"root"},
        ["/bin/program"],
        {"bin/alias": "program"},
        {"LANG": "C"},
    )


def blobs(archive: Path) -> dict[str, bytes]:
    contents = {}
    with tarfile.open(archive) as tar:
        for member in tar:
            if (handle := tar.extractfile(member)) is not None:
                contents[member.name] = handle.read()
    return contents


def test_the_same_input_gives_the_same_bytes(tmp_path: Path) -> None:
    for name in ("one.tar", "two.tar"):
        images.write([image(tmp_path)], tmp_path / name)
        (tmp_path / "program").touch()
    assert (tmp_path / "one.tar").read_bytes() == (tmp_path / "two.tar").read_bytes()


def test_blobs_have_the_digest_and_size_that_the_index_names(tmp_path: Path) -> None:
    images.write([image(tmp_path)], tmp_path / "image.tar")
    contents = blobs(tmp_path / "image.tar")
    assert json.loads(contents["oci-layout"]) == {"imageLayoutVersion": "1.0.0"}
    [entry] = json.loads(contents["index.json"])["manifests"]
    assert entry["annotations"] == {"io.containerd.image.name": "localhost/thing:1"}
    manifest = json.loads(blob(contents, entry))
    config = json.loads(blob(contents, manifest["config"]))
    [layer] = manifest["layers"]
    assert config["rootfs"]["diff_ids"] == [layer["digest"]]
    assert config["config"] == {"Cmd": ["/bin/program"], "Env": ["PATH=/bin:/usr/bin", "LANG=C"]}
    with tarfile.open(fileobj=io.BytesIO(blob(contents, layer))) as tar:
        seen = {member.name: (member.mode, member.linkname) for member in tar}
    assert seen == {
        "bin": (0o755, ""),
        "bin/alias": (0o777, "program"),
        "bin/program": (0o755, ""),
        "etc": (0o755, ""),
        "etc/passwd": (0o644, ""),
    }


def blob(contents: dict[str, bytes], descriptor: dict[str, object]) -> bytes:
    digest = str(descriptor["digest"])
    data = contents[f"blobs/sha256/{digest.removeprefix('sha256:')}"]
    assert digest == f"sha256:{hashlib.sha256(data).hexdigest()}"
    assert descriptor["size"] == len(data)
    return data


def test_images_of_the_same_files_share_their_layer(tmp_path: Path) -> None:
    first = image(tmp_path)
    images.write(
        [first, replace(first, name="localhost/other:1", command=["/bin/alias"])],
        tmp_path / "two.tar",
    )
    contents = blobs(tmp_path / "two.tar")
    entries = json.loads(contents["index.json"])["manifests"]
    names = [entry["annotations"]["io.containerd.image.name"] for entry in entries]
    assert names == ["localhost/thing:1", "localhost/other:1"]
    layers = [json.loads(blob(contents, entry))["layers"] for entry in entries]
    assert layers[0] == layers[1]
    assert len([name for name in contents if name.startswith("blobs/")]) == 5
