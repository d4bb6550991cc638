"""apt, pip and npm in a world of `--system debian12`, from repositories on this machine's loopback.

It takes minutes, so `make test-long` runs it. Python and Node are this machine's own, as Debian's
npm alone is 400 packages. EIDOLON_DEBIAN: a tar that `--system debian12` has made before."""

import functools
import glob
import gzip
import hashlib
import http.server
import json
import os
import shutil
import subprocess
import tarfile
import threading
import urllib.request
import zipfile

import system_files
from container_images import member, tar
from lab import OK, ROOT, Cluster, TestCase, eidolon, wait_until

THIS_MACHINE = "10.77.0.2"
NGINX = ("nginx", "nginx-common", "iproute2", "libbpf1", "libbsd0", "libcap2-bin", "libelf1",
         "libmnl0", "libtirpc-common", "libtirpc3", "libxtables12")
LONG_S = 1200


def write(path, content):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content)


def fill_apt(folder):
    os.mkdir(folder)
    subprocess.run(["apt-get", "download", *NGINX], cwd=folder, check=True, capture_output=True)
    for path in glob.glob(folder + "/*%*"):  # an epoch in its name
        os.rename(path, path.replace("%", ""))
    listed = subprocess.run(["dpkg-scanpackages", "."], cwd=folder, check=True, capture_output=True)
    write(folder + "/Packages", listed.stdout)


def fill_pip(folder):
    os.makedirs(folder + "/greet")
    with zipfile.ZipFile(folder + "/greet/greet-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("greet.py", "print('by pip')")
        wheel.writestr("greet-1.dist-info/METADATA",
                       "Metadata-Version: 2.1\nName: greet\nVersion: 1")
        wheel.writestr("greet-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true")
        wheel.writestr("greet-1.dist-info/RECORD", "")


def fill_npm(folder, address):
    told = {"name": "greet", "version": "1.0.0", "bin": {"greet": "greet.js"}}
    package = gzip.compress(tar(
        member("package/package.json", json.dumps(told).encode()),
        member("package/greet.js", b"#!/usr/bin/env node\nconsole.log('by npm')")))
    told["dist"] = {"tarball": address + "/greet.tgz", "shasum": hashlib.sha1(package).hexdigest()}
    write(folder + "/greet.tgz", package)
    write(folder + "/greet", json.dumps({"name": "greet", "dist-tags": {"latest": "1.0.0"},
                                         "versions": {"1.0.0": told}}).encode())


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Installs(TestCase):
    def serve(self):
        folder = self.folder()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0),
                                                 functools.partial(Quiet, directory=folder))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        address = f"http://{THIS_MACHINE}:{server.server_port}"
        fill_apt(folder + "/apt")
        fill_pip(folder + "/pip")
        fill_npm(folder + "/npm", address + "/npm")
        return address

    def create(self, system, **more):
        cluster = Cluster(os.path.join(self.folder(), "c"))
        self.assertExit(eidolon("create", cluster.directory, "--system", system, timeout_s=LONG_S,
                                **more), OK)
        self.addCleanup(self.remove_cluster, cluster)
        return cluster

    def system(self):
        debian = os.environ.get("EIDOLON_DEBIAN")
        if debian is None:
            unborn = {"EIDOLON_KERNEL": os.path.join(ROOT, "build", "kernel.elf")}
            debian = self.create("debian12", environment=unborn).directory + "/system.tar"
        path = shutil.copy(debian, self.folder())
        files = {**system_files.python("ssl", "pyexpat", "bz2", "lzma", "ctypes", "uuid"),
                 **system_files.programs("/usr/bin/node")}
        with tarfile.open(path, "a") as more:
            for there, here in files.items():
                more.add(os.path.realpath(here), there)
            for folder in ("/usr/lib/python3.11", "/usr/lib/python3/dist-packages/pip"):
                more.add(folder, filter=lambda entry: None if "/test/" in entry.name else entry)
            more.add(os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("npm")))), "npm")
        return path

    def sh(self, source):
        said = self.world.command("shell", "--", "sh", "-c", source, timeout_s=LONG_S)
        print(said, flush=True)
        return said

    def kill_host(self):
        host = self.world.wait_host()
        self.world.kill(host)
        self.world.start_node(host)
        self.world.wait_ok()

    def nginx_answers(self):
        with urllib.request.urlopen(f"http://{self.page}/") as page:
            self.assertIn(b"Welcome to nginx", page.read())

    def test_what_was_installed_outlives_its_machine(self):
        if not os.path.exists("/usr/lib/python3/dist-packages/pip") or not shutil.which("npm"):
            self.skipTest("this machine has no python3-pip or no npm")
        address = self.serve()
        self.world = self.create(self.system())
        self.world.start()
        self.sh(f"echo 'deb [trusted=yes] {address}/apt ./' >/etc/apt/sources.list && "
                "apt update 2>&1 && apt install -y nginx 2>&1 && systemctl status nginx")
        self.page = self.world.forward(80)
        self.nginx_answers()
        self.sh(f"python3 -m pip install --break-system-packages --disable-pip-version-check "
                f"--trusted-host {THIS_MACHINE} --index-url {address}/pip greet 2>&1")
        self.sh(f"node /npm/bin/npm-cli.js install --global --no-audit --no-update-notifier "
                f"--registry {address}/npm greet 2>&1")
        first = self.sh("cat /run/nginx.pid")
        self.kill_host()
        self.assertEqual(self.sh("python3 -m greet; greet; cat /run/nginx.pid"),
                         "by pip\nby npm\n" + first)
        self.nginx_answers()
        second = self.sh("systemctl restart nginx && service nginx reload && cat /run/nginx.pid")
        self.assertNotEqual(first, second)
        self.sh("kill -9 $(cat /run/nginx.pid)")
        wait_until(lambda: self.sh("systemctl show -P SubState,NRestarts nginx") == "running\n1\n",
                   "nginx starts again", LONG_S)
        self.nginx_answers()
        self.assertIn("ended by signal 9", self.world.command("log", "--service", "nginx"))
        self.sh("invoke-rc.d nginx stop && ! pgrep nginx && invoke-rc.d nginx start && pgrep nginx")
        self.sh("apt purge -y nginx nginx-common 2>&1 && ! pgrep nginx")
