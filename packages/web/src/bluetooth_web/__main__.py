"""The command `bluetooth-web`: parses the options, and serves the web page."""

from __future__ import annotations

import argparse
import asyncio
import logging
import os
import re
import signal
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress

from draplugin.kube import Api, ApiError, Unavailable

from . import __version__
from .server import serve
from .service_account_check import check_account
from .settings import ACTIONS, ALL_RADIOS, Settings


def parser() -> argparse.ArgumentParser:
    """Return the parser of the command line."""
    result = argparse.ArgumentParser(
        prog="bluetooth-web",
        description="Serve the web page on which a household pairs controllers.",
    )
    add = result.add_argument
    variable = os.environ.get
    add("--version", action="version", version=f"%(prog)s {__version__}")
    add(
        "--kubeconfig",
        help=(
            "the kubeconfig file (default: the pod's service account, else the kubeconfig that"
            " kubectl uses)"
        ),
    )
    add("--context", help="the context of the kubeconfig")
    text = "the address on which the page listens (default: %(default)s)"
    add("--listen", type=_address, default="127.0.0.1:8080", metavar="HOST:PORT", help=text)
    text = "the namespace of the Secrets that store the logins (default: %(default)s)"
    add("--namespace", default=Settings.namespace, help=text)
    text = (
        "the namespace of the PairingRequests (default: $HOUSEHOLD, else the namespace of the"
        " context)"
    )
    add("--household", default=variable("HOUSEHOLD"), metavar="NAMESPACE", help=text)
    radios = _words(
        r"all|\*|([0-9a-f]{2}-){5}[0-9a-f]{2}", "all, or a name from: kubectl get adapters"
    )
    text = (
        "the names of the Adapters that the page offers, separated by commas (default:"
        " $RADIOS, else all)"
    )
    # An empty variable is an empty list here, as it is for the admission policy.
    add("--radios", type=radios, default=variable("RADIOS", ALL_RADIOS), help=text)
    actions = _words("|".join(ACTIONS), " or ".join(ACTIONS))
    text = (
        "the optional actions that the page offers, besides pairing, renaming and switching"
        " off (default: $ALLOW, else none)"
    )
    add(
        "--allow",
        type=actions,
        default=variable("ALLOW", ""),
        metavar="block,unpair,restart,play",
        help=text,
    )
    text = (
        "the URL at which a phone reaches the page; if it starts with https, requests over"
        " plain HTTP are redirected to it (default: $URL)"
    )
    add("--url", default=variable("URL", ""), help=text)
    text = "serve HTTPS with a self-signed certificate (default: on if $EXPOSE is https)"
    add("--tls", action="store_true", default=variable("EXPOSE") == "https", help=text)
    return result


def _words(pattern: str, expected: str) -> Callable[[str], frozenset[str]]:
    """Return an argparse type for a list of words that are separated by commas or spaces.

    Each word has to match `pattern`. `expected` describes the valid words in the error message.
    """

    def parse(text: str) -> frozenset[str]:
        words = text.replace(",", " ").split()
        for word in words:
            if not re.fullmatch(pattern, word):
                raise argparse.ArgumentTypeError(f"{word!r} is not {expected}")
        return frozenset(words)

    return parse


def _address(text: str) -> tuple[str, int]:
    """Parse HOST:PORT for argparse. An IPv6 host may be in brackets."""
    match = re.fullmatch(r"\[?(.*?)\]?:([0-9]{1,5})", text)
    if not match or int(match[2]) > 65535:
        raise argparse.ArgumentTypeError(f"{text!r} is not HOST:PORT, such as 127.0.0.1:8080")
    return match[1], int(match[2])


async def _run(options: argparse.Namespace) -> None:
    """Connect to the API server, check the account, and serve the page until SIGTERM or SIGINT."""
    stop = asyncio.Event()
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    connection = Api.connect(
        options.kubeconfig, manager="bluetooth-web", timeout=10, context=options.context
    )
    async with await connection as api:
        settings = Settings(
            household=options.household or api.namespace,
            namespace=options.namespace,
            radios=options.radios,
            allowed=options.allow,
            url=options.url,
            has_own_tls=options.tls,
        )
        is_checked = await _is_checked(api, settings)
        async with serve(api, settings, *options.listen) as url:
            print(f"The page for {api.origin} is at {url}. To log in, run:", flush=True)
            print(f"kubectl bluetooth invite NAME --url {url}", flush=True)
            while not (is_checked or stop.is_set()):
                await asyncio.sleep(1)
                is_checked = await _is_checked(api, settings)
            await stop.wait()


async def _is_checked(api: Api, settings: Settings) -> bool:
    """Check that the page's account cannot read keys. Return False if the cluster is unreachable.

    In that case the page starts anyway, so that it can tell its users, and the caller repeats the
    check. Raises ValueError if the account can read the keys.
    """
    with suppress(Unavailable):
        await check_account(api, settings.namespace)
        return True
    return False


def main(arguments: Sequence[str] | None = None) -> int:
    """Serve until SIGTERM or Ctrl-C, and return the exit status."""
    options = parser().parse_args(arguments)
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    try:
        asyncio.run(_run(options))
    except (ApiError, OSError, ValueError) as error:
        print(f"bluetooth-web: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
