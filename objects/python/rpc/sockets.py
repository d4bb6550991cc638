"""Unix sockets by paths of any length. `_socket` saves a world the memory of `socket`."""

from __future__ import annotations

import _socket
import contextlib
import errno
import os
import stat
import sys

from _rpc import limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

# objects/linux/sockets/unix_objects.h
UNLISTED_ATTRIBUTE = "trusted.eidolon.objects"
UCRED_BYTES = 12


def references_directory() -> str:
    return os.environ.get("EIDOLON_REFERENCES") or "/usr/lib/eidolon/references"


def peer_user(connection: _socket.socket) -> int:
    credentials = connection.getsockopt(_socket.SOL_SOCKET, _socket.SO_PEERCRED, UCRED_BYTES)
    return int.from_bytes(credentials[4:8], sys.byteorder)


def has_unlisted_objects(directory: str) -> bool:
    return UNLISTED_ATTRIBUTE in os.listxattr(directory)


@contextlib.contextmanager
def pinned(path: str) -> Iterator[str]:
    """A short name for what the absolute `path` leads to now.

    No other user's symbolic link is followed: it could turn this process's permissions against
    another object."""
    with contextlib.ExitStack() as descriptors:
        def open_path(name: str, flags: int) -> int:
            descriptor = os.open(name, os.O_PATH | flags)
            descriptors.callback(os.close, descriptor)
            return descriptor

        found = "/"
        try:
            for name in filter(None, path.split("/")):
                directory, found = found, f"{found}/{name}"
                try:
                    descriptor = open_path(found, os.O_NOFOLLOW)
                except FileNotFoundError:
                    if has_unlisted_objects(directory):
                        continue
                    raise
                status = os.fstat(descriptor)
                if stat.S_ISLNK(status.st_mode):
                    if not limits.is_owner(status.st_uid):
                        raise OSError(errno.EACCES, "Leads through another user's symbolic link")
                    target = os.readlink("", dir_fd=descriptor)
                    descriptor = open_path(os.path.join(directory, target), 0)
                found = f"/proc/self/fd/{descriptor}"
            yield found
        except OSError as error:
            raise (OSError(error.errno, error.strerror, path) if error.errno else error) from None


def connect(path: str, timeout: float | None) -> _socket.socket:
    connection = _socket.socket(_socket.AF_UNIX)
    try:
        connection.settimeout(timeout)
        with pinned(path) as address:
            connection.connect(address)
    except BaseException:
        connection.close()
        raise
    return connection


def is_dead(path: str) -> bool:
    """Whether this is a socket at which nobody listens."""
    try:
        if stat.S_ISSOCK(os.lstat(path).st_mode):
            connect(path, 0).close()
    except OSError as error:
        return error.errno == errno.ECONNREFUSED
    return False


def listen_beside(path: str, mode: int) -> tuple[_socket.socket, str]:
    """Returns a listener and its temporary path, which the caller renames or removes."""
    name = f".object-{os.urandom(8).hex()}"
    listener = _socket.socket(_socket.AF_UNIX)
    try:
        with pinned(os.path.dirname(path)) as directory:
            listener.bind(f"{directory}/{name}")
        temporary = os.path.join(os.path.dirname(path), name)
        with pinned(temporary) as own:
            os.chmod(own, mode)
        listener.listen(limits.CONNECTIONS)
    except BaseException:
        listener.close()
        raise
    return listener, temporary
