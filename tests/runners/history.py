"""What the runners need from git: the commit, and what has changed since a complete run.

tests/last-full-run has a line `CHECK COMMIT` for each area and for the `analyzer`: the last commit
at which all of that check passed.
"""

import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LAST_FULL_RUN = "tests/last-full-run"
NO_CODE = re.compile(r"(#include .*|#(ifndef|define) \w+_H)?")


def git(*arguments):
    """Its output; None if it fails, or if these sources are not a clone."""
    if not os.path.exists(os.path.join(ROOT, ".git")):
        return None
    done = subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, errors="replace")
    return done.stdout if done.returncode == 0 else None


def head():
    return (git("rev-parse", "HEAD") or "").strip() or None


def all_files():
    """Files that are not added yet are meant to be, unless git ignores them."""
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    if names is None:
        sys.exit(f"git cannot list the files of {ROOT}; run this in a clone of the repository")
    return sorted({name for name in names.split("\0") if os.path.isfile(os.path.join(ROOT, name))})


def new_files():
    return set(git("ls-files", "-z", "--others", "--exclude-standard").split("\0")) - {""}


def changed_since(commit):
    """The paths that differ from `commit`, with files that are not added yet. Both paths of a file
    that moved count. None if git does not know the commit."""
    changed = git("diff", "--name-only", "-z", "--no-renames", commit, "--") if commit else None
    if changed is None:
        return None
    return (set(changed.split("\0")) | new_files()) - {"", LAST_FULL_RUN}


def patch_since(commit, *paths):
    """The lines of a diff without context. `<` and `>` mark changed lines, as a line of C may begin
    like a diff's header."""
    return git("-c", "core.quotePath=false", "diff", "--no-ext-diff", "--no-color", "--no-prefix",
               "--unified=0", "--find-renames", "-l0", "--output-indicator-old=<",
               "--output-indicator-new=>", commit, "--", *paths).split("\n")


def code_changed_since(commit):
    """The C files in which more has changed than their path, #include lines, include guards and
    blank lines. git must know the commit."""
    changed = {name for name in new_files() if name.endswith((".c", ".h"))}
    for line in patch_since(commit, "*.c", "*.h"):
        if line.startswith("+++ "):
            name = line.removeprefix("+++ ")
        elif line.startswith(("<", ">")) and not NO_CODE.fullmatch(line[1:]):
            changed.add(name)
    return changed - {"/dev/null"}


def to_analyze(sources):
    """The .c files whose code, or whose own header's, changed since the analyzer's last complete
    run. All of them if that run is unknown, or had other settings."""
    commit = last_full_runs()["analyzer"]
    changed = changed_since(commit)
    if changed is None or ".clang-tidy" in changed:
        return sources
    code = code_changed_since(commit)
    return [name for name in sources if name in code or name[:-1] + "h" in code]


def clean_head():
    """The commit, if the sources are exactly that; otherwise None."""
    commit = head()
    return commit if changed_since(commit) == set() else None


def last_full_runs():
    with open(os.path.join(ROOT, LAST_FULL_RUN), encoding="utf-8") as file:
        return dict(line.split() for line in file if line.strip() and not line.startswith("#"))


def record_full_run(checks, commit):
    commits = {**last_full_runs(), **dict.fromkeys(checks, commit)}
    with open(os.path.join(ROOT, LAST_FULL_RUN), "w", encoding="utf-8") as file:
        file.write("# The last commit at which each check passed whole. Test runs write it.\n")
        file.writelines(f"{check} {commit}\n" for check, commit in commits.items())
