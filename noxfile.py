"""Every check of this repository, one session each. `./dev test` combines them.

Most sessions share one environment, in which the packages are installed from their source folders.
"""

from __future__ import annotations

import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

import nox

ROOT = Path(__file__).parent
sys.path.insert(0, str(ROOT))
from tools import lock as lock_file  # noqa: E402
from tools.cache import home, key  # noqa: E402
from tools.cache import lock as hold  # noqa: E402

nox.needs_version = ">=2025.2.9"
nox.options.default_venv_backend = "uv"
nox.options.error_on_external_run = True
nox.options.stop_on_first_error = True

PROJECT = nox.project.load_toml(ROOT / "pyproject.toml")
# The oldest and the newest that the packages support.
PYTHONS = ("3.11", "3.15")
# Dependency groups that are not in the shared environment.
SEPARATE = ("build", "dev", "sbom", "workflows")

# Folder of each package -> the packages of this repository that it depends on.
PACKAGES: dict[str, tuple[str, ...]] = {
    "inputid": (),
    "bluezclient": (),
    "uinputrelay": ("inputid",),
    "draplugin": (),
    "operator": ("inputid", "bluezclient", "uinputrelay", "draplugin"),
    "kubectl-bluetooth": (),
    "web": ("draplugin", "kubectl-bluetooth"),
}
# Folder of a package -> the optional dependencies that its tests need.
EXTRAS: dict[str, str] = {"draplugin": "[cel,metrics,testing]", "uinputrelay": "[rumble]"}
FOLDERS = [f"packages/{name}{EXTRAS.get(name, '')}" for name in PACKAGES]
# For uv. The variable of hatch makes packages/uinputrelay/hatch_build.py fail if it cannot compile.
PINNED = {**lock_file.for_uv(), "HATCH_BUILD_HOOK_ENABLE_CUSTOM": "true"}
SHARED = ROOT / ".nox" / "shared"
BUILT = ROOT / ".nox" / "wheels"
# pytest loads these plugins by name, so no code imports them.
DEPTRY_IGNORES = "DEP002=pytest-asyncio|pytest-timeout"
UNIT = "not (lab or api or cluster or vm or oracles or images or release)"
SLOWEST = ("--durations=20", "--durations-min=5")
# Each worker imports all tests, so more workers than cores only add work.
PARALLEL = (f"--numprocesses={min(os.cpu_count() or 1, 8)}", "--dist=worksteal")


def group(name: str) -> list[str]:
    """Return the requirements of one dependency group in pyproject.toml."""
    return list(nox.project.dependency_groups(PROJECT, name))


@cache
def shared_environment(session: nox.Session) -> dict[str, str]:
    """Create the shared environment unless it is up to date, and return its variables."""
    inputs = [
        *(ROOT / "pyproject.toml", *sorted(ROOT.glob("packages/*/pyproject.toml"))),
        lock_file.FILE,
        # An editable installation does not follow changes of these.
        ROOT / "packages/draplugin/src/_draplugin_pytest.py",
        ROOT / "packages/uinputrelay/src/uinputrelay/_forwarding/forward.c",
    ]
    done = SHARED / f"done-{key(f'{ROOT} {sys.version} {lock_file.is_ignored()}', *inputs)}"
    compiled = ROOT / "packages/uinputrelay/src/uinputrelay/_forwarding/forward.so"
    SHARED.parent.mkdir(exist_ok=True)
    with hold(SHARED.with_suffix(".lock")):  # ./dev runs several sessions at the same time
        if not (done.exists() and compiled.exists()):
            _install_shared(session)
            done.touch()
    return {"PATH": f"{SHARED}/bin:{os.environ['PATH']}", "VIRTUAL_ENV": str(SHARED)}


def _install_shared(session: nox.Session) -> None:
    session.log("Installing the Python packages")
    venv = ("uv", "venv", "--quiet", "--clear", f"--python={sys.executable}")
    session.run(*venv, SHARED, log=False)
    groups = [f"--group={name}" for name in PROJECT["dependency-groups"] if name not in SEPARATE]
    install = ("uv", "pip", "install", "--quiet", f"--python={SHARED}")
    editable = [f"--editable={folder}" for folder in (".", *FOLDERS)]
    session.run(
        *install, "--refresh-package=uinputrelay", *groups, *editable, env=PINNED, log=False
    )


