"""Ordinary proxies work, no other site's form does, and with TLS plain HTTP takes no login."""

import base64
import ssl

import pytest
from draplugin.kube import SECRETS
from kubectl_bluetooth.model.kinds.login_secret import CERTIFICATE

from .conftest import PAD, SETTINGS, login

RENAME = f"/controllers/{PAD}/name"
OWN, TLS, PLAIN = "same-origin", "https://pads.example", "http://pads.example"
# The setting url, Host, Origin, other headers -> whether the form is taken.
FORMS = {
    "nginx drops the port": ("", "pads.example", f"{TLS}:8443", {"Sec-Fetch-Site": OWN}, True),
    "no-referrer": ("", "pads.example", "null", {"Sec-Fetch-Site": OWN}, True),
    "proxy_pass and X-Forwarded-Host": ("", "10.0.0.1", PLAIN, {"X-Forwarded-Host": "pads.example, b"}, True),
    "proxy_pass and the setting": (f"{PLAIN}/", "10.0.0.1", PLAIN, {}, True),
    "proxy_pass alone": ("", "10.0.0.1", PLAIN, {}, False),
    "no host in the origin": ("", "pads.example", "http://", {}, False),
    "another port of the host": ("", "pads.example", TLS, {"Sec-Fetch-Site": "same-site"}, False),
    "another site": (TLS, "pads.example", "https://b.example", {"Sec-Fetch-Site": "cross-site"}, False),
}  # fmt: skip


@pytest.mark.parametrize(("url", "host", "origin", "more", "is_taken"), FORMS.values(), ids=FORMS)
async def test_which_forms_are_taken(closed, api, url, host, origin, more, is_taken):
    browser = await closed.open(url=url)
    answer = await browser.post(RENAME, headers={"Host": host, "Origin": origin, **more})
    assert (answer.status, bool(api.writes)) == (303 if is_taken else 403, is_taken)


async def test_a_refused_form_names_the_header_and_the_setting(browser):
    page = (await browser.post(RENAME, headers={"Host": "10.0.0.1", "Origin": PLAIN})).page
    assert all(it in page for it in (f"Origin is {PLAIN}", "Host is 10.0.0.1", "web.url"))


# The setting url, the request's host and other headers -> where it is sent.
REDIRECTS = {
    "Traefik on port 80": (TLS, "pads.example", {"X-Forwarded-Proto": "http"}, f"{TLS}/login?tls="),
    "another port": (f"{TLS}:8443", "pads.example:81", {"X-Forwarded-Proto": "http"}, f"{TLS}:8443/login?tls="),
    "Traefik on port 443": (TLS, "pads.example", {"X-Forwarded-Proto": "https"}, None),
    "a proxy that says nothing": (TLS, "pads.example", {}, None),
    "a second proxy": (TLS, "pads.example", {"X-Forwarded-Proto": "http", "Sec-Fetch-Mode": "navigate"}, None),
    "no TLS": (PLAIN, "pads.example", {"X-Forwarded-Proto": "http"}, None),
    "another name": (TLS, "other.example", {"X-Forwarded-Proto": "http"}, None),
}  # fmt: skip


@pytest.mark.parametrize(("url", "host", "more", "location"), REDIRECTS.values(), ids=REDIRECTS)
async def test_plain_http_is_redirected_if_it_certainly_is_that(closed, url, host, more, location):
    browser = await closed.open(url=url)
    answer = await browser.call(
        "GET", "/login", session=None, headers={"Host": host, "Origin": None, **more}
    )
    assert answer.headers.get("Location") == location
    again = await browser.call("GET", "/login?tls=", headers={"Host": host, **more})
    assert again.status == 200


async def test_with_tls_a_plain_form_uses_no_invitation(closed, api):
    api.put(SECRETS, login("ben", "invitation", "code"))
    headers = {"Host": "pads.example", "Origin": PLAIN}
    answer = await (await closed.open(url=TLS)).post("/session", headers=headers, code="code")
    assert (answer.headers["Location"], answer.cookies, api.writes) == (f"{TLS}/", {}, [])


@pytest.fixture
def certificate(api):
    def put(**data):
        api.put(
            SECRETS,
            {"metadata": {"name": CERTIFICATE, "namespace": SETTINGS.namespace}, "data": data},
        )

    put()
    return put


async def test_the_own_port_has_tls_and_redirects_what_lacks_it(certificate, closed):
    browser, host = await closed.open(has_own_tls=True), {"Host": "192.0.2.7:30080", "Origin": None}
    assert (await browser.call("GET", "/", headers=host, ssl=False)).status == 200
    browser.url = browser.url.replace("https", "http")
    answer = await browser.call("GET", "/pair", headers=host)
    assert answer.headers["Location"] == "https://192.0.2.7:30080/pair?tls="
    assert (await browser.call("GET", "/healthz", headers=host)).status == 200


@pytest.mark.parametrize(
    ("days", "is_damaged", "is_kept"), [(789, False, True), (791, False, False), (0, True, False)]
)
async def test_the_certificate_lasts_until_a_month_before_its_end(
    certificate, closed, api, days, is_damaged, is_kept
):
    async def stored():
        await closed.open(has_own_tls=True)
        return (await api.get(SECRETS, CERTIFICATE, SETTINGS.namespace))["data"]

    first, closed.age = await stored(), days * 86_400
    assert ssl.PEM_cert_to_DER_cert(base64.b64decode(first["tls.crt"]).decode())
    if is_damaged:
        certificate(**first | {"tls.key": "AAAA"})
    assert (await stored() == first) is is_kept
