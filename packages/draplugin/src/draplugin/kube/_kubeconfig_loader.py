"""Read a kubeconfig as kubectl does (k8s.io/client-go tools/clientcmd), and never write to it.

The loader of the package `kubernetes` cannot do this. In version 37, it acts as another identity
than kubectl for many kubeconfigs, refuses an empty file, hides the prompt of a credential plugin,
and spends the user's refresh token. An error here never quotes a value that could be a secret.
"""

from __future__ import annotations

import base64
import json
import math
import os
import re
import ssl
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from ipaddress import ip_address, ip_network
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

from draplugin.api._files import Document, read_documents
from draplugin.api._text import FileError, read_text

from ._context import Context
from ._errors import NotConfigured
from ._serviceaccount import tls_context
from ._transport import Endpoint

Section = dict[str, Any]
# The limit for a token, a key or certificates. All public authorities together take 200 KiB.
_MAX_CREDENTIAL_MIB = 4
_TOKEN_FILE_PERIOD = 60.0  # seconds, as in client-go's NewCachedFileTokenSource
_PEM_FILES = ("certificate-authority", "client-certificate", "client-key")
# Of these sources of the header Authorization, kubectl uses the first that a user has.
_TOKEN_SOURCES = ("tokenFile", "token", "username", "auth-provider")
# kubectl refuses these pairs (k8s.io/client-go tools/clientcmd/validation.go).
_CONFLICTS = (
    *((name, f"{name}-data") for name in _PEM_FILES),
    ("insecure-skip-tls-verify", "certificate-authority"),
    ("insecure-skip-tls-verify", "certificate-authority-data"),
    ("token", "username"),
    ("tokenFile", "username"),
    ("exec", "auth-provider"),
)
# Go never sends these through the proxy of the environment (golang.org/x/net/http/httpproxy).
_LOOPBACK = "localhost,127.0.0.0/8,::1"


def load(files: list[Path], name: str | None) -> Context:
    """Return the context `name`, or the current context. Raises NotConfigured."""
    try:
        return _context({path: _read(path) for path in files}, name)
    except NotConfigured as error:
        reason = str(error)
    except ssl.SSLError:
        reason = "a certificate or key is missing or invalid"
    except OSError as error:
        reason = f"{error.filename}: {error.strerror}"
    except Exception as error:  # a value of a wrong type can raise anything
        reason = f"its context, cluster or user has an invalid value ({type(error).__name__})"
    raise NotConfigured(f"the kubeconfig cannot be used: {reason}")


def _read(path: Path) -> Section:
    """Return the first document of a file, which may be empty."""
    try:
        with path.open("rb") as file:
            document = next(read_documents(read_text(file)), Document("", 0))
    except FileError as error:
        raise NotConfigured(f"{path} {error}") from None
    if document.problem:
        # The reader's own message can quote a value.
        raise NotConfigured(f"{path}:{document.line}: this is not a valid YAML object in UTF-8")
    for key in ("clusters", "contexts", "users"):
        entries = document.object.get(key) or []
        if not isinstance(entries, list) or not all(isinstance(item, dict) for item in entries):
            raise NotConfigured(f"{path}: {key} is not a list of objects")
    return document.object


def _context(configs: dict[Path, Section], name: str | None) -> Context:
    current = (config.get("current-context") for config in configs.values())
    name = name or next(filter(None, current), None)
    if not name:
        raise NotConfigured("it has no current-context")
    context = _entry(configs, "context", name)
    cluster = _entry(configs, "cluster", context.get("cluster"))
    user = _entry(configs, "user", context["user"]) if "user" in context else {}
    settings = cluster | user
    for first, second in _CONFLICTS:
        if settings.get(first) and settings.get(second):
            raise NotConfigured(f"context {name} has both {first} and {second}")
    if "server" not in cluster:
        raise NotConfigured(f"the cluster of context {name} has no server")
    endpoint, expires = _endpoint(cluster, user)
    return Context(name, context.get("namespace", "default"), endpoint, expires)


def _entry(configs: dict[Path, Section], kind: str, name: str | None) -> Section:
    """Return a context, a cluster or a user from the first file that has this name."""
    known = set()
    for path, config in configs.items():
        entries = config.get(f"{kind}s") or []
        known |= {str(item.get("name")) for item in entries}
        found = [item for item in entries if item.get("name") == name]
        if len(found) > 1:
            raise NotConfigured(f"{path}: two {kind}s have the name {name!r}")
        if found:
            return _resolved(found[0].get(kind) or {}, path)
    raise NotConfigured(f"it has no {kind} {name!r}; it has: {', '.join(sorted(known)) or 'none'}")


