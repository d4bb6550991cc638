"""What a path means: `/NAME/METHOD`, `/NAME/KEY/METHOD`, `/NAME/openapi.json` or `/metrics`.

The token alone decides which object is called. NAME guards against a client's mistake."""

from __future__ import annotations

import codecs
import itertools
from collections.abc import Mapping

from _rpc import access, codec, errors, metrics, references, requests, turns
from _rpc.errors import Refusal

from _sessions import statuses, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from _sessions.statuses import Reply

Route = tuple[str | None, str]  # the key, and the method
OPENAPI = "openapi.json"
SAMPLED_ITEMS = 100  # whose classes count for a mapping's metrics and OpenAPI


def names_in(path: str) -> list[str]:
    if "%" not in path and path.isascii():
        return path.split("/")[1:]
    from urllib.parse import unquote_to_bytes

    try:
        return [unquote_to_bytes(name.encode("latin-1")).decode() for name in path.split("/")[1:]]
    except UnicodeDecodeError:
        raise Refusal(errors.INVALID, "the path is not UTF-8") from None


def route_of(rest: list[str]) -> Route:
    """`rest` follows the object's name."""
    if len(rest) not in (1, 2):
        raise Refusal(errors.NO_METHOD, "the path must be /NAME/METHOD or /NAME/KEY/METHOD, and "
                      "/NAME must be the path of the token's object")
    return rest[0] if len(rest) == 2 else None, rest[-1]


def route_to(target: object, path: str) -> Route:
    """What is in memory comes first: `look` makes a system call, to follow a shell's `mv`."""
    names = names_in(path)
    found: Any = tree.root
    for count, name in enumerate(names[:-1], 1):
        directory, found = found, found._objects.get(name, found._folders.get(name))
        if found is not target and type(found) is not tree.Directory:
            found = tree.look(directory, name, False)
        if found is target:
            return route_of(names[count:])
        if not isinstance(found, tree.Directory):
            break
    return route_of([])


# --- Calls


def aim(reference: references.Reference, route: Route, params: Any) -> requests.Aim | None:
    """As `requests.aim`. An item must be found without any code of a user's."""
    (key, method), target = route, reference.target
    if type(params) not in (list, dict) or not reference.permits(method):
        return None
    if key is not None:
        if getattr(type(target), "__getitem__", None) is not dict.__getitem__:
            return None
        items: Any = target
        target = dict.get(items, key, items)
        if target is items:
            target = dict.get(items, access.key_in(items, key), items)
        if target is items:
            return None
    return target, reference, method, params, b"", b"", key is not None, None


def request_of(route: Route, body: bytes, user: int) -> dict[str, Any]:
    key, method = route
    params = requests.parse(body.removeprefix(codecs.BOM_UTF8).strip() or b"[]", user)
    if type(params) not in (list, dict):
        raise Refusal(errors.PARAMETERS, "the body must be a JSON array or object of arguments")
    if key is not None:
        method, params = "rpc.item", [key, method, params]
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}


class Request(requests.Request):
    """Its reply has no envelope."""

    status = 200

    def success(self, result: object) -> bytes:
        return codec.serialize(result, self.bytes_max)

    def failure(self, identifier: object, error: BaseException) -> bytes:
        body, self.status = statuses.failure_reply(error)
        return body


async def call(caller: requests.Caller, target: object, route: Route, body: bytes, bytes_max: int,
               admit: Callable[[], None]) -> Reply:
    request = Request(caller, target, request_of(route, body, caller.user), bytes_max, admit)
    return await request.answer(), request.status


# --- Documents


def metrics_reply(classes: set[str], permits: Callable[[str], bool]) -> Reply:
    text = metrics.text(lambda cls, method: cls in classes and permits(method))
    return text.encode("utf-8", "replace"), statuses.METRICS


def sampled_classes(target: object) -> list[type]:
    items = target._objects if isinstance(target, tree.Directory) else target
    return list(map(type, itertools.islice(items.values() if isinstance(items, Mapping) else (),
                                           SAMPLED_ITEMS)))


def openapi_reply(path: str, route: Route, target: object, names: str | None) -> Reply:
    from _rpc import openapi

    if route != (None, OPENAPI):
        raise statuses.Failure(405, f"call a method with POST. GET has only /metrics and "
                               f"/NAME/{OPENAPI}")
    permitted = None if names is None else names.split()
    return codec.serialize(openapi.document("/".join(names_in(path)[:-1]), target, permitted,
                                            sampled_classes(target))), 200


def document(reference: references.Reference, path: str) -> Reply:
    """The calling thread has the object's turn."""
    def make() -> Reply:
        if path != "/metrics":
            return openapi_reply(path, route_to(target, path), target, reference.names)
        return metrics_reply(set(map(metrics.name_of, (type(target), *sampled_classes(target)))),
                             lambda name: any(map(reference.permits, (name, "rpc.metrics"))))

    target = reference.target
    access.interface_of(target).check_reachable()
    reply: Reply = turns.run_method(make)
    return reply
