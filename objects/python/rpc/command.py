"""`eidolon object list` and `eidolon object show`, inside a world."""

from __future__ import annotations

import argparse
import json
import os
import signal
import sys
from collections.abc import Iterator
from typing import Any

from _sessions import nodes

from _rpc import api, client, errors
from _rpc.failures import printable

LIST_TIMEOUT_S, SHOW_TIMEOUT_S = 5, 30
VALUE_COLUMNS = 60

Description = dict[str, Any]


def describe(address: str, timeout: float) -> Description:
    """Whatever a server answers, the result has all members, with the right types."""
    try:
        found = client.call(api.connect(address), "rpc.describe", [], timeout)
    except errors.CallError as error:
        if error.code != errors.NO_METHOD:
            raise
        found = {}
    found = found if type(found) is dict else {}
    defaults: Description = {"class": "(unknown)", "methods": [], "values": {}}
    return {**found, **{name: default for name, default in defaults.items()
                        if type(found.get(name)) is not type(default)}}


def reason_of(error: Exception) -> str:
    if isinstance(error, (TimeoutError, BlockingIOError)):
        return "no answer: a method is still running, or this socket is not an object"
    if isinstance(error, ConnectionRefusedError):
        return "no server listens there: it has ended, or this is an ordinary file"
    return getattr(error, "strerror", None) or str(error)


def listed(path: str) -> Description:
    try:
        return {**describe(path, LIST_TIMEOUT_S), "path": path}
    except (OSError, errors.CallError) as error:
        return {"path": path, "error": reason_of(error)}


def of_interpreter(directory: str) -> Iterator[Description]:
    """Many to a call, also those that have no socket. Only root may ask."""
    interpreter = client.Proxy(nodes.CALLS_SOCKET)
    try:
        page = client.call(interpreter, "first_page", [directory])
    except OSError as error:
        if isinstance(error, errors.CallError):
            raise
        return
    while page:
        yield from map(json.loads, page)
        page = client.call(interpreter, "next_page", [])


def objects_below(top: str) -> Iterator[Description]:
    """System directories are left out, unless `top` is in one."""
    if not os.path.isdir(top):
        yield listed(top)
        return
    seen = set()
    for description in of_interpreter(top):
        seen.add(description["path"])
        yield description
    unreadable: list[OSError] = []
    for directory, directories, names in os.walk(top, onerror=unreadable.append):
        directories[:] = sorted(name for name in directories
                                if directory != "/" or not nodes.is_of_system(name))
        for path in (os.path.join(directory, name) for name in sorted(names)):
            if path not in seen and nodes.is_socket(path) and not os.path.islink(path):
                yield listed(path)
    yield from ({"path": error.filename, "error": error.strerror} for error in unreadable)


def text_of(value: Any) -> str:
    """JSON, but with summaries in angle brackets. It recurses as deep as a message is nested."""
    if type(value) is list:
        return f"[{', '.join(map(text_of, value))}]"
    if type(value) is not dict:
        return json.dumps(value, ensure_ascii=False)
    if value.keys() == {"$summary"}:
        return f"<{value['$summary']}>"
    return "{%s}" % ", ".join(f"{text_of(key)}: {text_of(item)}" for key, item in value.items())


def row_of(one: Description) -> str:
    if "class" not in one:
        return f"{one['path']:<23} {'?':<15} {one['error']}"
    values = text_of(one["value"]) if "value" in one else " ".join(
        f"{name}={text_of(value)}" for name, value in one["values"].items())
    if len(values) > VALUE_COLUMNS:
        values = values[:VALUE_COLUMNS - 3] + "..."
    return f"{one['path']:<23} {one['class']:<15} {values}".rstrip()


def list_objects(path: str, as_json: bool) -> None:
    os.stat(path)
    print("[" if as_json else f"{'PATH':<23} {'CLASS':<15} VALUES", end="")
    for index, one in enumerate(objects_below(os.path.realpath(path))):
        print("," if as_json and index else "")
        print(json.dumps(one) if as_json else printable(row_of(one)), end="")
    print("\n]" if as_json else "")


def show_object(address: str, as_json: bool) -> None:
    if os.path.isdir(address):
        return list_objects(address, as_json)
    if address.startswith("{"):
        address = client.token_in(json.loads(address))
    one = describe(address, SHOW_TIMEOUT_S)
    lines = [f"class: {one['class']}", f"methods: {' '.join(map(str, one['methods'])) or '(none)'}"]
    if type(one.get("parameters")) is dict:
        lines += [f"  {name}({', '.join(map(str, texts))})"
                  for name, texts in one["parameters"].items() if type(texts) is list]
    if "value" in one:
        lines.append(f"value: {text_of(one['value'])}")
    lines += [f"{name} = {text_of(value)}" for name, value in one["values"].items()]
    if "omitted" in one:
        lines.append(f"... and {one['omitted']} more")
    print(json.dumps(one) if as_json else "\n".join(map(printable, lines)))


def main() -> None:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    parser = argparse.ArgumentParser("eidolon object")
    commands = parser.add_subparsers(required=True)
    listing = commands.add_parser("list", description="List the objects below a directory.")
    listing.add_argument("address", metavar="PATH", nargs="?", default="/")
    showing = commands.add_parser("show", description="Show an object's methods and values.")
    showing.add_argument("address", metavar="OBJECT", help="a path or a token")
    for command, run in ((listing, list_objects), (showing, show_object)):
        command.add_argument("-o", "--output", choices=("text", "json"), default="text")
        command.set_defaults(run=run)
    options = parser.parse_args()
    try:
        options.run(options.address, options.output == "json")
    except (OSError, ValueError, TypeError, errors.CallError) as error:
        sys.exit(printable(f"eidolon: {options.address}: {reason_of(error)}"))


if __name__ == "__main__":
    main()
