"""The commands `invite`, `logins` and `revoke`, which manage who may use the web page."""

from __future__ import annotations

import io
import re
import secrets
from datetime import UTC, datetime
from typing import NamedTuple

from ..cluster.kubectl import Kubectl, Object
from ..cluster.page_address import address, fingerprint, found
from ..model.kinds import login_secret
from ..model.kinds.login_secret import NAMESPACE
from ..model.text import folded, readable
from ..problem import OK, USAGE, Problem
from ..terminal import NARROW, Terminal

_LONGEST_NAME = 100  # characters
# The installer and the Helm chart check the setting web.url by the same rule.
_URL = re.compile(r"(?P<origin>https?://[^\s/#?@]+)(?P<path>/[^\s#?]*)?", re.IGNORECASE)


class Login(NamedTuple):
    """One browser's login to the web page, or an invitation that has not been used yet."""

    # The name of the Secret that stores the login.
    id: str
    # The name of the person who was invited.
    name: str
    # "invited", "expired", "logged in" or "needs a later plugin".
    state: str
    # The time at which the Secret was created.
    invited: str

    @classmethod
    def parse(cls, item: Object, now: datetime) -> Login:
        """Return the login that a Secret stores, with its state at the time `now`."""
        state = "expired" if login_secret.has_expired(item, now.timestamp()) else "invited"
        if not login_secret.is_readable(item):
            state = "needs a later plugin"
        elif login_secret.SESSION in item.get("data", {}):
            state = "logged in"
        metadata = item["metadata"]
        return cls(
            metadata["name"],
            login_secret.owner(item),
            state,
            metadata["creationTimestamp"],
        )


def _in_own_namespace(kubectl: Kubectl) -> Kubectl:
    """Return a kubectl for the web page's namespace, unless the user has given a namespace."""
    return kubectl if kubectl.namespace else kubectl.with_namespace(NAMESPACE)


def _logins(kubectl: Kubectl) -> list[Login]:
    items = kubectl.items("secrets", f"--field-selector=type={login_secret.TYPE}")
    return [Login.parse(item, datetime.now(UTC)) for item in items]


def invite(
    kubectl: Kubectl, terminal: Terminal, name: str, url: str, link_only: bool = False
) -> int:
    """Create an invitation to the web page, and print its login link and a QR code of the link.

    `name` is the person who is invited. If `url` is empty, the address of the page is read from the
    cluster. `link_only` leaves out the QR code. Returns the exit status.
    """
    if len(name) > _LONGEST_NAME:
        raise Problem(f"The name has more than {_LONGEST_NAME} characters. Shorten it.", USAGE)
    terminal.wait()
    kubectl = _in_own_namespace(kubectl)
    settings = {} if url else found(kubectl, "configmap", NAMESPACE).get("data", {})
    url = url or address(kubectl, settings)
    if not url:
        raise Problem(
            "Say where a phone reaches the page, such as --url https://pads.home.example, or set "
            f"URL in the ConfigMap {NAMESPACE}. With web.expose, wait until its pod runs."
        )
    parts = _URL.fullmatch(url)
    if not parts:
        raise Problem(
            f'"{readable(url)}" is not a valid URL of the page. Correct web.url, or give one such'
            " as --url https://pads.home.example."
        )
    if (parts["path"] or "").strip("/"):
        terminal.say(
            f"The path in {readable(url)} is ignored, because the page needs a host name or a port"
            " of its own."
        )
    code = secrets.token_urlsafe(16)
    kubectl.create(login_secret.invitation(name, code))
    link = f"{parts['origin']}/login#{code}"
    if not link_only:
        # The block characters stand for the light squares of the QR code, so the colours are fixed
        # and do not depend on the terminal's theme.
        terminal.say(_qr_code(link), "bright_white on black")
    if settings.get("EXPOSE") == "https" and not settings.get("URL"):
        terminal.say("The browser warns once, because the page has made its own certificate.")
        terminal.say(f"Its fingerprint is {fingerprint(kubectl) or 'not known yet'}.")
    terminal.say(f"This logs one browser of {readable(name)} in, within ten minutes:")
    print(link)
    return OK


def _qr_code(link: str) -> str:
    import segno

    picture = io.StringIO()
    segno.make_qr(link).terminal(picture, compact=True, border=2)
    return picture.getvalue().rstrip("\n")


def list_logins(kubectl: Kubectl, terminal: Terminal) -> int:
    """Print a table of the web page's logins and invitations. Returns the exit status."""
    from ..terminal.tables import device_table

    terminal.wait()
    if known := _logins(_in_own_namespace(kubectl)):
        terminal.result(device_table(NARROW, ("ID", "NAME", "STATE", "INVITED"), known))
    else:
        terminal.say(
            'Nobody is logged in. To invite somebody, run "kubectl bluetooth invite NAME".'
        )
    return OK


def revoke(kubectl: Kubectl, terminal: Terminal, name: str) -> int:
    """Delete the web page's logins and invitations whose person or ID is `name`.

    Returns the exit status. Raises Problem if nothing matches.
    """
    terminal.wait()
    kubectl = _in_own_namespace(kubectl)
    known = _logins(kubectl)
    named = [login for login in known if folded(name) in (login.id, folded(login.name))]
    if not named:
        listed = ", ".join(sorted({login.name or login.id for login in known})) or "none"
        raise Problem(f"There is no login {name}. Logins: {listed}.")
    for login in named:
        kubectl.delete("secret", login.id)
        terminal.say(f"The login {login.id} of {login.name} is revoked.")
    return OK
