"""Print how many probes the kubelet runs on an idle node, compared with the last release."""

from __future__ import annotations

import subprocess

import yaml

from tools.images import build, earlier

_DEFAULT_PERIOD = 10  # seconds, in the API of pods


def per_minute(manifests: str) -> float:
    """Return how many exec probes the DaemonSets in these manifests cause per minute on a node.

    Startup probes are not counted.
    """
    objects = yaml.safe_load_all(manifests)
    pods = [item["spec"]["template"]["spec"] for item in objects if item["kind"] == "DaemonSet"]
    containers = [
        item for pod in pods for item in pod["containers"] + pod.get("initContainers", [])
    ]
    probes = (
        item.get(f"{kind}Probe", {}) for item in containers for kind in ("liveness", "readiness")
    )
    return sum(
        60 / int(probe.get("periodSeconds", _DEFAULT_PERIOD)) for probe in probes if "exec" in probe
    )


def main() -> None:
    """Print the exec probes per minute of this checkout, and their ratio to the last release.

    Counting them is enough, because `runc exec` causes nearly all of a probe's cost, whatever it
    runs.
    """
    release = earlier.newest_release()
    show = ["git", "-C", str(build.ROOT), "show", f"{release}:deploy/install.yaml"]
    before = per_minute(subprocess.check_output(show, text=True))
    now = per_minute((build.ROOT / "deploy/install.yaml").read_text())
    print(f"probes: {now:g} a minute, {now / before:.2f} times those of {release}")


if __name__ == "__main__":
    main()
