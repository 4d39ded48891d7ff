"""Read a kubeconfig with the package `kubernetes`, and never act as another identity than kubectl.

One call of `load_kube_config` is not enough, because in kubernetes 37 (config/kube_config.py) it

* takes the current context from the last file, and seeks a user's key beside the cluster's file,
* ignores `as`, prefers other credentials than kubectl does, and sends a token without TLS,
* goes on without credentials if the user is unknown or the credential plugin fails,
* leaves private keys in temporary files until the program ends.

So this module calls the parts of that function one by one. The library's errors can quote a whole
entry with its token, so their text is never passed on.
"""

# The package kubernetes has no type hints in these modules.
# mypy: allow-untyped-calls
from __future__ import annotations

import base64
import logging
import math
import os
import re
import ssl
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

import yaml
from kubernetes.client import Configuration
from kubernetes.client.rest import should_bypass_proxies
from kubernetes.config import ConfigException, load_kube_config_from_dict
from kubernetes.config.dateutil import parse_rfc3339
from kubernetes.config.exec_provider import ExecProvider
from kubernetes.config.kube_config import ConfigNode, FileOrData, KubeConfigMerger

from ._context import Context
from ._errors import NotConfigured
from ._serviceaccount import tls_context
from ._transport import Endpoint

Section = dict[str, Any]
_MAX_KUBECONFIG_MIB = 64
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
        return _context(_merged(files), name)
    except NotConfigured as error:
        reason = str(error)
    except ssl.SSLError:
        reason = "a certificate or key is missing or invalid"
    except OSError as error:
        reason = f"{error.filename}: {error.strerror}"
    except Exception as error:  # the library checks no types, so a wrong one can raise anything
        reason = f"its context, cluster or user has an invalid value ({type(error).__name__})"
    raise NotConfigured(f"the kubeconfig cannot be used: {reason}")


def _merged(files: list[Path]) -> KubeConfigMerger:
    merger = KubeConfigMerger("")
    for path in files:
        _check_size(path, _MAX_KUBECONFIG_MIB)
        try:
            merger.load_config(path)
        except yaml.MarkedYAMLError as error:
            line = error.problem_mark.line + 1 if error.problem_mark else 1
            raise NotConfigured(f"{path}:{line}: this is not one valid YAML document") from None
        except (UnicodeError, yaml.YAMLError):
            raise NotConfigured(f"{path} is not a text file in UTF-8") from None
        except ConfigException:
            raise NotConfigured(f"{path} is empty") from None
        except (AttributeError, LookupError, TypeError):
            raise NotConfigured(f"{path} has no lists of clusters, contexts and users") from None
    return merger


def _context(merger: KubeConfigMerger, name: str | None) -> Context:
    current = (config.get("current-context") for config in merger.config_files.values())
    name = name or next(filter(None, current), None)
    if not name:
        raise NotConfigured("it has no current-context")
    context = _entry(merger, "context", name)
    cluster = _entry(merger, "cluster", context.get("cluster"))
    user = _entry(merger, "user", context["user"]) if "user" in context else {}
    settings = cluster | user
    for first, second in _CONFLICTS:
        if settings.get(first) and settings.get(second):
            raise NotConfigured(f"context {name} has both {first} and {second}")
    if "server" not in cluster:
        raise NotConfigured(f"the cluster of context {name} has no server")
    endpoint, expires = _endpoint(cluster, user)
    return Context(name, context.get("namespace", "default"), endpoint, expires)


def _entry(merger: KubeConfigMerger, kind: str, name: str | None) -> Section:
    """Return a context, a cluster or a user, with absolute paths and without empty settings."""
    entries = {node.value["name"]: node for node in merger.config.value[f"{kind}s"]}
    if name not in entries:
        known = ", ".join(sorted(map(str, entries))) or "none"
        raise NotConfigured(f"it has no {kind} {name!r}; it has: {known}")
    path = entries[name].path
    if [item["name"] for item in merger.config_files[path][f"{kind}s"]].count(name) > 1:
        raise NotConfigured(f"{path}: two {kind}s have the name {name!r}")
    given = entries[name].value.get(kind) or {}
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
    expires = time.time() + _TOKEN_FILE_PERIOD if "tokenFile" in user else math.inf
    others = (*_TOKEN_SOURCES, "client-certificate", "client-certificate-data")
    if "exec" in user and user.keys().isdisjoint(others):
        user, expires = _run_plugin(user["exec"], cluster)
    name = cluster.get("tls-server-name")
    tls = _tls(cluster, user)
    return Endpoint(server, _authorization(user), tls, name, proxy, headers), expires


