"""The libraries have one convention for what is public.

A module is public only if the API reference lists it, and then it has an `__all__`. Every other
path has exactly one part with an underscore, as in `bluezclient._pairing.agent`. Nothing in the
programs is public, so their paths have no underscores.
"""

import ast
import re
from functools import cache
from importlib import import_module
from importlib.util import resolve_name
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LIBRARIES = ("inputid", "bluezclient", "uinputrelay", "draplugin")
PROGRAMS = ("bluetooth_operator", "kubectl_bluetooth", "bluetooth_web")
# The public members of a named tuple, whose underscore only keeps them apart from its fields.
OF_NAMED_TUPLES = {"_asdict", "_field_defaults", "_fields", "_make", "_replace"}
# argparse has no public list of a parser's arguments. One of our classes has the same member.
OF_ARGPARSE = {"_actions"}


@cache
def modules(package):
    """Return the file of each module of a package, by the name of the module."""
    (folder,) = ROOT.glob(f"packages/*/src/{package}")
    files = {}
    for file in sorted(folder.rglob("*.py")):
        name = ".".join(file.relative_to(folder.parent).with_suffix("").parts)
        files[name.removesuffix(".__init__")] = file
    return files


@cache
def nodes(file):
    """Return the nodes of a file's syntax tree that can define or use a name of another module."""
    kinds = (ast.Import, ast.ImportFrom, ast.Attribute, ast.FunctionDef, ast.AsyncFunctionDef)
    kinds += (ast.ClassDef, ast.Name)
    return [node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, kinds)]


def is_private(name):
    return name.startswith("_") and not name.endswith("__")


def underscores(module):
    return sum(is_private(part) for part in module.split("."))


def public_modules(library):
    """Return the modules without an underscore. pytest finds its files by their plain names."""
    return {
        name
        for name, file in modules(library).items()
        if not underscores(name) and not re.fullmatch(r"__main__|conftest|test_\w+", file.stem)
    }


def imports(module, file):
    """Yield the full path of everything that a module imports, and the name that it gets there."""
    parent = module if file.stem == "__init__" else module.rpartition(".")[0]
    for node in nodes(file):
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield alias.name, alias.asname or alias.name
        elif isinstance(node, ast.ImportFrom):
            source = resolve_name("." * node.level + (node.module or ""), parent)
            for alias in node.names:
                yield f"{source}.{alias.name}", alias.asname or alias.name


def library_paths(module, file):
    """Yield each path of another library that a module imports, or reads as `codes.EV_KEY` does."""
    others = set(LIBRARIES) - {module.partition(".")[0]}
    imported_modules = {}
    for path, name in imports(module, file):
        library = path.partition(".")[0]
        if library in others:
            yield path
            if path in modules(library):
                imported_modules[name] = path
    for node in nodes(file):
        if imported_modules and isinstance(node, ast.Attribute):
            owner = ast.unparse(node.value)
            if owner in imported_modules:
                yield f"{imported_modules[owner]}.{node.attr}"


@cache
def public_paths(library):
    paths = public_modules(library) | {f"{library}.__version__"}
    for module in public_modules(library):
        paths |= {f"{module}.{name}" for name in getattr(import_module(module), "__all__", ())}
    return paths


@cache
def private_definitions(file):
    """Return the private names of the functions, classes, variables and attributes of a file."""
    names = set()
    for node in nodes(file):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and is_own(node):
            names.add(node.attr)
    return set(filter(is_private, names))


def is_own(attribute):
    return ast.unparse(attribute.value) in ("self", "cls", "super()")


@pytest.mark.parametrize("library", LIBRARIES)
def test_the_public_modules_are_those_of_the_api_reference(library):
    page = (ROOT / f"docs/reference/python/{library}.md").read_text()
    assert public_modules(library) == set(re.findall(r"^::: (\S+)", page, re.MULTILINE))


@pytest.mark.parametrize("library", LIBRARIES)
def test_each_public_module_lists_its_names_and_each_name_can_be_imported(library):
    for name in public_modules(library):
        module = import_module(name)
        assert "__all__" in vars(module), f"{name} has no __all__"
        assert [member for member in module.__all__ if not hasattr(module, member)] == [], name


@pytest.mark.parametrize("package", LIBRARIES + PROGRAMS)
def test_a_path_has_one_underscore_at_most_and_none_in_a_program(package):
    most = 1 if package in LIBRARIES else 0
    assert [name for name in modules(package) if underscores(name) > most] == []


@pytest.mark.parametrize("package", LIBRARIES + PROGRAMS)
def test_a_package_uses_only_the_public_names_of_other_libraries(package):
    private = [
        f"{module} uses {path}"
        for module, file in modules(package).items()
        for path in library_paths(module, file)
        if path not in public_paths(path.partition(".")[0])
    ]
    assert not private, "\n".join(private)


@pytest.mark.parametrize("package", LIBRARIES + PROGRAMS)
def test_no_module_uses_a_private_member_of_another(package):
    """ruff's SLF001 also rejects this within one module, and PLC2701 allows it within a package."""
    everything = {
        name: file for owner in LIBRARIES + PROGRAMS for name, file in modules(owner).items()
    }
    ours = set().union(*map(private_definitions, everything.values()))
    found = []
    for module, file in modules(package).items():
        for path, _ in imports(module, file):
            source, _, name = path.rpartition(".")
            if source in everything and is_private(name) and path not in everything:
                found.append(f"{module} imports {path}")
        foreign = ours - private_definitions(file) - OF_NAMED_TUPLES - OF_ARGPARSE
        found += [
            f"{module} uses {ast.unparse(node)}"
            for node in nodes(file)
            if isinstance(node, ast.Attribute) and node.attr in foreign and not is_own(node)
        ]
    assert not found, "\n".join(found)