def run(session: nox.Session, program: str, *arguments: str | Path, **variables: str) -> None:
    """Run a program of the shared environment."""
    environment = shared_environment(session) | variables
    session.run(SHARED / "bin" / program, *arguments, env=environment, external=True)


_built: dict[str, str] = {}


def _build(session: nox.Session, name: str, source: Path, out: Path) -> str:
    """Build a source archive and from that a wheel. Return the wheel as a requirement."""
    command = ("uv", "build", "--quiet", "--clear", f"--out-dir={out}")
    session.run(*command, source, external=True, env=PINNED)
    (wheel,) = out.glob("*.whl")
    return f"{wheel}{EXTRAS.get(name, '')}"


def wheels(session: nox.Session, *names: str) -> list[str]:
    """Return wheels of these packages as requirements. Each is built once in a run of nox."""

    def build(name: str) -> str:
        return _build(session, name, ROOT / "packages" / name, BUILT / name)

    missing = [name for name in names if name not in _built]
    with ThreadPoolExecutor() as pool:
        _built.update(zip(missing, pool.map(build, missing), strict=True))
    return [_built[name] for name in names]


def oldest_siblings(session: nox.Session, package: str) -> list[str]:
    """Return wheels of the oldest versions of the other packages that this package allows."""
    with TemporaryDirectory() as folder:
        run(session, "python", "-m", "tools.oldest_siblings", package, folder)
        earlier = {
            source.name: _build(session, source.name, source, BUILT / f"oldest-{source.name}")
            for source in Path(folder).iterdir()
        }
    current = [name for name in PACKAGES[package] if name not in earlier]
    return [*earlier.values(), *wheels(session, *current)]


@nox.session(venv_backend="none", tags=["units"])
def lint(session: nox.Session) -> None:
    """Check style, shell scripts, layers, declared dependencies, and changelog fragments."""
    run(session, "ruff", "check", ".", "dev")
    run(session, "ruff", "format", "--check", ".", "dev")
    run(session, "python", "-m", "tools.shell_scripts")
    run(session, "lint-imports")
    for name in PACKAGES:
        folder = f"packages/{name}"
        deptry = ("deptry", "--config", f"{folder}/pyproject.toml")
        run(session, *deptry, "--per-rule-ignores", DEPTRY_IGNORES, f"{folder}/src")
        towncrier = (SHARED / "bin/towncrier", "build", "--draft", "--version", "next")
        session.run(*towncrier, "--dir", folder, silent=True)


@nox.session(venv_backend="none", tags=["units"])
def types(session: nox.Session) -> None:
    """Run mypy in strict mode on all code except tests."""
    sources = [f"packages/{name}/src" for name in PACKAGES]
    programs = ("noxfile.py", "packages/uinputrelay/hatch_build.py", "tools", "harness", "demo")
    run(session, "mypy", "--cache-dir", home().absolute() / "mypy", *sources, *programs)


@nox.session(venv_backend="none", default=False)
def units(session: nox.Session) -> None:
    """Run all unit tests on all processors."""
    run(session, "pytest", "-q", "-m", UNIT, *PARALLEL, *SLOWEST, *session.posargs)


@nox.session(venv_backend="none", default=False)
def coverage(session: nox.Session) -> None:
    """Print the line and branch coverage of each package's unit tests. No minimum is enforced."""
    try:
        run(
            session,
            "pytest",
            "-q",
            "-m",
            UNIT,
            *PARALLEL,
            "--cov",
            "--cov-report=",
            *session.posargs,
        )
    finally:
        run(session, "python", "-m", "tools.branch_coverage")


@nox.session(name="pytest", venv_backend="none", default=False)
def any_tests(session: nox.Session) -> None:
    """Run the tests that the arguments select, whatever they need: `-- -k NAME`."""
    run(session, "pytest", "-v", "--lab=require", *SLOWEST, *session.posargs)


def _environment(session: nox.Session, name: str, version: str) -> dict[str, str]:
    """Create an empty environment with this version of Python, and return its variables."""
    python = sys.executable
    if not sys.version.startswith(f"{version}."):
        find = (SHARED / "bin/python", "-m", "tools.conda", f"python{version}", "-c")
        code = "import sys; print(sys.executable)"
        variables = shared_environment(session)
        python = str(session.run(*find, code, env=variables, silent=True, stderr=None)).strip()
    folder = ROOT / ".nox" / f"{name}-{version}"
    session.run("uv", "venv", "--quiet", "--clear", f"--python={python}", folder)
    return {"PATH": f"{folder}/bin:{os.environ['PATH']}", "VIRTUAL_ENV": str(folder)}


