"""What a program has to load for each part of draplugin."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import draplugin
import pytest

LIGHT_IMPORTS = {
    "draplugin": ("aiohttp", "grpc", "kubernetes", "yaml"),
    "draplugin.kube": ("grpc", "kubernetes", "yaml"),
    "draplugin.api": ("aiohttp", "grpc", "kubernetes"),
    "draplugin.driver._plugin": ("kubernetes", "yaml", "draplugin.cel"),
    "draplugin._cli": ("aiohttp", "asyncio", "grpc", "kubernetes", "draplugin.driver"),
}


@pytest.mark.parametrize(("module", "unused"), LIGHT_IMPORTS.items(), ids=LIGHT_IMPORTS)
def test_a_module_does_not_load_packages_that_it_does_not_need(
    module: str, unused: tuple[str, ...]
) -> None:
    code = f"import sys, {module}; print(*(name for name in {unused} if name in sys.modules))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.split() == []


def test_lint_and_cel_need_no_optional_package(tmp_path: Path) -> None:
    manifest = tmp_path / "class.json"
    manifest.write_text(
        '{"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass", "metadata": {"name": "pads"}}'
    )
    code = """if True:
        import sys
        for name in ("re2", "prometheus_client", "cryptography", "pytest"):
            sys.modules[name] = None
        from draplugin._cli import main
        sys.exit(main(["lint", sys.argv[1]]) or main(["cel", "-e", "true"]))
    """
    subprocess.run([sys.executable, "-c", code, str(manifest)], check=True)


def test_an_unknown_name_is_an_attribute_error() -> None:
    with pytest.raises(AttributeError, match="has no attribute 'missing'"):
        _ = draplugin.missing  # type: ignore[attr-defined]
