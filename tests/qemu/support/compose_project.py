"""A directory with a Compose file, and images made of the small system's BusyBox."""

import functools
import http.server
import json
import os
import pathlib
import re
import threading
import urllib.request

import lab
from container_images import docker, member, tar

# Process 1 gets no SIGTERM unless it handles that.
SERVE = b"""#!/bin/sh
trap 'echo "$HOSTNAME stops"; exit 0' TERM
mkdir -p /www && echo "${PAGE:-$HOSTNAME}" >/www/index.html && httpd -h /www
echo "$HOSTNAME serves" >>/dev/stdout
sleep 1000000 & wait
"""
HEALTHY = {"Test": ["CMD-SHELL", "wget -qO- localhost"], "Interval": 10 ** 9, "Retries": 30}


@functools.cache
def base_layers():
    return (pathlib.Path(lab.EIDOLON).with_name("small.tar").read_bytes(),
            tar(member("usr/bin/serve", SERVE, mode=0o755)))


def layers(*members):
    return [*base_layers(), tar(*members)]


def page(address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}", timeout=lab.DEADLINE_S) as response:
        return response.read().decode().strip()


def serve_on_loopback(test):
    """Returns the port of a server whose page is `private`."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def handle(self):
            while self.rfile.readline().strip():
                pass
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\nprivate\n")

    server = test.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever).start()
    test.addCleanup(server.shutdown)
    return server.server_port


def addresses(result):
    """Those that `up` printed, by service."""
    return dict(re.findall(r"^(\S+): (\S+) -> \d+/tcp$", result.stdout, re.MULTILINE))


class Project:
    """Its image `web.tar` serves $PAGE or its host name on port 80."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.file = self.directory / "compose.yaml"
        self.environment = {"XDG_CACHE_HOME": os.fspath(self.directory)}
        self.image = self.save("web", Cmd=["serve"], Healthcheck=HEALTHY)

    def save(self, name, *members, **config):
        (self.directory / f"{name}.tar").write_bytes(docker(layers(*members), **config))
        return f"docker-archive:./{name}.tar"

    def write(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def describe(self, services, **more):
        """JSON is YAML; tests/unit has the syntax. Returns the file."""
        services = {name: {"image": self.image, **service} for name, service in services.items()}
        self.file.write_text(json.dumps({"services": services, **more}, indent=1))
        return self.file
