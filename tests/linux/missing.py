"""A list of others' tests that do not pass in a world, each with its reason.

A line is a test's name, in which * stands for anything, and the reason. A test that fails must be
in the list, and one that is there must fail: so the list tells today's state. Only a name with ?
before it may do either, as that of a test which depends on the machine's speed."""

import os
import re


class Missing:
    def __init__(self, *paths):
        self.name = " or ".join(map(os.path.basename, paths))
        self.failing, self.unsteady, lines = [], [], []
        for path in paths:
            with open(path) as file:
                lines += [line.split(None, 1) for line in file if line.strip() and line[0] != "#"]
        for name, *reason in lines:
            if not reason:
                raise ValueError(f"{name} has no reason in {self.name}: write it behind the name")
            pattern = re.compile(re.escape(name.lstrip("?")).replace(r"\*", ".*"))
            (self.unsteady if name[0] == "?" else self.failing).append(pattern)

    def has(self, test):
        return any(pattern.fullmatch(test) for pattern in self.failing + self.unsteady)

    def complaint(self, test, how, detail=""):
        """What is wrong with a test that ended so, "passed" or otherwise; None: nothing."""
        if how != "passed":
            return None if self.has(test) else f"{test} {how}: {detail}"
        if any(pattern.fullmatch(test) for pattern in self.failing):
            return f"{test} passes: take it from {self.name}"
        return None
