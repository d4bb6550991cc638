"""A headless Chromium, driven by chromedriver; standard library only."""

import atexit
import base64
import json
import os
import shutil
import signal
import socket
import tempfile
import urllib.request

from processes import Process, failure, wait_for
from waiting import wait_until

# Ends a test that hangs; a busy machine may take long.
DEADLINE_S = float(os.environ.get("WEB_TEST_DEADLINE_S", "60"))
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # how WebDriver names elements
KEYS = {"Enter": "\ue007", "Escape": "\ue00c", "Delete": "\ue017", "F2": "\ue032", "Left": "\ue012",
        "Up": "\ue013", "Right": "\ue014", "Down": "\ue015", "Control": "\ue009", "Alt": "\ue00a",
        "End": "\ue010", "Home": "\ue011"}
# In containers there is often neither a sandbox nor much of /dev/shm; the pages are our own.
FLAGS = ["--no-sandbox", "--disable-dev-shm-usage", "--headless=new", "--disable-gpu",
         "--disable-quic", "--no-first-run", "--disable-sync", "--disable-background-networking",
         "--disable-component-update", "--lang=en", "--disable-renderer-backgrounding",
         "--disable-background-timer-throttling", "--disable-backgrounding-occluded-windows"]


def find_browser():
    return shutil.which("chromium"), shutil.which("chromedriver")


def reserve_port():
    """A bound socket whose port is free for IPv4 and IPv6. It never listens, so a server that sets
    SO_REUSEADDR can bind the port too; until then the kernel gives it to nobody else."""
    has_ipv6 = socket.has_dualstack_ipv6()
    reservation = socket.socket(socket.AF_INET6 if has_ipv6 else socket.AF_INET)
    if has_ipv6:
        reservation.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("", 0))
    return reservation


def start_driver():
    """Returns chromedriver's Process and its port. With --port=0 it would take a port that is free
    on ::1, and exit if that port is in use on 127.0.0.1."""
    with reserve_port() as reservation:
        port = reservation.getsockname()[1]
        driver = Process([find_browser()[1], f"--port={port}"], start_new_session=True)
        try:
            wait_for(driver, lambda: "started successfully" in driver.output(),
                     "chromedriver listens", DEADLINE_S)
        except BaseException:
            with driver:
                raise
    return driver, port


