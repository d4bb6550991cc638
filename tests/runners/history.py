"""What the runners need from git: the commit, and what has changed since a complete run.

tests/last-full-run has a line `CHECK COMMIT` for the checks `tests` and `analyzer`: the last commit
at which all of that check passed.
"""

import os
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LAST_FULL_RUN = "tests/last-full-run"


def git(*arguments):
    """Its output; None if it fails, or if these sources are not a clone."""
    if not os.path.exists(os.path.join(ROOT, ".git")):
        return None
    done = subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, text=True)
    return done.stdout if done.returncode == 0 else None


def head():
    return (git("rev-parse", "HEAD") or "").strip() or None


def all_files():
    """Files that are not added yet are meant to be, unless git ignores them."""
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    if names is None:
        sys.exit(f"git cannot list the files of {ROOT}; run this in a clone of the repository")
    return sorted({name for name in names.split("\0") if os.path.isfile(os.path.join(ROOT, name))})


def changed_since(commit, moves=True):
    """The paths that differ from `commit`, with files that are not added yet. With `moves`, both
    paths of a file that only moved count. None if git does not know the commit."""
    how = ["--no-renames"] if moves else ["--find-renames=100%", "--diff-filter=r"]
    changed = git("diff", "--name-only", "-z", *how, commit, "--") if commit else None
    if changed is None:
        return None
    new = git("ls-files", "-z", "--others", "--exclude-standard")
    return set((changed + new).split("\0")) - {"", LAST_FULL_RUN}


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
