"""What the runners and linters need from git: the commit, the files, and what has changed."""

import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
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
    """The .c files whose code, or whose own header's, differs from the last release. All of them if
    the analyzer had other settings then, or if the clone lacks that commit."""
    with open(os.path.join(ROOT, "tests", "releases"), encoding="utf-8") as file:
        commit = file.read().split()[-1]
    if git("cat-file", "-e", commit + "^{commit}") is None:
        print(f"lint: this clone lacks the last release, {commit}, so the analyzer checks all "
              "files. `git fetch --unshallow` avoids that.", file=sys.stderr)
        return sources
    if ".clang-tidy" in new_files() or git("diff", "--name-only", commit, "--", ".clang-tidy"):
        return sources
    code = code_changed_since(commit)
    return [name for name in sources if name in code or name[:-1] + "h" in code]