def _resolved(given: Section, path: Path) -> Section:
    """Return an entry of the file `path` with absolute paths, and without empty settings."""
    entry = {key: value for key, value in given.items() if value not in (None, "")}
    folder = path.absolute().parent
    for key in entry.keys() & {*_PEM_FILES, "tokenFile"}:
        entry[key] = str(folder / entry[key])
    if os.sep in entry.get("exec", {}).get("command", ""):
        entry["exec"] = entry["exec"] | {"command": str(folder / entry["exec"]["command"])}
    return entry


def _endpoint(cluster: Section, user: Section) -> tuple[Endpoint, float]:
    """Return the server with the user's credentials, and the time at which they expire."""
    server = cluster["server"].rstrip("/")
    server = server if "://" in server else f"http://{server}"
    proxy = _proxy(server, cluster)
    headers = tuple(_impersonation(user))
    if urlsplit(server).scheme != "https":
        return Endpoint(server, proxy=proxy, headers=headers), math.inf
    others = (*_TOKEN_SOURCES, "client-certificate", "client-certificate-data")
    if "exec" in user and user.keys().isdisjoint(others):
        user, expires = _run_plugin(user["exec"], cluster)
        authorization, _ = _authorization(user)
    else:
        authorization, expires = _authorization(user)
    name = cluster.get("tls-server-name")
    return Endpoint(server, authorization, _tls(cluster, user), name, proxy, headers), expires


def _proxy(server: str, cluster: Section) -> str | None:
    of_environment = None if _is_direct(server) else _variable(f"{urlsplit(server).scheme}_proxy")
    proxy: str | None = cluster.get("proxy-url") or of_environment or None
    if proxy and "://" not in proxy:
        return f"http://{proxy}"
    if proxy and not re.match("(https?|socks5h?)://", proxy):
        raise NotConfigured("the proxy must be a URL with http, https or socks5")
    return proxy


def _variable(name: str) -> str:
    return os.environ.get(name.upper()) or os.environ.get(name, "")


def _is_direct(server: str) -> bool:
    """Return whether NO_PROXY exempts a server from the proxy of the environment."""
    url = urlsplit(server)
    host = url.hostname or ""
    port = url.port or (443 if url.scheme == "https" else 80)
    for rule in map(str.strip, f"{_LOOPBACK},{_variable('no_proxy')}".lower().split(",")):
        with suppress(ValueError):
            if ip_address(host) in ip_network(rule, strict=False):
                return True
        # "example.com" includes its subdomains. ".example.com" and "*.example.com" mean only them.
        suffix = f".{rule.lstrip('*.')}"
        names = host, f"{host}:{port}"
        if rule == "*" or (rule and any(name == rule or name.endswith(suffix) for name in names)):
            return True
    return False


def _impersonation(user: Section) -> Iterator[tuple[str, str]]:
    headers = [("Impersonate-Uid", user["as-uid"])] if "as-uid" in user else []
    lists = {"Impersonate-Group": user.get("as-groups", [])}
    for key, values in user.get("as-user-extra", {}).items():
        lists[f"Impersonate-Extra-{quote(key, safe='')}"] = values
    for name, values in lists.items():
        if not isinstance(values, list):
            raise NotConfigured(f"the values for {name} are not a list")
        headers += [(name, value) for value in values]
    if headers and "as" not in user:
        raise NotConfigured("it impersonates a group or a UID, but no user (as)")
    if "as" not in user:
        return
    for name, value in [("Impersonate-User", user["as"]), *headers]:
        if not isinstance(value, str) or not value.isprintable():
            raise NotConfigured(f"the value for {name} is not one line of text")
        yield name, value


def _run_plugin(plugin: Section, cluster: Section) -> tuple[Section, float]:
    """Return what a credential plugin issues as a kubeconfig's user, and when that expires."""
    subject = f"the credential plugin {plugin.get('command', '')}"
    # These rules are from k8s.io/client-go plugin/pkg/client/auth/exec/exec.go.
    mode = plugin.get("interactiveMode")
    is_interactive = mode != "Never" and os.isatty(0)
    if mode == "Always" and not is_interactive:
        raise NotConfigured(f"{subject} needs a terminal as standard input")
    spec: Section = {"interactive": is_interactive}
    if plugin.get("provideClusterInfo"):
        spec["cluster"] = _cluster_info(cluster)
    request = {"apiVersion": plugin["apiVersion"], "kind": "ExecCredential", "spec": spec}
    variables = {item["name"]: item.get("value") or "" for item in plugin.get("env") or ()}
    try:
        # The plugin keeps our standard error, on which it may tell the user how to log in.
        printed = subprocess.check_output(
            [plugin["command"], *(plugin.get("args") or ())],
            stdin=None if is_interactive else subprocess.DEVNULL,
            env=os.environ | variables | {"KUBERNETES_EXEC_INFO": json.dumps(request)},
        )
        answer = json.loads(printed)
    except OSError as error:
        hint = plugin.get("installHint") or ""
        raise NotConfigured(f"{subject}: {error.strerror}. {hint}".strip()) from None
    except (subprocess.CalledProcessError, ValueError):
        raise NotConfigured(f"{subject} has failed") from None
    if answer.get("apiVersion", request["apiVersion"]) != request["apiVersion"]:
        raise NotConfigured(f"{subject} has not answered with {request['apiVersion']}")
    status = answer.get("status") or {}
    user = {"token": status["token"]} if status.get("token") else {}
    if status.get("clientCertificateData") or status.get("clientKeyData"):
        for key, name in (("certificate", "clientCertificateData"), ("key", "clientKeyData")):
            user[f"client-{key}-data"] = base64.b64encode(status[name].encode())
    if not user:
        raise NotConfigured(f"{subject} has printed no token and no certificate")
    end = status.get("expirationTimestamp")
    return user, datetime.fromisoformat(end).timestamp() if end else math.inf


