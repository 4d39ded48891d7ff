"""What a developer sees when a program of this repository is stopped."""

from __future__ import annotations

import pytest

from tools import program


def test_ctrl_c_prints_one_line_and_no_traceback(capsys: pytest.CaptureFixture[str]) -> None:
    def interrupted() -> int:
        raise KeyboardInterrupt

    with pytest.raises(SystemExit) as ended:
        program.run(interrupted)
    assert ended.value.code == 130
    assert capsys.readouterr().err == "stopped\n"


def test_another_broken_pipe_than_the_output_stays_an_error(capfd) -> None:
    def lose_the_guest() -> int:
        raise BrokenPipeError

    with pytest.raises(BrokenPipeError):
        program.run(lose_the_guest)