def _proxy(server: str, cluster: Section) -> str | None:
    environment = Configuration(host=server)
    is_direct = should_bypass_proxies(server, f"{_LOOPBACK},{environment.no_proxy or ''}")
    proxy: str | None = cluster.get("proxy-url") or (None if is_direct else environment.proxy)
    if proxy and "://" not in proxy:
        return f"http://{proxy}"
    if proxy and not re.match("(https?|socks5h?)://", proxy):
        raise NotConfigured("the proxy must be a URL with http, https or socks5")
    return proxy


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
    try:
        status = ExecProvider(ConfigNode("exec", plugin), None, ConfigNode("", cluster)).run()
    except OSError as error:
        hint = plugin.get("installHint") or ""
        raise NotConfigured(f"{subject}: {error.strerror}. {hint}".strip()) from None
    except ConfigException as error:
        # The library has captured the plugin's standard error, which may say how to log in.
        print(error, file=sys.stderr)
        raise NotConfigured(f"{subject} has failed") from None
    except AttributeError:  # what the library raises instead if the plugin had the terminal
        raise NotConfigured(f"{subject} has failed") from None
    user = {"token": status["token"]} if status.get("token") else {}
    if status.get("clientCertificateData") or status.get("clientKeyData"):
        for key, name in (("certificate", "clientCertificateData"), ("key", "clientKeyData")):
            user[f"client-{key}-data"] = base64.b64encode(status[name].encode())
    if not user:
        raise NotConfigured(f"{subject} has printed no token and no certificate")
    end = status.get("expirationTimestamp")
    return user, parse_rfc3339(end).timestamp() if end else math.inf


def _authorization(user: Section) -> str | None:
    """Return the value of the header Authorization, or None if the user has no source for it."""
    source = next((name for name in _TOKEN_SOURCES if name in user), None)
    if source is None:
        return None
    chosen = {source: user[source], "password": user.get("password", "")}
    if source == "auth-provider":
        chosen[source] = _provider(user[source])
    elif not isinstance(user[source], str):
        raise NotConfigured(f"the user's {source} is not a string")
    elif source == "tokenFile":
        _check_size(Path(user[source]), _MAX_CREDENTIAL_MIB)
    config = {
        "contexts": [{"name": "only", "context": {"cluster": "only", "user": "only"}}],
        "clusters": [{"name": "only", "cluster": {}}],
        "users": [{"name": "only", "user": chosen}],
    }
    result = Configuration()
    try:
        load_kube_config_from_dict(config, "only", result)
    except Exception:
        if source != "auth-provider":
            raise
        raise NotConfigured("its id-token cannot be renewed; log in again") from None
    scheme, _, secret = result.api_key.get("BearerToken", "").partition(" ")
    if source == "tokenFile":
        secret = secret.strip()
    if not secret or not secret.isprintable():
        raise NotConfigured(f"the user's {source} does not give a token of one line")
    return f"{scheme} {secret}"


def _provider(provider: Section) -> Section:
    """Return the settings with which the library can safely renew an OpenID Connect token."""
    if provider.get("name") != "oidc":
        raise NotConfigured(
            f"kubectl has no auth-provider {provider.get('name')}; use a credential plugin"
        )
    # These packages log the tokens at the level DEBUG.
    for name in ("oauthlib", "requests_oauthlib"):
        logging.getLogger(name).setLevel(logging.INFO)
    # Without an authority, the library would not check the issuer's certificate.
    system = ssl.get_default_verify_paths()
    authority = system.cafile or system.openssl_cafile
    given = {key: value for key, value in provider["config"].items() if value}
    defaults = {"idp-certificate-authority": authority, "client-secret": ""}
    return {"name": "oidc", "config": defaults | given}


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
        _check_size(Path(section[name]), _MAX_CREDENTIAL_MIB)
    elif f"{name}-data" not in section:
        return b""
    # An empty authority would otherwise stand for all authorities of the system.
    if not (content := base64.b64decode(FileOrData(section, name).as_data())):
        raise NotConfigured(f"its {name} is empty")
    return content


def _check_size(path: Path, mebibytes: int) -> None:
    if path.stat().st_size > mebibytes * 2**20:
        raise NotConfigured(f"{path} has more than {mebibytes} MiB")
