"""docs/reference/controllers.md is generated from the table that the tests of the models use."""

from harness.bluetooth.controllers.page import PAGE, page


def test_the_page_is_up_to_date():
    assert PAGE.read_text() == page(), "run ./dev nox -s reference"
