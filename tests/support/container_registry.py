"""Debian's docker-registry on loopback. container_images.py builds layers for it.

    with Registry() as registry:
        name = registry.push("shop:1", [tar(member("etc/motd", b"hello"))], Cmd=["/bin/sh"])
"""

import base64
import contextlib
import gzip
import http.client
import http.server
import json
import pathlib
import re
import socket
import struct
import subprocess
import tempfile
import threading
import time
import urllib.request

from container_images import configuration, digest

USER, PASSWORD = "user", "secret"
PASSWORD_BCRYPT = "$2b$04$nXrfVg6vPzCjDcC.vY9TsOFAv7UihA/84trxiWvLQkKOMYAiAPpPq"
DEADLINE_S = 60

# The media types of a manifest, a configuration and a layer.
DOCKER = ("application/vnd.docker.distribution.manifest.v2+json",
          "application/vnd.docker.container.image.v1+json",
          "application/vnd.docker.image.rootfs.diff.tar.gzip")
OCI = ("application/vnd.oci.image.manifest.v1+json", "application/vnd.oci.image.config.v1+json",
       "application/vnd.oci.image.layer.v1.tar+gzip")
LIST = "application/vnd.docker.distribution.manifest.list.v2+json"


def compressed(layer):
    return gzip.compress(layer, compresslevel=1, mtime=0)


def descriptor(media_type, data):
    return {"mediaType": media_type, "digest": "sha256:" + digest(data), "size": len(data)}


class Registry:
    """Names are REPOSITORY:TAG. Each push returns the name with the registry's address."""

    def __init__(self, needs_login=False):
        self.directory = tempfile.TemporaryDirectory(prefix="eidolon-registry-")
        top = pathlib.Path(self.directory.name)
        settings = {"version": "0.1", "log": {"level": "debug"}, "http": {"addr": "127.0.0.1:0"},
                    "storage": {"filesystem": {"rootdirectory": str(top / "data")}}}
        if needs_login:
            (top / "htpasswd").write_text(f"{USER}:{PASSWORD_BCRYPT}\n")
            settings["auth"] = {"htpasswd": {"realm": "test", "path": str(top / "htpasswd")}}
        (top / "config.yml").write_text(json.dumps(settings))
        self.log = top / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(["docker-registry", "serve", top / "config.yml"],
                                            stdout=log, stderr=log)
        deadline = time.monotonic() + DEADLINE_S
        while not (found := re.search(r'listening on ([\d.:]+)"', text := self.log.read_text())):
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.stop()
                raise AssertionError("the registry did not start:\n" + text)
            time.sleep(0.01)
        self.address = found[1]
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.directory.cleanup()

    def push(self, name, layers, **config):
        """`layers`: tar archives. `config`: Cmd, Env, Healthcheck and so on."""
        self.put_image(name, layers, configuration(layers, **config))
        return f"{self.address}/{name}"

    def push_from(self, name, source):
        """`source` is on this machine, such as docker-archive:FILE."""
        subprocess.run(["skopeo", "copy", "--quiet", "--dest-tls-verify=false",
                        f"--dest-creds={USER}:{PASSWORD}", source,
                        f"docker://{self.address}/{name}"], check=True)
        return f"{self.address}/{name}"

    def push_builds(self, name, layers, *platforms):
        """A build for each platform, such as "amd64/v3", which is also its Cmd."""
        builds = []
        for text in platforms:
            platform = dict(zip(("architecture", "variant"), text.split("/")), os="linux")
            config = json.dumps({**json.loads(configuration(layers, Cmd=[text])), **platform})
            builds.append({**self.put_image(name, layers, config.encode()), "platform": platform})
        self.put_manifest(name, LIST, manifests=builds)
        return f"{self.address}/{name}"

    def downloads(self, layer):
        """How often it was requested. The registry logs this line before it answers."""
        return len(re.findall(r"authorizing request.*method=GET.*/blobs/sha256:"
                              + digest(compressed(layer)), self.log.read_text()))

    def put_image(self, name, layers, config, types=DOCKER):
        """Returns the manifest's descriptor."""
        return self.put_manifest(
            name, types[0], config=self.put_blob(name, types[1], config),
            layers=[self.put_blob(name, types[2], compressed(layer)) for layer in layers])

    def put_manifest(self, name, media_type, **fields):
        data = json.dumps({"schemaVersion": 2, "mediaType": media_type, **fields}).encode()
        self.request("PUT", f"http://{self.address}/v2/{name.replace(':', '/manifests/')}", data,
                     media_type)
        return descriptor(media_type, data)

    def put_blob(self, name, media_type, data):
        url = self.request("POST", f"http://{self.address}/v2/{name.split(':')[0]}/blobs/uploads/")
        self.request("PUT", f"{url}&digest=sha256:{digest(data)}", data)
        return descriptor(media_type, data)

    def request(self, method, url, data=b"", media_type="application/octet-stream"):
        login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        headers = {"Content-Type": media_type, "Authorization": "Basic " + login}
        request = urllib.request.Request(url, data, headers, method=method)
        with self.opener.open(request, timeout=DEADLINE_S) as response:
            return response.headers["Location"]


class FaultyProxy(http.server.ThreadingHTTPServer):
    """Stands before a Registry, and asks for a token as public ones do. Requests with `part` in
    their path get the next of `faults`: "close", "reset", "short", or a status and a body."""

    def __init__(self, registry):
        super().__init__(("127.0.0.1", 0), ProxyRequest)
        self.registry, self.address = registry, f"127.0.0.1:{self.server_port}"
        self.part, self.faults = "", iter(())
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class ProxyRequest(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def handle(self):
        if self.rfile.peek(1).startswith(b"G"):  # skopeo tries TLS first
            super().handle()

    def answer(self):
        if self.path == "/v2/":
            realm = f"http://{self.server.address}/token"
            return 401, b"", {"WWW-Authenticate": f'Bearer realm="{realm}"'}
        if self.path.startswith("/token"):
            return 200, b'{"token": "any"}', {}
        with contextlib.closing(http.client.HTTPConnection(self.server.registry.address)) as peer:
            peer.request("GET", self.path, headers={"Accept": DOCKER[0]})
            reply = peer.getresponse()
            return reply.status, reply.read(), {"Content-Type": reply.headers["Content-Type"]}

    def do_GET(self):
        fault = next(self.server.faults, None) if self.server.part in self.path else None
        if fault == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.connection.close()
        if fault in ("close", "reset"):
            return
        status, body, headers = self.answer() if fault in (None, "short") else (
            *fault, {"Retry-After": 0, "Content-Type": "application/json"})
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[:len(body) // 2] if fault == "short" else body)
