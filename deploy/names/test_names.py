"""Tests of windows, merging and HTTP. A rule stands in for the model; `make bench-names` runs the real one."""

import json
import re
import threading
from collections.abc import Callable, Iterator
from http.client import HTTPConnection
from types import SimpleNamespace
from typing import Any
from wsgiref.simple_server import make_server

import pytest

from aesp_names import MARGIN_TOKENS, MAX_TEXT_BYTES, WINDOW_TOKENS, Span, application, find, windows


def tokenize(line: str) -> SimpleNamespace:
    """Cuts words into pieces of three characters. A piece's id is its first character."""
    words = enumerate(re.finditer(r"\w+|\S", line))
    pieces = [(number, (at, min(at + 3, word.end()))) for number, word in words for at in range(word.start(), word.end(), 3)]
    return SimpleNamespace(ids=[ord(line[at]) for _, (at, _) in pieces], word_ids=[p[0] for p in pieces], offsets=[p[1] for p in pieces])


def score(batch: list[list[int]]) -> list[list[float]]:
    """Takes capitals and exclamation marks for names."""
    assert len(batch) * max(map(len, batch)) <= WINDOW_TOKENS
    return [[0.9 if chr(token).isupper() or chr(token) == "!" else 0.1 for token in ids] for ids in batch]


def finder(text: str, _disconnected: Callable[[], bool]) -> list[Span]:
    if text.startswith("fail"):
        raise RuntimeError(text)
    return find(text, tokenize, score)


def names(text: str) -> list[str]:
    return [text[name.start : name.end] for name in find(text, tokenize, score)]


def test_windows_keep_each_token_once_with_context() -> None:
    for count in range(4 * WINDOW_TOKENS):
        assert [token for _, kept in windows(count) for token in kept] == list(range(count))
        for read, kept in windows(count):
            assert len(read) <= WINDOW_TOKENS
            assert read.start == max(kept.start - MARGIN_TOKENS, 0)
            assert read.stop == min(kept.stop + MARGIN_TOKENS, count)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("ask Augusta Lovelace today", ["Augusta Lovelace"]),
        ("Jean-Luc O'Brien, Ada and Bo", ["Jean-Luc O'Brien", "Ada", "Bo"]),
        ("an appLe", []),
        ("no name !", []),
        ("Ada\nLovelace\n\n12\n😀 é Émile\r\nAda", ["Ada", "Lovelace", "Émile", "Ada"]),
        ("", []),
    ],
)
def test_names_are_whole_words_within_a_line(text: str, expected: list[str]) -> None:
    assert names(text) == expected


def test_a_name_is_found_once_wherever_a_window_ends() -> None:
    for before in range(2 * WINDOW_TOKENS):
        assert names("a " * before + "Augusta Lovelace" + " a" * WINDOW_TOKENS) == ["Augusta Lovelace"]


def test_no_batch_of_a_long_text_is_lost() -> None:
    expected = [f"Ada{number}" for number in range(3000)]
    assert names(" and ".join(expected)) == expected
    assert names("\n".join(expected)) == expected


@pytest.fixture(scope="module")
def port() -> Iterator[int]:
    with make_server("127.0.0.1", 0, application(finder)) as server:
        threading.Thread(target=server.serve_forever).start()
        yield server.server_port
        server.shutdown()


def send(port: int, method: str, path: str, body: object = b"") -> tuple[int, Any]:
    connection = HTTPConnection("127.0.0.1", port, timeout=30)
    connection.request(method, path, body if isinstance(body, bytes) else json.dumps(body))
    with connection.getresponse() as response:
        return response.status, json.load(response)


def test_the_answer_has_the_fields_of_presidio_and_counts_code_points(port: int) -> None:
    answer = send(port, "POST", "/analyze", {"text": "😀 Ada", "language": "en", "entities": ["PERSON"]})
    assert answer == (200, [{"entity_type": "PERSON", "start": 2, "end": 5, "score": 0.9}])


def test_only_the_two_routes_are_served(port: int) -> None:
    assert [send(port, "GET", path)[0] for path in ("/health", "/analyze", "/")] == [200, 404, 404]


def test_the_limit_counts_bytes(port: int) -> None:
    text = "§" + " " * (MAX_TEXT_BYTES - 2)
    assert send(port, "POST", "/analyze", {"text": text, "language": "en"}) == (200, [])
    assert send(port, "POST", "/analyze", {"text": text + " ", "language": "en"})[0] == 413


@pytest.mark.parametrize(
    ("body", "status"),
    [
        (b"", 400),
        (b"Canary", 400),
        (b'{"text": "Canary\xff", "language": "en"}', 400),
        pytest.param(b'{"other": ' + b"[" * 100_000, 400, id="deep"),
        ({"text": "Canary\ud800", "language": "en"}, 400),
        ({"text": "Canary"}, 400),
        ({"text": ["Canary"], "language": "en"}, 400),
        ({"text": "Canary", "language": "en", "entities": ["LOCATION"]}, 400),
        ({"text": "fail Canary", "language": "en"}, 500),
    ],
)
def test_errors_neither_return_nor_log_the_text(
    port: int, body: object, status: int, capfd: pytest.CaptureFixture[str], caplog: pytest.LogCaptureFixture
) -> None:
    got, answer = send(port, "POST", "/analyze", body)
    assert got == status
    assert "Canary" not in answer["error"] + caplog.text + "".join(capfd.readouterr())
