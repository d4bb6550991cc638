"""What `eidolon shell --session` and `eidolon session` say to a Linux world's port."""

import re

import world


def ask(running, what, source=b""):
    """The answer's output, and whether it ended well."""
    client = running.connect(first=f"exec /sessions/{what} {len(source)}\n".encode() + source)
    answer = client.read_to_end()
    client.close()
    assert answer.startswith(b"sessions 1\n"), answer
    output, failed = world.parse_exec(answer[len(b"sessions 1\n"):])
    return output, not failed


def begin_session(running, name, *arguments, how="begin"):
    """Without arguments a login shell."""
    wish = ["t80x24", *([f"a{argument}" for argument in arguments] or ["l"])]
    return ask(running, f"{how}/{name}", "".join(text + "\0" for text in wish).encode())[0]


def end_session(running, name):
    assert ask(running, f"end/{name}") == ("", True)


def sessions(running):
    """What each runs, by its name."""
    return dict(re.findall(r"session (\S+) \d+ \d+ \d+ \d+\n(.*)\n", ask(running, "list")[0]))
