"""What `draplugin.kube` of beb849b offered and needs more than another name."""

from __future__ import annotations

from typing import Any

from draplugin.kube.api import selectors


class Api:
    async def list_at(
        self: Any,
        resource: object,
        namespace: str | None = None,
        *,
        label_selector: str | None = None,
        field_selector: str | None = None,
    ) -> Any:
        query = selectors(label_selector, field_selector)
        return await self.list_with_version(resource, namespace, query)


class ApiError:
    @property
    def message(self) -> str:
        return str(self)
