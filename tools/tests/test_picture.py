"""The picture shows what a terminal would show after the commands of a transcript."""

from xml.etree import ElementTree

import pytest

from tools.picture import lines_of_moments, render, screen_lines


@pytest.mark.parametrize(
    ("output", "lines"),
    [
        ("", []),
        ("one\r\n\r\ntwo\r\n", ["one", "", "two"]),
        ("Asking ...\r          \rDone\r\n", ["Done"]),
        ("longer\rab", ["abnger"]),
        ("\x1b[?25l\x1b[1mbold\x1b[0m\x1b[?25h", ["bold"]),
        ("stays\r\nlive 1\r\nlive 2\r\x1b[2K\x1b[1A\x1b[2Kend\r\n", ["stays", "end"]),
    ],
)
def test_only_the_text_that_was_not_erased_remains(output: str, lines: list[str]) -> None:
    assert screen_lines(output) == lines


def test_a_list_stays_in_the_picture_although_the_command_erases_it_later() -> None:
    choice = "Listening\r\n1 Pad"
    end = f"{choice}\r\x1b[2KPaired\r\n"
    assert lines_of_moments([choice, end]) == ["Listening", "1 Pad", "Paired"]


def test_an_unknown_escape_sequence_is_refused() -> None:
    with pytest.raises(ValueError, match="is unknown"):
        screen_lines("\x1b[2J")


def test_the_picture_contains_the_commands_and_their_output_as_literal_text() -> None:
    picture = render({"cat <a> & b": ["<script>[bold]{x}</script>\r\n"], "true": [""]})
    texts = ElementTree.fromstring(picture).iterfind(".//{*}text")
    shown = "".join(text.text or "" for text in texts).replace("\N{NO-BREAK SPACE}", " ")
    assert shown.splitlines() == ["$ cat <a> & b", "<script>[bold]{x}</script>", "$ true"]
    assert "https:" not in picture
