"""A variable of the environment is checked like its flag, and an empty one is unset."""

import pytest
from bluetooth_operator import __main__, config

NAMES = ("POD_NAMESPACE", "BOND_KEYS", "METRICS_ADDRESS", "LOG_FORMAT", "LIKEN_STATUS")


def test_empty_variables_are_unset(monkeypatch):
    for name in NAMES:
        monkeypatch.setenv(name, "")
    monkeypatch.setenv("NODE_NAME", "attic\n")
    parsed = __main__._parser().parse_args(["run"])
    assert (config.from_arguments(parsed), parsed.log_format) == (
        config.Config(node="attic"),
        "text",
    )


@pytest.mark.parametrize("name", sorted({*NAMES, "NODE_NAME"} - {"BOND_KEYS"}))
def test_a_wrong_value_is_refused(name, monkeypatch, capsys):
    monkeypatch.setenv(name, "$(VALUE)")
    with pytest.raises(SystemExit, match="2"):
        __main__._parser().parse_args(["run"])
    assert "'$(VALUE)' is n" in capsys.readouterr().err
