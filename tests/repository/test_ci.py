"""What .ci/run runs, with a stand-in for ./dev that advances the clock of the shell."""

import subprocess
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[2] / ".ci/run"
COMMANDS = ["test", "test all main-path", "test all host", "test all stories"]


def run(folder, minutes, failing=""):
    """Run the script, and return its exit status and the lines that it prints.

    `minutes` says how long each of its first three commands takes. The command `failing` fails.
    """
    stand_in = f"""
        minutes=({" ".join(map(str, minutes))} 0)
        count=0
        function ./dev {{
            echo "$*"
            SECONDS=$((SECONDS + 60 * minutes[count++]))
            [ "$*" != "{failing}" ]
        }}
    """
    command = ["bash", "-c", stand_in + SCRIPT.read_text(), folder / "run"]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    return done.returncode, done.stdout.splitlines()


@pytest.mark.parametrize("minutes", [(5, 8, 12), (7, 40, 12), (7, 12, 27)], ids=str)
def test_it_begins_with_the_command_of_the_readme_and_runs_every_shard_that_fits(tmp_path, minutes):
    assert run(tmp_path, minutes) == (0, COMMANDS)


@pytest.mark.parametrize("minutes", [(10, 15, 45), (7, 60, 12), (7, 12, 29)], ids=str)
def test_it_says_that_it_skips_the_stories_if_they_may_exceed_the_limit(tmp_path, minutes):
    status, lines = run(tmp_path, minutes)
    assert (status, lines[:3]) == (0, COMMANDS[:3])
    assert lines[3].startswith("SKIPPED: the shard stories, because")
    assert COMMANDS[3] not in lines


@pytest.mark.parametrize("failing", COMMANDS)
def test_each_failure_ends_it(tmp_path, failing):
    assert run(tmp_path, (1, 1, 1), failing) == (1, COMMANDS[: COMMANDS.index(failing) + 1])
