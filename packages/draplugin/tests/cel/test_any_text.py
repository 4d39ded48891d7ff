"""Whatever a user writes, a selector gives a result or one of its three errors."""

from draplugin.explain._matching import evaluate
from draplugin.explain._misspellings import Known, correct_selector
from hypothesis import given
from hypothesis import strategies as st

PIECES = [
    *"()[]{}.,:?!-+*/%<>'\"\\ 019xeu\n",
    *("device", ".driver", '.attributes["d"]', ".a", "==", "&&", "||", " in ", "true", "null"),
    *(
        "has(",
        ".all(x, ",
        ".map(x, ",
        "cel.bind(x, ",
        ".matches(",
        "quantity(",
        "semver(",
        "r'",
        "b'",
    ),
    *("9" * 5000, "1e999", "\\U", "\\ud800", '"A"'),
]
DEVICE = {"driver": "d", "attributes": {"a": {"string": "a"}}}


@given(st.lists(st.sampled_from(PIECES) | st.text(max_size=2), max_size=12).map("".join))
def test_any_text_gives_a_result_or_a_message(text):
    assert isinstance(evaluate(text, DEVICE), bool | str)
    correction = correct_selector(text, Known.of([]))
    assert correction is None or correction.expression != text
