"""Texts and bytes in pieces: read, edited, and brought as files. All places are counted in bytes of
UTF-8. A letter belongs to the piece in which it begins."""

from __future__ import annotations

import gc
import json
from binascii import a2b_base64, b2a_base64
from typing import Any

import eidolon

from .files import splits_character, file, file_of, letters
from .limits import (
    DATA_BYTES_MAX,
    EDITORS_MAX,
    NAME_MAX,
    PIECE_BYTES_MAX,
    PIECE_JSON_BYTES_MAX,
    PIECE_PLAIN_BYTES_MAX,
    UPLOAD_BYTES_MAX,
)
from .shown import bytes_of
from .things import Refused, followed


def _number(value: Any, most: int) -> int:
    if not isinstance(value, int) or not 0 <= value <= most:
        raise Refused("The offset is outside the text.")
    return value


def _as_json(value: Any) -> Any:
    """What is neither text nor bytes."""
    try:
        text = json.dumps(value)
    except Exception:
        text = repr(value)
    if len(text) > UPLOAD_BYTES_MAX:
        raise Refused("Downloads are limited to 16 MB. Use `eidolon get` for larger objects.")
    return file(text)


def read(content: Any, start: Any, most: Any) -> dict:
    """The piece from `start` on, of at most so many bytes: {text|data, next, size}."""
    size = len(content)
    start = _number(start, size)
    if not isinstance(most, int) or most < 1:
        raise Refused("Invalid text range.")
    if not content.is_text():
        data = content.read(start, min(most, DATA_BYTES_MAX))
        encoded = b2a_base64(data).decode().strip()
        return {"data": encoded, "next": start + len(data), "size": size}
    for limit in (PIECE_PLAIN_BYTES_MAX, PIECE_BYTES_MAX):
        end = min(start + most, start + limit, size)
        text = letters(content, start, end - start)
        if len(bytes_of(json.dumps(text))) <= PIECE_JSON_BYTES_MAX:
            break
    return {"text": text, "next": end, "size": size}


class Reading:
    """A text as it was when an editor began to read it, whatever is written meanwhile. Each piece
    is read once, then nobody needs it any more."""

    def __init__(self, value: Any, rev: int) -> None:
        content = file_of(value)
        self.content = content.copy() if content is value else content or _as_json(value)
        self.rev, self.left = rev, len(self.content)

    def read(self, start: Any, most: Any) -> dict:
        piece = read(self.content, start, most)
        self.left -= piece["next"] - start
        return piece


def edit(content: Any, at: Any, remove: Any, text: Any) -> None:
    """Put `text` in place of `remove` bytes from `at` on."""
    end = _number(at, len(content)) + _number(remove, len(content))
    if end > len(content) or splits_character(content, at) or splits_character(content, end):
        raise Refused("The offset is outside the text.")
    if not isinstance(text, str):
        raise Refused("The inserted text must be a string.")
    content.replace(at, remove, text)


class Editor:
    """An editor in a browser. After a lost connection it learns here where renames have put its
    text, and whether its last step was taken."""

    def __init__(self, path: list, client: int) -> None:
        self.path, self.step = path, 0
        self.client = client  # the connection that located it last


class Editors(dict[str, Editor]):
    def use(self, name: Any, client: int, path: list) -> Editor:
        """Registers a new one at `path`. The least recently used one is forgotten."""
        if not isinstance(name, str) or len(name) > NAME_MAX:
            return Editor(path, client)
        editor = self[name] = self.pop(name) if name in self else Editor(path, client)
        if len(self) > EDITORS_MAX:
            del self[next(iter(self))]
        return editor

    def follow(self, old: list, new: list) -> None:
        for editor in self.values():
            editor.path = followed(editor.path, old, new)


def _megabytes(size: int) -> str:
    return "%.1f MB" % (size / 1000000)


def check_room(name: str, size: Any) -> None:
    """Refuse a file that the world cannot hold before anything of it has come."""
    if not isinstance(size, int) or size < 0:
        raise Refused("Invalid upload chunk.")
    if size > UPLOAD_BYTES_MAX:
        raise Refused("Uploads are limited to 16 MB. Use `eidolon put` for larger files.")
    free = _free()
    if size > free:
        gc.collect()
        free = _free()
    if size > free:
        told = (name, _megabytes(size), _megabytes(max(free, 0)))
        raise Refused(
            "%s has %s, and this world has room for %s more. Nothing was stored. Delete something "
            "large, or make a cluster with a larger --world-memory." % told
        )


def _free() -> int:
    heap, used, reserve = eidolon.memory()[:3]
    return heap - used - reserve


class Uploads:
    """Files of one browser that are on their way. Nothing of them is seen before the last piece."""

    def __init__(self) -> None:
        self.files: dict[int, Any] = {}

    def add(self, number: Any, encoded: Any, last: bool) -> Any:
        """The whole content with its last piece, else None."""
        if not isinstance(number, int) or not isinstance(encoded, str):
            raise Refused("Invalid upload chunk.")
        if number not in self.files:
            self.files[number] = file(b"")
        content = self.files[number]
        try:
            content.replace(len(content), 0, a2b_base64(encoded))
        except Exception:
            del self.files[number]
            raise
        if sum(len(other) for other in self.files.values()) > UPLOAD_BYTES_MAX:
            del self.files[number]
            raise Refused("Uploads are limited to 16 MB. Use `eidolon put` for larger files.")
        if not last:
            return None
        del self.files[number]
        content.judge()
        return content
