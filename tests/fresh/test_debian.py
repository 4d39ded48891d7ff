"""`./dev` from a clean clone of the last commit, on a Debian that has only git and python3."""

import subprocess

import pytest

from harness import fresh

pytestmark = [pytest.mark.release("debian"), pytest.mark.timeout(3600)]


def run(system, typed, user=0, *, status=0):
    """Return the last line of the output."""
    done = subprocess.run(
        system.command(typed, user),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    print(f"$ {typed}\n{done.stdout}")
    assert done.returncode == status
    return done.stdout.splitlines()[-1]


def test_root_sets_up_debian_13_and_the_quick_tests_pass():
    with fresh.system("trixie") as system:
        assert run(system, "./dev setup") == "dev: all tools are installed"
        run(system, "./dev test")
        run(system, "./dev setup arm64 browser stock-node")


def test_a_user_of_debian_testing_follows_the_messages_and_the_quick_tests_pass():
    with fresh.system("testing", owner=fresh.USER) as system:
        command = run(system, "./dev test all", fresh.USER, status=1).rpartition(": ")[2]
        remedy = run(system, command, fresh.USER, status=1).rpartition("run: ")[2]
        run(system, f"{remedy.replace('sudo ', '')} --yes")
        run(system, command, fresh.USER)
        assert run(system, "./dev setup") == "dev: all tools are installed"
