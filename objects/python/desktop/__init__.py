"""desktop: what browsers see of the world, and change in it. See README.md.

The world's server for browsers owns their sockets and calls `serve(browser)` in a thread of its
own. `browser` offers:

    receive(pause_ms)   waits for the next (client, text): a text frame of that browser. '': it has
                        come; None: it has gone; True: it takes frames again. (0, None): programs
                        of other sessions have run since the last return, the world has resumed, or
                        a node has changed; not sooner than after pause_ms, and never if that is
                        None. So an idle world is not woken.
    send(client, text)  queues a frame, whole. False: it was not, that browser takes no more now
    run(path, session)  starts the program there in the session of that name, or in one of its own
                        (None), which stays with what it said; returns the session's name. OSError:
                        a sentence why not
    loaded(name)        (session, module) of each session that has loaded the module of that name
    sessions()          (name, busy, viewers) of each session
    failures()          (session, thread, at_ms, text) of each exception that ended something
    resumed()           (how often the world has resumed, its last pause in ms or None, the cause)
    poke()              makes `receive` return (0, None) at once

and in a world with a system:

    system()            the names by which `root` gives that system's own folders
    programs()          sessions as {name, runs, leader, bytes} and processes as {process, leader,
                        user, runs, bytes, ms, is_python}. `leader`: the process that a shell's have
                        in common; None: the session speaks Python
    shell(name)         begins a login shell as a session, and returns its name. OSError: why not
    screens()           the users who can have a graphical session
    end(process, force) SIGTERM, or SIGKILL
    proxy(path)         a proxy for the socket there
    is_object(proxy)    whether it is known to speak the object protocol; it sends nothing
    call(proxy, method, params, seconds)    as `_rpc.client.call`

There `receive` heeds only programs of sessions; others by files that were looked at since it last
gave (0, None), and all if `programs` or `heed_all` was called since.

Only `receive` and `call` wait. All but `receive` work in any thread. Bounds: `limits`."""

from __future__ import annotations

from __future__ import annotations

import builtins

from .requests import Desktop

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def serve(browser: Any, root: Any = None, folder: Any = None) -> None:
    """Serve browsers for as long as the world lives. `root`, `folder`: for tests."""
    if root is None:
        root, folder = builtins.root, builtins.Directory
    desktop = Desktop(browser, root, folder)
    pause_ms = None
    while True:
        client, text = browser.receive(pause_ms)
        pause_ms = desktop.take(client, text)
