"""What `kubectl bluetooth test` advises if a StatefulSet has the device."""

import pytest
from kubectl_bluetooth.commands.test import command
from kubectl_bluetooth.model.kinds.peripherals import Peripheral


class Namespace:
    """Stands for kubectl in a namespace with one StatefulSet and its pod."""

    def __init__(self, when_scaled):
        owner = {"kind": "StatefulSet", "name": "game", "controller": True}
        metadata = {"namespace": "games", "name": "game-0", "ownerReferences": [owner]}
        policy = {"whenScaled": when_scaled}
        self.objects = {
            "pod": {"kind": "Pod", "metadata": metadata},
            "statefulset": {
                "kind": "StatefulSet",
                "metadata": {"namespace": "games", "name": "game"},
                "spec": {"replicas": 1, "persistentVolumeClaimRetentionPolicy": policy},
            },
        }

    def without_namespace(self):
        return self

    def with_namespace(self, _name):
        return self

    def get(self, kind, _name):
        return self.objects[kind]


@pytest.mark.parametrize(
    ("when_scaled", "advised", "not_advised"),
    [
        ("Retain", "kubectl scale statefulset/game -n games --replicas=0", "kubectl patch"),
        ("Delete", "kubectl patch statefulset/game -n games", "kubectl scale"),
    ],
)
def test_scaling_down_is_advised_only_if_the_volumes_stay(when_scaled, advised, not_advised):
    device = Peripheral.parse({"metadata": {"name": "pad"}, "status": {"pods": ["games/game-0"]}})
    advice = "\n".join(command._how_to_stop(Namespace(when_scaled), device))
    assert advised in advice
    assert not_advised not in advice
