"""Ctrl-C can arrive between any two steps of a watch."""

import gc
import itertools
import os
import sys
import threading

from kubectl_bluetooth.cluster.kubectl import Kubectl


def wait_once(step, results):
    """Raise KeyboardInterrupt after this many calls of C functions, where Python handles signals."""
    steps = itertools.count()

    def interrupt(_frame, event, _function):
        if event in ("c_return", "c_exception") and next(steps) == step:
            raise KeyboardInterrupt

    watch = Kubectl().watch("pods", tick=0)
    next(watch)
    # A garbage collection can start at any step. Its callbacks and finalizers would then get the
    # exception, and Python ignores exceptions there.
    gc.disable()
    try:
        sys.setprofile(interrupt)
        next(watch)
        sys.setprofile(None)
    except KeyboardInterrupt:
        results.append("interrupted")
    else:
        results.append("finished")
    finally:
        gc.enable()
    watch.close()


def test_ctrl_c_ends_a_watch_at_every_step_of_its_wait(tmp_path, monkeypatch):
    kubectl = tmp_path / "kubectl"
    kubectl.write_text("#!/bin/sh\nexec tail -f /dev/null\n")
    kubectl.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    results = []
    while "finished" not in results:
        step = len(results)
        thread = threading.Thread(target=wait_once, args=(step, results), daemon=True)
        thread.start()
        thread.join(20)
        assert len(results) > step, f"the watch did not end after Ctrl-C at step {step}"
    assert "interrupted" in results
