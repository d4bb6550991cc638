"""A headless Firefox for chromium.Page, driven by its own protocol Marionette; standard library
only. It needs no driver."""

import json
import os
import pathlib
import shutil
import signal
import socket
import tempfile

import chromium
from processes import Process, wait_for

PROGRAM = shutil.which("firefox-esr")
# Any free port, and no traffic but that to numeric addresses.
PREFERENCES = {"marionette.port": 0, "network.dns.disabled": True, "network.proxy.type": 0}
# WebDriver's requests as Marionette's commands.
COMMANDS = {"POST /url": "Navigate", "POST /execute/sync": "ExecuteScript",
            "POST /actions": "PerformActions", "GET /screenshot": "TakeScreenshot",
            "POST /window/new": "NewWindow", "POST /window": "SwitchToWindow",
            "GET /window": "GetWindowHandle", "DELETE /window": "CloseWindow",
            "POST /window/rect": "SetWindowRect", "POST ": "NewSession"}
RECORD_ERRORS = """window.errors = [];
    addEventListener('error', (event) => window.errors.push(event.message));
    addEventListener('unhandledrejection', (event) => window.errors.push(String(event.reason)));"""


class Browser(chromium.Browser):
    def __init__(self):
        self.profile = tempfile.TemporaryDirectory(prefix="eidolon-web.")
        profile = pathlib.Path(self.profile.name)
        (profile / "user.js").write_text("".join(
            f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()))
        self.process = Process([PROGRAM, "--headless", "--marionette", "--profile", str(profile)],
                               start_new_session=True, env={**os.environ, "HOME": str(profile)})
        try:
            told = profile / "MarionetteActivePort"
            port = wait_for(self.process, lambda: told.exists() and told.read_text(),
                            "Firefox listens", chromium.DEADLINE_S)
            with socket.create_connection(("127.0.0.1", int(port)), chromium.DEADLINE_S) as link:
                self.stream = link.makefile("rwb")
            self.receive()
            self.ask("POST", "")
            self.first = self.window = self.ask("GET", "/window")
        except BaseException:
            self.stop()
            raise

    def receive(self):
        length = b""
        while (digit := self.stream.read(1)).isdigit():
            length += digit
        return json.loads(self.stream.read(int(length)))

    def ask(self, method, path, body=None):
        command = "WebDriver:" + COMMANDS[f"{method} {path}"]
        message = json.dumps([0, 1, command, body or {}]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        if error:
            raise AssertionError(error["message"])
        return result.get("value", result) if isinstance(result, dict) else result

    def stop(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.process.log.close()
        if hasattr(self, "stream"):
            self.stream.close()
        self.profile.cleanup()


class Page(chromium.Page):
    """Without what needs Chromium's DevTools."""

    def __init__(self, browser, address):
        self.browser = browser
        self.window = browser.ask("POST", "/window/new", {"type": "window"})["handle"]
        self.ask("POST", "/window/rect", {"width": 1280, "height": 885})
        self.go(address)
        self.js(RECORD_ERRORS)

    def double_click(self, selector, text=None):
        self.pointer(self.place(selector, text), "Down", "Up", "Down", "Up")

    def errors(self):
        return self.js("return window.errors")