def _test_alone(session: nox.Session, venv: dict[str, str], package: str, *ignored: str) -> None:
    """Run pytest in the source archive that `wheels` has built, outside of the repository."""
    (archive,) = (BUILT / package).glob("*.tar.gz")
    options = [f"--ignore=tests/{name}" for name in ignored]
    with TemporaryDirectory() as folder:
        session.run("tar", "-xf", archive, "-C", folder, "--strip-components=1", external=True)
        with session.chdir(folder):
            session.run(f"{venv['VIRTUAL_ENV']}/bin/pytest", *options, *session.posargs, env=venv)


@nox.session(venv_backend="none", tags=["units"])
@nox.parametrize("package", [nox.param(name, id=name) for name in PACKAGES])
def tests(session: nox.Session, package: str) -> None:
    """Test one package's source archive with the oldest Python and siblings, then the newest."""
    peers = group("kubectl") if package == "draplugin" else ()
    tools = (f"--group=packages/{package}/pyproject.toml:test", *peers)
    siblings = (oldest_siblings(session, package), wheels(session, *PACKAGES[package]))
    for version, others in zip(PYTHONS, siblings, strict=True):
        venv = _environment(session, f"tests-{package}", version)
        # uv asks no index for a package whose file is on the command line.
        requirements = (*tools, *wheels(session, package), *others)
        session.run("uv", "pip", "install", "--quiet", *requirements, env=venv | PINNED)
        _test_alone(session, venv, package)


@nox.session(name="tests-oldest", venv_backend="none", tags=["units"])
def tests_oldest(session: nox.Session) -> None:
    """Run draplugin's unit tests with the oldest dependencies that it allows."""
    venv = _environment(session, "tests-oldest", PYTHONS[0])
    install = ("uv", "pip", "install", "--quiet")
    tools = (*group("test"), *group("kubectl"))
    session.run(*install, *tools, env=venv | PINNED)
    # uv keeps what is installed if it is in the range, so the tools of the tests stay pinned.
    oldest = ("--resolution=lowest-direct", "--all-extras", "--reinstall-package=pyyaml")
    session.run(*install, *oldest, "-r", "packages/draplugin/pyproject.toml", env=venv)
    session.run(*install, "--no-deps", *wheels(session, "draplugin"), env=venv)
    session.run("uv", "pip", "freeze", env=venv)
    _test_alone(session, venv, "draplugin", "api_values", "cel", "explain")


def _run_marked(session: nox.Session, *markers: str) -> None:
    """Run the tests that have one of these markers. The harness builds what these tests need."""
    selection = ("-m", f"({' or '.join(markers)}) and not release")
    files = [f"--files-with={marker}" for marker in markers]
    run(session, "pytest", "-v", *selection, *files, "--lab=require", *SLOWEST, *session.posargs)


@nox.session(venv_backend="none", tags=["builds"])
def builds(session: nox.Session) -> None:
    """Build the root file system of the virtual machine, Kubernetes, and the container images."""
    run(session, "python", "-m", "harness.builds")


@nox.session(name="builds-testing", venv_backend="none", tags=["builds"])
def builds_testing(session: nox.Session) -> None:
    """Run the builds with the guest from Debian testing, which most shards use."""
    run(session, "python", "-m", "harness.builds", "--root=forky")


@nox.session(venv_backend="none", default=False)
def kubernetes(session: nox.Session) -> None:
    """Download the newest Kubernetes, or else compile it."""
    run(session, "python", "-m", "harness.cluster", "build")


@nox.session(name="fastest-guest", venv_backend="none", default=False)
def fastest_guest(session: nox.Session) -> None:
    """Write to `-- FILE` whether KVM, User-Mode Linux or only emulation can run a guest here."""
    run(session, "python", "-m", "harness.vm", "fastest", *session.posargs)


@nox.session(venv_backend="none", tags=["units"])
def docs(session: nox.Session) -> None:
    """Build the manual as a website, and fail if a link is broken. `-- serve` shows it."""
    source = ROOT / ".nox" / "manual"
    shutil.rmtree(source, ignore_errors=True)
    run(session, "python", "-m", "tools.manual", source)
    command = session.posargs or ("build", "--strict")
    run(session, "zensical", *command, f"--config-file={source}/mkdocs.yml")
    if not session.posargs:
        run(session, "python", "-m", "tools.api_reference", source / "site")
        session.log(f"The first page is {source}/site/index.html")


