"""`explain` reads a cluster even if a proxy hides its version."""

from unittest.mock import AsyncMock

import pytest
from draplugin._cli.cluster import _version
from draplugin.cel._environment import NEWEST
from draplugin.kube import Forbidden, NotFound


@pytest.mark.parametrize(
    ("answer", "expected"),
    [((1, 38), (1, 38)), (Forbidden("no"), NEWEST), (NotFound("no"), NEWEST)],
)
async def test_the_default_release_stands_in_for_a_hidden_one(answer, expected):
    api = AsyncMock()
    api.server_version.side_effect = [answer]
    assert await _version(api) == expected
