"""A bond file is read as by GLib, with which bluetoothd reads it."""

import ctypes

import pytest
from bluezclient.storage import _keyfile as keyfile
from hypothesis import example, given
from hypothesis import strategies as st

KEEP_TRANSLATIONS = 2


@pytest.fixture(scope="module")
def glib():
    try:
        library = ctypes.CDLL("libglib-2.0.so.0")
    except OSError:
        pytest.skip("GLib is not installed")
    library.g_key_file_new.restype = ctypes.c_void_p
    library.g_key_file_get_value.restype = ctypes.c_char_p
    for function in (library.g_key_file_get_groups, library.g_key_file_get_keys):
        function.restype = ctypes.POINTER(ctypes.c_char_p)
    return library


def of_glib(glib, content):
    file = ctypes.c_void_p(glib.g_key_file_new())
    size = ctypes.c_size_t(len(content))
    if not glib.g_key_file_load_from_data(file, content, size, KEEP_TRANSLATIONS, None):
        return None
    return {
        group.decode(): {
            key.decode(): glib.g_key_file_get_value(file, group, key, None).decode()
            for key in texts(glib.g_key_file_get_keys(file, group, None, None))
        }
        for group in texts(glib.g_key_file_get_groups(file, None))
    }


def texts(array):
    return iter(iter(array).__next__, None)


def own(content):
    try:
        return keyfile.parse_key_file(content)
    except keyfile.KeyFileError:
        return None


PIECES = [*"[]= \t\n\r\f#;:éa\ufeff", "[A]\n", "[B]", "Key=1\n", "Key", "[de]", "\r\n"]


@given(st.lists(st.sampled_from(PIECES), max_size=12).map("".join), st.sampled_from(["", "[A]\n"]))
@example("Key=00\n Type=4\n", "[LinkKey]\n")
@example("[LinkKey] # from Windows\nKey=00\n", "[General]\n")
@example("Name=a \nName[de]=b\n[DEFAULT]\nName=\u2028c", "[General]\n")
def test_any_text_gives_the_values_of_glib_or_both_refuse_it(glib, text, start):
    content = (start + text).encode()
    assert own(content) == of_glib(glib, content)


@given(st.binary())
def test_any_bytes_give_sections_or_an_error_that_quotes_nothing(content):
    if own(content) is None:
        with pytest.raises(keyfile.KeyFileError, match=r"^not a key file \(line \d+\)$"):
            keyfile.parse_key_file(content)
