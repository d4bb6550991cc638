"""What `tree` needs of files and folders by their paths. It knows no Directory."""

from __future__ import annotations

import codecs
import errno
import itertools
import os
import stat

import _world

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Container, Iterator
    from typing import Any

# The system's own, directly below `root`. Users keep things of theirs only in the first ones.
INHABITED = tuple("home root tmp srv opt mnt media var etc run".split())
SYSTEM = frozenset((*INHABITED, *"bin boot dev lib32 lib64 libx32 proc sbin sys usr".split()))
SYSTEM_LIBRARIES = ("/lib/x86_64-linux-gnu", "/lib/apk")  # else `lib` is for a user's modules
LOOSE = "/usr/lib/eidolon/loose/"  # what was taken out of the tree, and lives on
SHARED = "/usr/lib/eidolon/shared/"  # what interpreters have for one another (`copies`)
NAME_BYTES_MAX = 255
REMOVED_BYTES = 256 * 8  # REMOVED_INODES_MAX of objects/linux/files/limits.h
PIECE = 1 << 16  # letters that are written at once: a long text needs no room for a copy
# objects/linux/sockets/unix_objects.h
MARK, MARK_DEVICE = stat.S_IFSOCK | 0o600, 0xe1d0  # of an object's socket
CALLS_SOCKET, UNLISTED = "/usr/lib/eidolon/objects", "trusted.eidolon.objects"
# objects/world/python/requests.h
HAS_OBJECTS, LOST_OBJECTS = "/usr/lib/eidolon/has-objects", "/usr/lib/eidolon/lost-objects"
# Exists while every object below `root` has a mark (cluster-sim/command/rootfs/salvage.c).
ALL_MARKED = "/usr/lib/eidolon/all-marked"
# An attribute of a file whose content would be taken for the other kind.
KIND, TEXT, BYTES = "user.eidolon.kind", b"text", b"bytes"
NOTHING: Any = object()

new_names = itertools.count()


# --- Names


def is_of_system(name: str) -> bool:
    if name == "lib":
        return os.path.islink("/lib") or any(map(os.path.exists, SYSTEM_LIBRARIES))
    return name in SYSTEM


def is_file_name(name: str) -> bool:
    try:
        fits = 0 < len(os.fsencode(name)) <= NAME_BYTES_MAX
    except UnicodeEncodeError:
        return False
    return fits and "/" not in name and "\0" not in name and name not in (".", "..")


def loose_place() -> str:
    """A new one. It names its process: a fork has copies of all objects, and owns nothing."""
    if not os.path.isdir(LOOSE):
        os.makedirs(LOOSE, 0o700, exist_ok=True)
    return f"{LOOSE}{os.getpid()}-{next(new_names)}"


def is_loose(path: str) -> bool:
    """Itself, and not by a folder above it."""
    return path.startswith(LOOSE) and "/" not in path[len(LOOSE):-1]


def is_own_loose(path: str) -> bool:
    return is_loose(path) and path.startswith(f"{LOOSE}{os.getpid()}-")


# --- Folders


def entries_of(path: str, without: Container[str] = ()) -> list[os.DirEntry[str]]:
    try:
        with os.scandir(path) as entries:
            return [entry for entry in entries if entry.name not in without]
    except (FileNotFoundError, NotADirectoryError):
        return []


def is_socket(path: str) -> bool:
    try:
        return stat.S_ISSOCK(os.stat(path).st_mode)
    except OSError:
        return False


def is_mark_status(status: os.stat_result) -> bool:
    return stat.S_ISSOCK(status.st_mode) and status.st_rdev == MARK_DEVICE


def is_mark(entry: os.DirEntry[str], of_any_release: bool = False) -> bool:
    """Before release 0.12, a mark was a socket without permissions."""
    if entry.is_symlink() or entry.is_file() or entry.is_dir():  # known without a call
        return False
    try:
        status = entry.stat()
    except FileNotFoundError:
        return False
    return is_mark_status(status) or of_any_release and status.st_mode == stat.S_IFSOCK


def below(path: str) -> Iterator[os.DirEntry[str]]:
    """Each folder comes before what is in it. No link is followed."""
    waiting = [path]
    while waiting:
        folder = waiting.pop()
        for entry in entries_of(folder) if len(folder) < 4096 - NAME_BYTES_MAX else ():
            if folder == "/" and is_of_system(entry.name):
                continue
            yield entry
            if entry.is_dir(follow_symlinks=False):
                waiting.append(entry.path)


def of_users() -> Iterator[os.DirEntry[str]]:
    for top in ("", *INHABITED, LOOSE[1:-1]):
        yield from below("/" + top)