def _cluster_info(cluster: Section) -> Section:
    """Return what a credential plugin with `provideClusterInfo` is told about the cluster."""
    keys = ("server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url")
    info = {key: cluster[key] for key in keys if key in cluster}
    if authority := _pem(cluster, "certificate-authority"):
        info["certificate-authority-data"] = base64.b64encode(authority).decode()
    for extension in cluster.get("extensions", ()):
        if extension["name"] == "client.authentication.k8s.io/exec":
            info["config"] = extension["extension"]
    return info


def _authorization(user: Section) -> tuple[str | None, float]:
    """Return the value of the header Authorization or None, and when it has to be read again."""
    source = next((name for name in _TOKEN_SOURCES if name in user), None)
    if source is None:
        return None, math.inf
    secret = user[source]
    expires = math.inf
    if source == "username":
        login = ":".join((secret, user.get("password", "")))
        return f"Basic {base64.b64encode(login.encode()).decode()}", expires
    if source == "auth-provider":
        secret, expires = _id_token(secret)
    elif source == "tokenFile":
        secret = _token_from_file(user)
        expires = time.time() + _TOKEN_FILE_PERIOD
    if not isinstance(secret, str) or not secret or not secret.isprintable():
        raise NotConfigured(f"the user's {source} does not give a token of one line")
    return f"Bearer {secret}", expires


def _token_from_file(user: Section) -> Any:
    """Return the content of a user's `tokenFile`, or its `token` if that file gives none."""
    try:
        return _content(user["tokenFile"]).decode().strip() or user.get("token")
    except OSError:
        if "token" not in user:
            raise
        return user["token"]


def _id_token(provider: Section) -> tuple[str, float]:
    """Return the OpenID Connect token that kubectl has stored, and when it expires.

    The token is never renewed. An issuer such as Dex accepts each refresh token only once, so a
    renewal that is not saved in the kubeconfig would log the user out of kubectl.
    """
    if provider.get("name") != "oidc":
        raise NotConfigured(
            f"kubectl has no auth-provider {provider.get('name')}; use a credential plugin"
        )
    if token := provider["config"].get("id-token"):
        _, payload, _ = token.split(".")
        expires = float(json.loads(base64.urlsafe_b64decode(f"{payload}=="))["exp"])
        if time.time() < expires:
            return token, expires
    raise NotConfigured(
        'its id-token is missing or has expired. To renew it, run "kubectl get namespaces" or any'
        " other kubectl command that uses this context"
    )


def _tls(cluster: Section, user: Section) -> ssl.SSLContext:
    context = tls_context(_pem(cluster, "certificate-authority").decode("ascii", "ignore") or None)
    if user.keys() & {"client-certificate", "client-certificate-data"}:
        # The module ssl reads a key only from a file. Only this user can open the folder.
        with tempfile.TemporaryDirectory() as folder:
            certificate = Path(folder, "certificate")
            certificate.write_bytes(_pem(user, "client-certificate"))
            key = Path(folder, "key")
            key.write_bytes(_pem(user, "client-key"))
            context.load_cert_chain(certificate, key, password="")
    # The library would also take the string "false" for true.
    if cluster.get("insecure-skip-tls-verify") is True:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


def _pem(section: Section, name: str) -> bytes:
    if name in section:
        content = _content(section[name])
    elif f"{name}-data" in section:
        content = base64.b64decode(section[f"{name}-data"])
    else:
        return b""
    # An empty authority would otherwise stand for all authorities of the system.
    if not content:
        raise NotConfigured(f"its {name} is empty")
    return content


def _content(path: str) -> bytes:
    limit = _MAX_CREDENTIAL_MIB * 2**20
    with Path(path).open("rb") as file:
        content = file.read(limit + 1)
    if len(content) > limit:
        raise NotConfigured(f"{path} has more than {_MAX_CREDENTIAL_MIB} MiB")
    return content
