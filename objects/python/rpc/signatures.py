"""The parameters of methods, without `inspect`, which would cost every world memory."""

from __future__ import annotations

import types

from _rpc import limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

CO_VARARGS, CO_VARKEYWORDS = 4, 8
WRAPPERS_MAX = 16


class Signature:
    """That of the function below its decorators. It is empty if that is not written in Python."""

    def __init__(self, method: Any, is_bound: bool) -> None:
        self.positional: list[str] = []
        self.keyword_only: list[str] = []
        self.rest = self.rest_by_name = ""  # the names after * and **
        for _ in range(WRAPPERS_MAX):
            method = getattr(method, "__func__", None) or getattr(method, "__wrapped__", method)
        self.function = method if isinstance(method, types.FunctionType) else None
        if self.function is None:
            return
        code = self.function.__code__
        names = iter(code.co_varnames)
        self.positional = [next(names) for _ in range(code.co_argcount)][is_bound:]
        self.keyword_only = [next(names) for _ in range(code.co_kwonlyargcount)]
        self.rest = next(names) if code.co_flags & CO_VARARGS else ""
        self.rest_by_name = next(names) if code.co_flags & CO_VARKEYWORDS else ""

    def texts(self) -> list[str] | None:
        """As in a `def`. A default can be a secret, so each is shown as `...`."""
        def text(name: str, stars: str = "") -> str:
            if name not in hints:
                return stars + name + "=..." * (name in optional)
            return f"{stars}{name}: {text_of(hints[name])}" + " = ..." * (name in optional)

        if self.function is None:
            return None
        hints, defaults = self.function.__annotations__, self.function.__defaults__ or ()
        optional = [*self.positional[::-1][:len(defaults)], *(self.function.__kwdefaults__ or ())]
        positional, keyword_only = (
            [text(name) for name in names if not (name.startswith("_") and name in optional)]
            for names in (self.positional, self.keyword_only))
        return [*positional, *[text(self.rest, "*")] * bool(self.rest or keyword_only),
                *keyword_only, *[text(self.rest_by_name, "**")] * bool(self.rest_by_name)]


def text_of(hint: Any) -> str:
    if hasattr(hint, "__metadata__"):  # of Annotated: any object, whose repr may be private
        hint = hint.__origin__
    is_class = isinstance(hint, type) and not isinstance(hint, types.GenericAlias)
    is_typing = type(hint).__module__ in ("types", "typing") or hint is None or type(hint) is str
    text = hint.__name__ if is_class else str(hint) if is_typing else "..."
    return text.replace("typing.", "").replace("__main__.", "")[:limits.ANNOTATION_CHARACTERS]
