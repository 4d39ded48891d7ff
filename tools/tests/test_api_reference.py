"""The comparison of the built API reference with the public names."""

from tools.api_reference import missing, public_names


def test_an_inherited_method_without_an_entry_is_missing():
    names = set(public_names("bluezclient")) - {"bluezclient.Client.until"}
    html = "".join(f'<h3 id="{name}">' for name in names)
    assert missing("::: bluezclient", html) == ["bluezclient.Client.until"]