class Browser:
    """One Chromium and its chromedriver. Starting them takes seconds, so tests share them."""

    def __init__(self):
        self.folder = tempfile.TemporaryDirectory(prefix="eidolon-web.")
        self.process, port = start_driver()
        atexit.register(self.end)
        self.base = f"http://127.0.0.1:{port}/session"
        flags = [*FLAGS, "--user-data-dir=" + os.path.join(self.folder.name, "profile")]
        options = {"binary": find_browser()[0], "args": flags}
        wanted = {"browserName": "chrome", "goog:chromeOptions": options,
                  "goog:loggingPrefs": {"browser": "ALL"}}
        answer = self.ask("POST", "", {"capabilities": {"alwaysMatch": wanted}})
        self.base += "/" + answer["sessionId"]
        address = answer["capabilities"]["goog:chromeOptions"]["debuggerAddress"]
        self.devtools_port = int(address.rpartition(":")[2])
        self.first = self.window = self.ask("GET", "/window")

    def ask(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, method=method)
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_S) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)["value"]["message"].splitlines()[0]) from None
        except OSError as error:
            raise failure(self.process, f"{method} {path}: {error}") from None

    def turn_to(self, window):
        if self.window != window:
            self.ask("POST", "/window", {"handle": window})
            self.window = window

    def end(self):
        """Whatever became of it: nothing of it stays."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)

    def stop(self):
        try:
            self.ask("DELETE", "")
        finally:
            self.end()
        self.process.wait()
        self.process.log.close()
        self.folder.cleanup()


def wait(holds, what):
    return wait_until(holds, what, DEADLINE_S, pause_s=0.02)


class Page:
    """A window with one page. Elements are named by CSS selectors, and by text that is in them."""

    def __init__(self, browser, address, width=1280, height=800, dark=False, touch=False,
                 before=""):
        """`before`: a script that runs before the page's own."""
        self.browser, self.address = browser, address.partition("?")[0]
        self.window = browser.ask("POST", "/window/new", {"type": "window"})["handle"]
        feature = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.devtools("Emulation.setEmulatedMedia", features=[feature])
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height,
                      deviceScaleFactor=2 if touch else 1, mobile=touch)
        self.devtools("Page.addScriptToEvaluateOnNewDocument", source=before)
        self.go(address)

    def ask(self, method, path, body=None):
        self.browser.turn_to(self.window)
        return self.browser.ask(method, path, body)

    def devtools(self, command, **parameters):
        return self.ask("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def go(self, address):
        self.ask("POST", "/url", {"url": address})

    def js(self, script, *arguments):
        return self.ask("POST", "/execute/sync", {"script": script, "args": arguments})

    def wait(self, script, *arguments):
        """Until the expression holds; its value."""
        return wait(lambda: self.js("return " + script, *arguments), script + repr(arguments))

    def find(self, selector, text=None):
        """The last element that fits and can be seen."""
        script = """const all = [...document.querySelectorAll(arguments[0])].filter((e) =>
            e.checkVisibility() && (arguments[1] === null || e.textContent.includes(arguments[1])));
            return all.length ? all[all.length - 1] : null;"""
        return wait(lambda: self.js(script, selector, text), f"{selector} {text or ''}")

    def place(self, selector, text=None):
        script = """const b = arguments[0].getBoundingClientRect();
            return [b.left, b.top, b.width, b.height];"""
        left, top, width, height = self.js(script, self.find(selector, text))
        return round(left + width / 2), round(top + height / 2)

    def pointer(self, *steps):
        actions = [{"type": "pointerMove", "x": s[0], "y": s[1], "duration": 30}
                   if isinstance(s, tuple) else {"type": "pointer" + s, "button": 0} for s in steps]
        pointer = {"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}}
        self.ask("POST", "/actions", {"actions": [{**pointer, "actions": actions}]})

    def click(self, selector, text=None):
        self.pointer(self.place(selector, text), "Down", "Up")

    def double_click(self, selector, text=None):
        """As one, however busy the machine is."""
        x, y = self.place(selector, text)
        for count in (1, 2):
            for kind in ("mousePressed", "mouseReleased"):
                self.devtools("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left",
                              clickCount=count)

    def drag(self, start, end):
        middle = ((start[0] + end[0]) // 2, (start[1] + end[1]) // 2)
        self.pointer(start, "Down", middle, end, "Up")

    def drop(self, selector, name, content):
        """A file of this computer."""
        self.js("""const data = new DataTransfer();
            const bytes = Uint8Array.from(atob(arguments[2]), (letter) => letter.charCodeAt(0));
            data.items.add(new File([bytes], arguments[1]));
            document.querySelector(arguments[0]).dispatchEvent(
                new DragEvent('drop', {dataTransfer: data, bubbles: true, cancelable: true}));""",
                selector, name, base64.b64encode(content).decode())

    def drop_paths(self, place, *paths):
        """Real files and directories, as from a file manager."""
        data = {"items": [], "files": paths, "dragOperationsMask": 1}
        for kind in "dragEnter", "dragOver", "drop":
            self.devtools("Input.dispatchDragEvent", type=kind, x=place[0], y=place[1], data=data)

    def type(self, text):
        """Text, or a key's name; with '+' between keys that are pressed together."""
        names = text.split("+") if len(text) > 1 else [text]
        if all(name in KEYS or len(name) == 1 for name in names):
            keys = [KEYS.get(name, name) for name in names]
            actions = [{"type": "keyDown", "value": key} for key in keys]
            actions += [{"type": "keyUp", "value": key} for key in reversed(keys)]
        else:
            actions = [{"type": kind, "value": letter}
                       for letter in text for kind in ("keyDown", "keyUp")]
        keyboard = {"type": "key", "id": "keys", "actions": actions}
        self.ask("POST", "/actions", {"actions": [keyboard]})

    def hide(self):
        """As a tab in the background."""
        self.ask("POST", "/window/minimize", {})
        self.wait("document.hidden")

    def picture(self, name):
        with open(name, "wb") as file:
            file.write(base64.b64decode(self.ask("GET", "/screenshot")))

    def errors(self):
        """What the browser complained of, about this page."""
        logged = self.ask("POST", "/se/log", {"type": "browser"})
        return [entry["message"] for entry in logged
                if entry["level"] == "SEVERE" and self.address in entry["message"]]

    def close(self):
        self.ask("DELETE", "/window")
        self.browser.turn_to(self.browser.first)
