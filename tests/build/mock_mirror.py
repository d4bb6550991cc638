"""A signed Debian mirror in a directory, and a copy of third-party/ that fetches from it."""

import functools
import hashlib
import http.server
import io
import lzma
import os
import shutil
import subprocess
import tarfile
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SUITE, SECURITY = "trixie", "trixie-security"
POOLS = {SUITE: "pool/main", SECURITY: "pool/updates/main"}


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def tar_xz(files):
    """Files by name: text is a file's content, a Path is a symbolic link's target."""
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w:xz", preset=0) as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            if isinstance(content, Path):
                entry.type, entry.linkname, content = tarfile.SYMTYPE, str(content), ""
            entry.size, entry.mode = len(content), 0o755
            tar.addfile(entry, io.BytesIO(content.encode()))
    return made.getvalue()


def deb(files):
    members = {"debian-binary": b"2.0\n", "control.tar": b"odd", "data.tar.xz": tar_xz(files)}
    return b"!<arch>\n" + b"".join(
        f"{name:48}{len(content):<10}`\n".encode() + content + b"\n" * (len(content) % 2)
        for name, content in members.items())


class Key:
    """A signing key; `keyring` is the file with its public half."""

    def __init__(self):
        self.home = Path(tempfile.mkdtemp(prefix="key."))
        self.gpg("--passphrase", "", "--quick-generate-key", "mirror", "ed25519", "sign", "never")
        self.keyring = self.home / "keyring.gpg"
        self.keyring.write_bytes(self.gpg("--export"))

    def gpg(self, *arguments, content=b""):
        return subprocess.run(["gpg", "--homedir", self.home, "--batch", *arguments], input=content,
                              capture_output=True, check=True).stdout

    def close(self):
        subprocess.run(["gpgconf", "--homedir", self.home, "--kill", "gpg-agent"], check=True)
        shutil.rmtree(self.home, ignore_errors=True)


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class MirrorTest(unittest.TestCase):
    """`self.tree` is the copy, `self.mirror` the mirror's directory, beside the security one."""

    @classmethod
    def setUpClass(cls):
        cls.key = Key()
        cls.addClassCleanup(cls.key.close)

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="fetch.")
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name)
        self.tree, self.mirror = self.top / "tree", self.top / "mirror"
        self.unpacked = self.tree / "build/third-party"
        shutil.copytree(ROOT / "third-party", self.tree / "third-party",
                        ignore=shutil.ignore_patterns("archives"))
        (self.tree / "third-party/lock").write_text("")
        self.stanzas = {suite: {"source/Sources": "", "binary-amd64/Packages": ""}
                        for suite in (SUITE, SECURITY)}
        # apt reads nothing of this machine's configuration.
        (self.top / "apt/apt.conf.d").mkdir(parents=True)
        (self.top / "apt.conf").write_text(
            f'Dir::Etc "{self.top}/apt"; Dir::State "{self.top}/apt"; Dir::Cache "{self.top}/apt";'
            'Acquire::Retries "0";')
        # This hides the real debootstrap, whose mirror no test may contact.
        self.program("debootstrap", "")
        self.environment = {
            "PATH": f"{self.top}/bin:{os.environ['PATH']}", "HOME": str(self.top),
            "APT_CONFIG": str(self.top / "apt.conf"),
            "EIDOLON_DEBIAN_MIRROR": f"file:{self.mirror}",
            "EIDOLON_DEBIAN_KEYRING": str(self.key.keyring)}

    def program(self, name, script):
        path = self.top / "bin" / name
        path.parent.mkdir(exist_ok=True)
        path.unlink(missing_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def archive(self, suite):
        return self.top / ("mirror-security" if suite == SECURITY else "mirror")

    def pin(self, name, file, content, suite=SUITE):
        with open(self.tree / "third-party/lock", "a") as lock:
            lock.write(f"{name} {suite} {POOLS[suite]}/{file} {sha256(content)} MIT\n")

    def offer(self, file, content, fields="", suite=SUITE):
        pool, stanzas = POOLS[suite], self.stanzas[suite]
        (self.archive(suite) / pool).mkdir(parents=True, exist_ok=True)
        (self.archive(suite) / pool / file).write_bytes(content)
        head = f"Package: {file.split('_')[0]}\n{fields}"
        if file.endswith(".deb"):
            stanzas["binary-amd64/Packages"] += (
                f"{head}Filename: {pool}/{file}\nSHA256: {sha256(content)}\n\n")
        else:
            stanzas["source/Sources"] += (
                f"{head}Directory: {pool}\nChecksums-Sha256:\n {sha256(b'')} 0 {file}.asc\n"
                f" {sha256(content)} {len(content)} {file}\n\n")

    def publish(self, codename=None, suite=SUITE, fields=""):
        top = self.archive(suite) / "dists" / suite
        release = f"Codename: {codename or suite}\n{fields}SHA256:\n"
        for name, text in self.stanzas[suite].items():
            index, content = top / f"main/{name}.xz", lzma.compress(text.encode(), preset=0)
            index.parent.mkdir(parents=True, exist_ok=True)
            index.write_bytes(content)
            release += f" {sha256(content)} {len(content)} main/{name}.xz\n"
        (top / "InRelease").write_bytes(self.key.gpg("--clearsign", content=release.encode()))

    def serve(self, directory=None):
        """The address of the mirror, or of that directory, on loopback."""
        handler = functools.partial(QuietHandler, directory=directory or self.mirror)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def command(self, *command, status=0):
        """All that it prints."""
        done = subprocess.run(command, cwd=self.tree, env=self.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertNotIn("Traceback", done.stdout)
        return done.stdout

    def fetch(self, *arguments, status=0):
        return self.command("third-party/fetch.sh", "build", *arguments, status=status)
