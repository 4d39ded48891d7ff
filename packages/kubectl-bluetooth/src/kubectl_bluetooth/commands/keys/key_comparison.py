"""Tells whether two Secrets store the same key, even if they are encrypted."""

from __future__ import annotations

import base64
import re

from ...cluster.kubectl import Object
from ...cluster.stored_keys import KEY, RADIO, REQUEST, marks


def has_same_key(one: Object, other: Object) -> bool:
    """Return whether two Secrets are known to store the same key for the same radio.

    Each write encrypts a key differently. So if either Secret is encrypted, the two count as the
    same only if their data is identical or if they name the same PairingRequest.
    """
    if marks(one, "labels").get(RADIO) != marks(other, "labels").get(RADIO):
        return False
    if KEY in marks(one, "labels") | marks(other, "labels"):
        requests = {marks(secret, "annotations").get(REQUEST) for secret in (one, other)}
        return one["data"] == other["data"] or (len(requests) == 1 and None not in requests)
    return bool(_keys(one) & _keys(other))


def _keys(secret: Object) -> set[bytes]:
    """Return the link and long-term keys, or the radio's identity key, in an unencrypted Secret.

    The identity key of a device is left out. It cannot tell two bonds apart, because a device keeps
    it through all pairings (BlueZ, doc/settings-storage.txt).
    """
    data = secret.get("data") or {}
    text = base64.b64decode(data.get("info") or data.get("identity") or "")
    of_pairing = rb"(?m)^(?:\[\w*L(?:ink|ongTerm)Key\][^[]*?^|IdentityResolving)Key=(\w+)"
    return {key.upper() for key in re.findall(of_pairing, text)}