def of_system() -> Iterator[os.DirEntry[str]]:
    """What `of_users` leaves out."""
    for entry in entries_of("/", ("proc", "sys")):
        if is_of_system(entry.name):
            yield entry
            if entry.name not in INHABITED and entry.is_dir(follow_symlinks=False):
                yield from below(entry.path)


def recently_removed() -> set[int]:
    numbers = bytearray(REMOVED_BYTES)
    try:
        _world.ask(_world.REMOVED, 0, numbers)
    except OSError:
        pass  # the Linux layer is older
    return set(memoryview(numbers).cast("Q"))


def find(numbers: set[int]) -> dict[int, str]:
    """The paths of those nodes that are there."""
    found: dict[int, str] = {}
    numbers = numbers - recently_removed()
    for entry in itertools.chain(of_users(), of_system()) if numbers else ():
        if entry.inode() in numbers:
            found[entry.inode()] = entry.path
            if len(found) == len(numbers):
                break
    return found


def remove(path: str) -> None:
    """With all that is in it, if it is there."""
    is_folder = os.path.isdir(path) and not os.path.islink(path)
    for entry in reversed(list(below(path))) if is_folder else ():
        (os.rmdir if entry.is_dir(follow_symlinks=False) else os.unlink)(entry.path)
    try:
        (os.rmdir if is_folder else os.unlink)(path)
    except FileNotFoundError:
        pass


def copy(source: str, place: str) -> None:
    """With rights, times and attributes. Calls itself as deep as the folders are."""
    import shutil

    facts = os.lstat(source)
    if stat.S_ISDIR(facts.st_mode):
        os.mkdir(place)
        for entry in entries_of(source):
            copy(entry.path, f"{place}/{entry.name}")
    elif stat.S_ISREG(facts.st_mode) or stat.S_ISLNK(facts.st_mode):
        shutil.copyfile(source, place, follow_symlinks=False)
    else:
        os.mknod(place, facts.st_mode, facts.st_rdev)
    os.lchown(place, facts.st_uid, facts.st_gid)
    shutil.copystat(source, place, follow_symlinks=False)


def move(source: str, place: str) -> bool:
    """Whole, or not at all. False: it went to another volume, so its nodes are new ones."""
    try:
        os.rename(source, place)
        return True
    except OSError as error:
        if error.errno != errno.EXDEV:
            raise
    beside = f"{os.path.dirname(place)}/.moving-{os.getpid()}-{next(new_names)}"
    try:
        copy(source, beside)
        os.rename(beside, place)
    finally:
        remove(beside)
    remove(source)
    return False


# --- Texts and bytes


def kind_of(file: int | str) -> bytes | None:
    try:
        return os.getxattr(file, KIND)
    except OSError:
        return None


def text_of(content: bytes | bytearray, is_whole: bool = True) -> str | None:
    try:
        return codecs.utf_8_decode(content, None, is_whole)[0]
    except UnicodeDecodeError:
        return None


def open_regular(place: str, flags: int = os.O_RDONLY) -> int:
    """Negative: it is none. To open a pipe or a device could wait for ever, or do harm."""
    try:
        is_regular = stat.S_ISREG(os.stat(place).st_mode)
        number = os.open(place, flags | os.O_NONBLOCK) if is_regular else -1
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENXIO, errno.EISDIR):
            raise
        return -1
    if number >= 0 and not stat.S_ISREG(os.fstat(number).st_mode):  # it has just been replaced
        os.close(number)
        return -1
    return number


def read(place: str, most: int = -1) -> Any:
    """A text, if it is one and was not assigned as bytes; None: it has no content. `most`: of its
    bytes."""
    number = open_regular(place)
    if number < 0:
        return None if os.path.lexists(place) else NOTHING
    with open(number, "rb", buffering=0) as file:
        content, kind = file.read(most), kind_of(number)
    if kind == BYTES or kind != TEXT and b"\0" in content:
        return content
    text = text_of(content, len(content) != most)
    return content if text is None else text


def write_loose(content: str | bytes | bytearray, is_text: bool) -> str:
    """Returns its path."""
    new = loose_place()
    try:
        with open(new, "xb") as file:
            for at in range(0, len(content), PIECE):
                piece = content[at:at + PIECE]
                file.write(piece.encode() if isinstance(piece, str) else piece)
            if is_text == ("\0" in content if isinstance(content, str) else b"\0" in content):
                os.setxattr(file.fileno(), KIND, TEXT if is_text else BYTES)
    except BaseException:
        remove(new)
        raise
    return new


def succeed(new: str, place: str) -> str:
    """The file is to take the place of another: it gets that one's owner and rights. Returns where
    it has to go, so that a link stays."""
    if not os.path.isfile(place):
        return place
    facts = os.stat(place)
    os.chown(new, facts.st_uid, facts.st_gid)
    os.chmod(new, facts.st_mode)
    return os.path.realpath(place) if os.path.islink(place) else place
