"""One interpreter at a time may read, merge and replace a record of `copies`.

A claim is a symbolic link beside the record. It names the file that is to replace the record, and
says when it was made. Its interpreter may hang or be killed, so after CLAIM_S another one removes
both. The first one then has no file to rename, and cannot overwrite what it has not read."""

from __future__ import annotations

import os
import time

import _world

from _sessions import session

CLAIM_S = 1


class Busy(Exception):
    """Another interpreter has the claim. The record is unchanged."""


def unlink(path: str) -> None:
    try:
        os.unlink(path)
    except FileNotFoundError:
        pass


class Claim:
    def __init__(self, record: str) -> None:
        self.record, self.link = record, f"{record}.claim"
        self.new = f"{record}.{session.PLANT}"
        self.text = f"{self.new} {time.monotonic()}"
        self.has_replaced = False

    def __enter__(self) -> Claim:
        self.file = open(self.new, "wb")  # first, so that whoever removes the claim finds it
        try:
            os.symlink(self.text, self.link)
        except BaseException as error:
            self.__exit__()
            if not isinstance(error, FileExistsError):
                raise
            self.remove_if_old()
            raise Busy from None
        return self

    def __exit__(self, *failure: object) -> None:
        try:
            self.file.close()
        finally:
            if not self.has_replaced:
                unlink(self.new)
            if self.holder() == self.text:
                unlink(self.link)

    def holder(self) -> str:
        try:
            return os.readlink(self.link)
        except FileNotFoundError:
            return ""

    def remove_if_old(self) -> None:
        new, _, made = self.holder().rpartition(" ")
        if new and time.monotonic() > float(made) + CLAIM_S:
            unlink(new)
            unlink(self.link)

    def replace(self, content: bytes) -> int:
        """Returns the record's new version."""
        self.file.write(content)
        self.file.close()
        version: int = _world.node_of(self.new)
        try:
            os.rename(self.new, self.record)
        except FileNotFoundError:
            raise Busy from None
        self.has_replaced = True
        return version
