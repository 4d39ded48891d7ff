"""The name by which the plugin and the page show a radio."""

import pytest
from kubectl_bluetooth.model.kinds.adapters import Adapter


@pytest.mark.parametrize(
    ("alias", "label"), [("", "attic"), ("Nintendo", "attic"), ("Nintendo 2", "Nintendo 2")]
)
def test_radios_with_a_switch_controller_can_be_told_apart(alias, label):
    status = {"node": "attic", "alias": alias or "Nintendo"}
    item = {"metadata": {"name": "04-4a-69-66-92-27"}, "spec": {"alias": alias}, "status": status}
    assert Adapter.parse(item).label == label