@nox.session(venv_backend="none", tags=["api"])
def api(session: nox.Session) -> None:
    """Run the tests that need a Kubernetes control plane and no virtual machine."""
    _run_marked(session, "api")


@nox.session(name="update-test", venv_backend="none", default=False)
def update_test(session: nox.Session) -> None:
    """Update the newest release and roll it back while a pod plays. `-- COMMIT` is only updated."""
    tests = "tests/contract/installations/test_update.py"
    if session.posargs:
        tests += "::test_a_pod_keeps_its_pad_in_an_update"
    test = ("pytest", "-v", "--lab=require", tests)
    run(session, *test, EARLIER_RELEASE="".join(session.posargs))


@nox.session(venv_backend="none", default=False)
def oracles(session: nox.Session) -> None:
    """Compare draplugin with Kubernetes' own code, which takes minutes to build the first time."""
    run(session, "pytest", "-v", "--shard=oracles", *SLOWEST, *session.posargs)


@nox.session(name="follow-kubernetes", venv_backend="none", default=False)
def follow_kubernetes(session: nox.Session) -> None:
    """Move to a Kubernetes release, `-- 1.38.0`, and compare draplugin with it: session oracles."""
    run(session, "python", "-m", "harness.cluster.binaries.follow", *session.posargs)
    session.notify("oracles", posargs=())


@nox.session(venv_backend="none", default=False)
def demo(session: nox.Session) -> None:
    """Run the end-to-end scenario and print each step. `-- --keep` stays up afterwards."""
    run(session, "python", "-m", "demo", *session.posargs)


@nox.session(default=False, venv_backend="none")
def images(session: nox.Session) -> None:
    """Build the container images without a daemon and write OCI archives to the cache."""
    session.run("python3", "-m", "tools.images", *session.posargs)


@nox.session(default=False)
def sbom(session: nox.Session) -> None:
    """List the packages in each image as CycloneDX, in a file beside its archive."""
    session.install(*group("sbom"), env=PINNED)
    session.run("python", "-m", "tools.images.sbom")


# Names of this repository's packages, which are not on PyPI.
OWN = ("bluetooth-operator", "bluetooth-web", *(name for name in PACKAGES if name != "operator"))


@nox.session(default=False, venv_backend="none")
def lock(session: nox.Session) -> None:
    """Pin the packages of the checks, and of each image. `-- --upgrade` takes the newest."""
    own = [f"--no-emit-package={name}" for name in OWN]
    pin = ("uv", "pip", "compile", "--quiet", *own, *session.posargs)
    header = {"UV_CUSTOM_COMPILE_COMMAND": "./dev nox -s lock"}
    groups = [f"--group={name}" for name in PROJECT["dependency-groups"]]
    packages = ROOT / ".nox" / "packages.in"
    packages.parent.mkdir(exist_ok=True)
    packages.write_text("\n".join(f"./{folder}" for folder in FOLDERS))
    every_python = ("--universal", f"--python-version={PYTHONS[0]}", "--no-annotate")
    session.run(
        *pin, *every_python, *groups, f"--output-file={lock_file.FILE}", packages, env=header
    )
    # The platform only selects the dependencies; the hashes are those of all platforms.
    target = ("--python-version=3.13", "--python-platform=linux", "--generate-hashes")
    for source in sorted(Path("deploy/images").rglob("requirements.in")):
        excludes = [f"--excludes={path}" for path in source.parent.glob("excludes.txt")]
        output = f"--output-file={source.with_suffix('.txt')}"
        session.run(*pin, *target, *excludes, output, source, env=header)


@nox.session(name="control-plane", venv_backend="none", default=False)
def control_plane(session: nox.Session) -> None:
    """Run a Kubernetes control plane until Ctrl-C, for use with kubectl or another client."""
    run(session, "python", "-m", "harness.cluster", *session.posargs)


@nox.session(default=False)
def protos(session: nox.Session) -> None:
    """Check that the committed gRPC code is what the generator makes of the .proto files."""
    session.run("python", "packages/draplugin/tools/protos.py", "--check", *session.posargs)


@nox.session(venv_backend="none", default=False)
def manifests(session: nox.Session) -> None:
    """Generate deploy/install.yaml and the other manifests for `kubectl apply -f`."""
    run(session, "python", "-m", "tools.render_manifests")


