"""Error codes, and the conversion between exceptions and JSON-RPC error objects."""

from __future__ import annotations

import builtins
import functools

from _rpc import limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

PARSE, INVALID, NO_METHOD, PARAMETERS, UNSENDABLE = -32700, -32600, -32601, -32602, -32603
FAILED, DENIED, GONE, LIMIT, LOST, REPLACED = range(-32000, -32006, -1)
HAVE_RUN = (FAILED, UNSENDABLE, LOST)  # after any other, the method has not run

BUILT_IN_OF_CODE: dict[int, Any] = {NO_METHOD: AttributeError, PARAMETERS: TypeError,
                                    DENIED: PermissionError, GONE: ReferenceError}
# They would end the caller's loop silently, or cannot be made from a message.
NEVER_RAISED = ("StopIteration", "StopAsyncIteration", "ExceptionGroup")
BUILT_IN_OF_NAME: dict[str, Any] = {
    name: kind for name, kind in vars(builtins).items()
    if isinstance(kind, type) and issubclass(kind, Exception) and name not in NEVER_RAISED}


class Refusal(Exception):
    """This server's own error reply. Any other exception is the method's."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __reduce__(self) -> tuple[Any, ...]:
        return Refusal, (self.code, str(self))


class CallError(Exception):
    """A call has failed. `code` is the protocol's, and `type` names the server's exception."""

    __module__ = "eidolon"

    def __init__(self, message: str, code: int = FAILED, type: str = "") -> None:
        self.args = (message,)
        self.code, self.type = code, type

    def __str__(self) -> str:
        is_named = self.type in ("", type(self).__name__)
        return str(self.args[0]) if is_named else f"{self.type}: {self.args[0]}"

    def __reduce__(self) -> tuple[Any, ...]:
        return exception_for, (self.code, self.args[0], self.type)


class Lost(CallError):
    """The call ran once or not at all: its server ended, or a linked cluster was rolled back."""

    __module__ = "eidolon"


@functools.cache
def combined_with(built_in: type) -> type[CallError]:
    return type(built_in.__name__, (CallError, built_in), {"__module__": "builtins"})


def exception_for(code: int, message: str, name: str = "") -> CallError:
    """It is also an instance of the built-in exception `name`, if there is one."""
    if code == LOST:
        return Lost(message, code)
    built_in = BUILT_IN_OF_CODE.get(code) or BUILT_IN_OF_NAME.get(name)
    if built_in is not None:
        return combined_with(built_in)(message, code, name)
    return CallError(message, code, name)


def from_json(error: Any) -> CallError:
    if type(error) is not dict or type(error.get("code")) is not int:
        return exception_for(LOST, "the server's reply has neither a result nor an error code")
    name = error["data"].get("type", "") if type(error.get("data")) is dict else ""
    return exception_for(error["code"], str(error.get("message", "")), str(name))


def to_json(error: BaseException) -> dict[str, Any]:
    try:
        message = str(error.args[0] if isinstance(error, CallError) else error)
    except Exception:
        message = "(its message cannot be shown)"
    message = message[:limits.ERROR_CHARACTERS].encode("utf-8", "backslashreplace").decode()
    if isinstance(error, Refusal):
        return {"code": error.code, "message": message}
    name = error.type if isinstance(error, CallError) and error.type else type(error).__name__
    return {"code": FAILED, "message": message, "data": {"type": name}}
