"""What lint and `draplugin cel` say about the name of an attribute in place of a domain."""

import json

import pytest
from draplugin._cli import main
from draplugin.explain import _domains
from draplugin.explain._lint import Context, lint
from draplugin.explain.spelling import Spelling

from .test_explain import CLASS, DRIVER, claim, device, selector, slice_of
from .test_lint import DRIVER_CHECK, in_class

A = f'device.attributes["{DRIVER}"]'
C = f'device.capacity["{DRIVER}"]'


@pytest.fixture(autouse=True)
def installed_driver(monkeypatch):
    drivers = {"pads.example.com": Spelling({"rumble": lambda value: value})}
    monkeypatch.setattr(_domains, "installed", lambda: drivers)


def findings(obj, *others):
    report = lint(obj, Context.of(others))
    return [*report.errors, *(it for it in report.warnings if it.reason == "NameAsDomain")]


REFUSED = [
    ('device.attributes["joystick"] == true', f"{A}.joystick == true"),
    ("device.attributes.joystick", f"{A}.joystick"),
    ("!device.attributes['x']", f"!{A}.x"),
    ('"a" != device.attributes["x"]', f'"a" != {A}.x'),
    ("device.attributes.x > 3 && device.attributes.y", f"{A}.x > 3 && {A}.y"),
    ('device.attributes["x"].startsWith("a")', f'{A}.x.startsWith("a")'),
    ('device.attributes["x"] in ["a", "b"]', f'{A}.x in ["a", "b"]'),
    ('device.attributes["x"] ? true : false', f"{A}.x ? true : false"),
    ('device.attributes[?"x"].orValue(false)', f"{A}.?x.orValue(false)"),
    ('device.attributes["in"] == 1', f'{A}["in"] == 1'),
    (f'device.attributes["{DRIVER}.x"] == 1', f"{A}.x == 1"),
    (f'device.attributes["{DRIVER}"] == 1', f"{A}.NAME == 1"),
    ('device.attributes["a.example/x"] == 1', 'device.attributes["a.example"].x == 1'),
    ("cel.bind(x, device.attributes.x, x > 1 && x < 4)", f"cel.bind(x, {A}.x, x > 1 && x < 4)"),
    (
        'device.capacity["memory"].isLessThan(quantity("1Gi"))',
        f'{C}.memory.isLessThan(quantity("1Gi"))',
    ),
]
ACCEPTED = [
    ("has(device.attributes.model)", f"has({A}.model)"),
    ('"model" in device.attributes', f'"model" in {A}'),
    ('device.attributes["model"].string == "a"', f'{A}.model == "a"'),
]


@pytest.mark.parametrize(
    ("written", "meant", "reason"),
    [*((*it, "FieldValueInvalid") for it in REFUSED), *((*it, "NameAsDomain") for it in ACCEPTED)],
)
def test_lint_corrects_a_name_in_place_of_a_domain(written, meant, reason):
    (finding,) = findings(claim(**selector(written)), CLASS, slice_of("n", device("a")))
    assert finding.reason == reason
    assert "is a domain" in finding.message
    assert "overload" not in finding.message
    assert finding.message.endswith(f"; write: {meant}")
    assert findings(claim(**selector(meant)), CLASS) == []


@pytest.mark.parametrize(
    "expression",
    [
        *(f"{A}.x == 1", f"{A}.string == 'a'", f"size({A}) > 0", f"{A}[1] == 1", f"1 in {A}"),
        *(f'"{DRIVER}" in device.attributes', '"gpu" in device.attributes', f"{A}.x == nope"),
        *('device.attributes["gpu"].x == 1', 'device.attributes["a.b"].version == 1', "a ==="),
    ],
)
def test_a_domain_that_is_used_as_a_domain_is_not_corrected(expression):
    assert "is a domain" not in str(findings(in_class(DRIVER_CHECK, expression)))


OTHER_DOMAIN = slice_of("n", device("a", attributes={"pci.example.com/root": {"int": 1}}))


@pytest.mark.parametrize(
    ("before", "name", "others", "domain"),
    [
        ("", "x", [], "DRIVER"),
        ("", "rumble", [], "pads.example.com"),
        ("", "x", [CLASS], DRIVER),
        ("", "model", [slice_of("n", device("a"))], DRIVER),
        ("", "root", [CLASS, OTHER_DOMAIN], "pci.example.com"),
        ('device.driver == "d" && ', "model", [slice_of("n", device("a"))], "d"),
        ('device.driver != "d" && ', "x", [], "DRIVER"),
    ],
)
def test_the_domain_is_named_if_it_is_known(before, name, others, domain):
    (error,) = findings(claim(**selector(f"{before}device.attributes.{name} == 1")), *others)
    assert error.message.endswith(f'device.attributes["{domain}"].{name} == 1')
    assert ("replace DRIVER" in error.message) == (domain == "DRIVER")


def test_another_error_is_not_hidden():
    (error,) = findings(in_class(DRIVER_CHECK, 'device.capacity["memory"] > 5'))
    assert "another error remains: found no matching overload for '_>_'" in error.message


@pytest.mark.parametrize("options", [[], ["--new"], ["--server", "1.34"]])
@pytest.mark.parametrize(("written", "meant"), [*REFUSED[:2], *ACCEPTED])
def test_the_command_cel_corrects_it_too(tmp_path, capsys, options, written, meant):
    file = tmp_path / "device.json"
    file.write_text(json.dumps({"driver": DRIVER, "attributes": {"model": {"string": "a"}}}))
    main(["cel", *options, "-e", written, "-d", str(file)])
    output = capsys.readouterr()
    assert (json.loads(output.out)["compile_error"] or output.err.strip()).endswith(meant)