@nox.session(venv_backend="none", default=False)
def release(session: nox.Session) -> None:
    """Check a release and print the commands that push its tags; `-- --publish` runs them."""
    folders = ("tests/repository", "tests/deploy", "tests/releases", "tests/stored", "tools")
    run(session, "pytest", "-q", "-m", UNIT, *folders)
    run(session, "python", "-m", "tools.release", *session.posargs)


@nox.session(default=False)
def package(session: nox.Session) -> None:
    """Build everything that a tag releases into dist/: `-- operator-0.4.0`."""
    session.install(
        *group("sbom"), *group("docs"), *group("publish"), "py-rattler", "pyyaml", env=PINNED
    )
    session.run("python", "-m", "tools.publishing", "package", *session.posargs)


@nox.session(venv_backend="none", default=False)
def publish(session: nox.Session) -> None:
    """Upload what the session `package` has built: `-- operator-0.4.0`."""
    run(session, "python", "-m", "tools.publishing", "publish", *session.posargs)


@nox.session(name="stored-samples", venv_backend="none", default=False)
def stored_samples(session: nox.Session) -> None:
    """Add a sample to tests/stored for each new shape of data that the code writes."""
    run(session, "python", "-m", "tools.compatibility", "samples")


@nox.session(venv_backend="none", default=False)
def interface(session: nox.Session) -> None:
    """List the flags, JSON keys, metrics, fields and Helm values in tests/releases."""
    run(session, "python", "-m", "tools.compatibility", "interface")


@nox.session(name="record-release", venv_backend="none", default=False)
def record_release(session: nox.Session) -> None:
    """Replace the examples in tests/releases, and close the stored samples of this version."""
    run(session, "python", "-m", "tools.compatibility", "samples")
    run(session, "python", "-m", "tools.compatibility", "examples")


@nox.session(default=False)
def workflows(session: nox.Session) -> None:
    """Check the files in .github with actionlint and zizmor."""
    session.install(*group("workflows"), env=PINNED)
    session.run("zizmor", "--offline", ".github")
    run(session, "python", "-m", "tools.conda", "actionlint")


@nox.session(venv_backend="none", default=False)
def reference(session: nox.Session) -> None:
    """Generate docs/reference and schemas/ from the CRDs, and the other generated pages."""
    run(session, "python", "-m", "tools.reference")
    run(session, "python", "-m", "tools.schemas")
    run(session, "python", "-m", "tools.bluez_properties")
    run(session, "python", "-m", "harness.bluetooth.controllers.page")


@nox.session(venv_backend="none", default=False)
def picture(session: nox.Session) -> None:
    """Run `pair`, `use` and `kubectl logs` in the lab, and draw the output as docs/terminal.svg."""
    results = ROOT / ".nox" / "picture"
    shutil.rmtree(results, ignore_errors=True)
    test = ("tests/contract/play/test_picture.py", "--lab=require", f"--lab-results={results}")
    run(session, "pytest", "-v", *test, *session.posargs)
    run(session, "python", "-m", "tools.picture", results / "transcript.json", "docs/terminal.svg")


@nox.session(venv_backend="none", default=False)
def bench(session: nox.Session) -> None:
    """Run the benchmarks and print their results."""
    for package, name in (
        ("inputid", "bench"),
        ("bluezclient", "adverts"),
        ("draplugin", "prepare"),
        ("draplugin", "idle"),
        ("kubectl-bluetooth", "commands"),
        ("operator", "load"),
        ("operator", "passes"),
        ("operator", "prepare"),
    ):
        run(session, "python", f"packages/{package}/benchmarks/{name}.py", *session.posargs)
    for name in ("relay", "wake", "rumble", "hidraw", "busy"):
        command = ("python", f"packages/uinputrelay/benchmarks/bench_{name}.py")
        # With icount the guest's CPU time does not depend on the host, but the elapsed time does:
        # bench_relay.py can need more than the 10 minutes after which a program is otherwise ended.
        lab = ("python", "-m", "harness.vm", "--root=forky", "run", "--timeout=3600")
        run(session, *lab, "--", *command, LAB_ACCEL="icount")
    run(session, "python", "packages/operator/benchmarks/memory.py")
    run(session, "pytest", "-qs", "--lab=require", "tests/contract/pods/test_memory.py")
    run(session, "python", "packages/operator/benchmarks/fleet.py")
    run(session, "python", "-m", "tools.images", "--sizes")
    run(session, "python", "-m", "tools.images.probes")
