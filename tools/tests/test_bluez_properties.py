"""The generated page of the D-Bus properties."""

from tools.bluez_properties import PAGE, as_markdown


def test_the_page_is_up_to_date():
    assert PAGE.read_text() == as_markdown(), "Run ./dev nox -s reference."
