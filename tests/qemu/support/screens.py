"""A cluster with the graphical desktop, and its screen in Chromium."""

import os
import shlex
import subprocess
import time

from chromium import Page
from lab import ROOT, wait_until
from scenario import WatchedCluster

DEADLINE_S = 900
PROGRAM_S = 300  # for a graphical program on emulated nodes, beside other tests
# Counts the page's WebSockets, and notes when the screen was last drawn.
WATCH = """window.sockets = window.drawnAt = 0;
    window.WebSocket = new Proxy(WebSocket, {
        construct(Real, all) { sockets++; return new Real(...all); }});
    const context = CanvasRenderingContext2D.prototype, draw = context.drawImage;
    context.drawImage = function (...all) {
        draw.apply(this, all);
        if (this.canvas.isConnected) drawnAt = performance.now();
    };"""


class Desktop(WatchedCluster):
    def __init__(self, nodes=3, packages=(), **options):
        subprocess.run([os.path.join(ROOT, "third-party", "setup.sh"), "packages-systems"],
                       check=True, capture_output=True)
        self.packages = [word for name in packages for word in ("--package", name)]
        super().__init__(nodes, **{"system": "desktop", **options})

    def try_command(self, verb, *more, **options):
        options["timeout_s"] = max(DEADLINE_S, options.get("timeout_s", 0))
        return super().try_command(verb, *more, *self.packages * (verb == "create"), **options)

    def start(self, timeout_s=DEADLINE_S):
        super().start(timeout_s)

    def wait_ok(self, deadline_s=DEADLINE_S):
        super().wait_ok(deadline_s)

    def sh(self, script):
        return self.command("shell", "--", "sh", "-ec", script)

    def in_session(self, script):
        """As the default user, with the environment of the session's panel."""
        return self.sh("xargs -0 -a /proc/$(pgrep -xu user lxpanel)/environ sh -c "
                       """'exec setpriv --reuid user --regid user --init-groups env "$@" sh -c"""
                       f""" "$0"' {shlex.quote('cd; ' + script)}""")

    def windows(self):
        return self.sh("DISPLAY=:0 XAUTHORITY=/run/eidolon-screen/user/Xauthority wmctrl -lx || :")

    def wait_window(self, name, is_open=True, deadline_s=PROGRAM_S):
        wait_until(lambda: (name in self.windows()) == is_open, f"the window {name}", deadline_s, 1)

    def launch(self, command, window, deadline_s=PROGRAM_S):
        self.in_session(f"setsid -f {command} >/dev/null 2>&1")
        self.wait_window(window, deadline_s=deadline_s)


class Screen(Page):
    def __init__(self, browser, link, **options):
        super().__init__(browser, link.strip(), before=WATCH, **options)

    def wait_state(self, state):
        script = "return document.querySelector('.vnc')?.dataset.state"
        wait_until(lambda: self.js(script) == state, f"the screen is {state}", PROGRAM_S)

    def wait_size(self, width, height):
        self.wait("!!document.querySelector(arguments[0])",
                  f'.vnc canvas[width="{width}"][height="{height}"]')

    def wait_still(self, seconds=1):
        """Until nothing has been drawn for so long."""
        time.sleep(seconds)
        script = "return drawnAt > 0 && performance.now() - drawnAt > arguments[0]"
        wait_until(lambda: self.js(script, seconds * 1000), "a still screen", PROGRAM_S, 0.2)

    def line(self, text):
        self.type(text)
        self.type("Enter")

    def key(self, key, code, **flags):
        """A key of any layout. `flags`: those of a KeyboardEvent."""
        self.js("""for (const type of ['keydown', 'keyup']) document.activeElement.dispatchEvent(
            new KeyboardEvent(type, arguments[0]));""", {"key": key, "code": code, **flags})
