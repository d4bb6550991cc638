"""What a change would lose. It goes ahead only if the user has named each loss with `--discard`.

Its user reports all that it finds, and then calls `check`, so one refusal names everything."""

from __future__ import annotations

from collections.abc import Callable, Iterable

LISTED_MAX = 20


class Refused(Exception):
    """Its text is for the user, and needs no traceback."""


class Plan:
    def __init__(self, discards: Iterable[str] = (),
                 announce: Callable[[str], object] = lambda text: None) -> None:
        """`discards`: whole names, or ends of them that fit only one loss. `announce` tells the
        user of a long pause."""
        self.announce = announce
        self.unused = set(discards)
        self.discarded: list[str] = []
        self.losses: dict[str, tuple[str, Callable[[], object] | None]] = {}
        self.problems: list[str] = []

    def lose(self, name: str, what: str, keep: str, effect: str = "to lose it",
             discard: Callable[[], object] | None = None) -> None:
        """Reads "NAME WHAT. KEEP; or pass --discard NAME EFFECT". `check` calls `discard` then."""
        self.losses[name] = f"{name} {what}.\n  {keep}; or pass --discard {name} {effect}.", discard

    def refuse(self, what: str, advice: str) -> None:
        """For what cannot be discarded."""
        self.problems.append(f"{what}.\n  {advice}.")

    def check(self) -> None:
        """Raises Refused. It can be called again after further findings."""
        accepted = {}
        for word in sorted(self.unused):
            names = [word] if word in self.losses else [
                name for name in self.losses if name.endswith("." + word)]
            if len(names) == 1:
                self.unused.remove(word)
                accepted[names[0]] = self.losses[names[0]][1]
        lines = [text for name, (text, _) in self.losses.items() if name not in accepted]
        lines += self.problems
        self.losses, self.problems = {}, []
        if len(lines) > LISTED_MAX:
            lines[LISTED_MAX:] = [f"{len(lines) - LISTED_MAX} more"]
        if lines:
            raise Refused("\n".join(f"refused: {line}" for line in lines))
        for name, discard in accepted.items():
            self.discarded.append(name)
            if discard is not None:
                discard()
