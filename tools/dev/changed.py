"""`./dev test changed`: choose the tests that a change can affect, and say why.

It chooses among the shards and the parts of the tier full, and this module calls both shards.
"""

from __future__ import annotations

import argparse
import os
from collections import defaultdict
from collections.abc import Collection, Iterable

from . import differences, git, lab, passes, plan, subjects
from .shards import groups
from .steps import fail

_DESCRIPTION = """Run the shards and the parts of the tier full that prove the subjects of the changed
files. One that has already passed on this machine with these files as they are now is left out."""
_COMMIT = """the last commit before the change; the default is where this branch has left its
upstream branch, or HEAD if it has none"""

# The reason why a shard is chosen, usually a subject -> the changed files for that reason.
_Reasons = dict[str, list[str]]


def shards_to_run(arguments: list[str]) -> list[str]:
    """Print which shards the change affects, and return those that have to run now."""
    parser = argparse.ArgumentParser(prog="./dev test changed", description=_DESCRIPTION)
    parser.add_argument("commit", metavar="COMMIT", nargs="?", help=_COMMIT)
    parser.add_argument("--dry-run", action="store_true", help="only say what would run")
    options = parser.parse_args(arguments)
    if not git.is_clone():
        fail(git.not_a_clone())
    base = _base(options.commit)
    paths = differences.since(base)
    if not paths:
        fail(
            f"no file differs from {base[:8]}. Name the last commit before your change, such as:"
            " ./dev test changed HEAD~3"
        )
    print(f"Changed files since {base[:8]}: {len(paths)}")
    reworded = {path for path in paths if differences.is_only_wording(path, base)}
    if reworded:
        print(f"Only comments or prose have changed in {_some(reworded)}.")
    affected = {path: subjects.affected_shards(path) for path in sorted(paths - reworded)}
    _print_files_without_shards([path for path, names in affected.items() if not names])
    chosen = _choose(affected)
    _print_time(chosen)
    return [] if options.dry_run else chosen


def _base(named: str | None) -> str:
    """Return the hash of the commit with which the working tree is compared."""
    # With a named branch that has moved on, only the changes of this branch should count.
    base = git.output("merge-base", "--end-of-options", named or "@{upstream}", "HEAD")
    if not base and not named:
        base = git.output("rev-parse", "--verify", "HEAD")
    return base or fail(f'git knows no commit "{named or "HEAD"}" in the history of this folder')


def _print_files_without_shards(paths: list[str]) -> None:
    by_subject = defaultdict(list)
    for path in paths:
        by_subject[subjects.subject_of(path)].append(path)
    for subject, files in by_subject.items():
        if subject is not None:
            print(f'The subject "{subject}" needs no shard: {_some(files)}.')
    for path in by_subject.get(None, ()):
        print(f"WARNING: {path} belongs to no subject. Add it to tests/subjects.toml.")


def _choose(affected: dict[str, dict[str, str]]) -> list[str]:
    """Print each affected shard with its reasons, and return those that have not passed yet."""
    chosen = []
    for name in groups():
        reasons: _Reasons = defaultdict(list)
        for path, names in affected.items():
            if name in names:
                reasons[names[name]].append(path)
        if not reasons:
            continue
        if _has_passed(name, [path for paths in reasons.values() for path in paths]):
            print(f"  {name:17} is left out, because it has {passes.describe(name)}")
            continue
        chosen.append(name)
        texts = (f"{reason} ({_some(paths)})" for reason, paths in reasons.items())
        print(f"  {name:17} for {', and for '.join(texts)}")
    return chosen


def _has_passed(shard: str, paths: Iterable[str]) -> bool:
    """Return whether a shard has passed on a commit that contains these files as they are now."""
    passed = passes.last(shard)
    if passed is None or passed.has_changes or git.read("cat-file", "-e", passed.commit) is None:
        return False
    edited = differences.since(passed.commit).intersection(paths)
    return all(differences.is_only_wording(path, passed.commit) for path in edited)


def _print_time(chosen: list[str]) -> None:
    if not chosen:
        print('Nothing has to run beside "./dev test" and "./dev test ci".')
        return
    uml = os.environ.get(lab.ACCEL, lab.UML) == lab.UML
    minutes = plan.minutes(chosen, uml=uml, cores=len(os.sched_getaffinity(0)))
    print(f"Together they take roughly {minutes:.0f} minutes, with warm caches and without KVM.")
    print(f"To run only some of them: ./dev test long {chosen[0]}", flush=True)


def _some(paths: Collection[str]) -> str:
    """Return the first path, and how many others there are."""
    return min(paths) if len(paths) == 1 else f"{min(paths)} and {len(paths) - 1} more"
