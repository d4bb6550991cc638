"""Pulling container images, their cache, and a container's root made from one. No node runs."""

import gzip
import itertools
import json
import os
import shutil
import socket
import stat
import struct
import subprocess
import tarfile
import time
from pathlib import Path

from container_images import configuration, digest, docker, link, member, other_name, tar
from container_registry import LIST, OCI, PASSWORD, USER, FaultyProxy, Registry, compressed
from lab import DEADLINE_S, FAILED, OK, ROOT, UNBORN, TestCase, eidolon, wait_until
from privileges import needs_root
from processes import read_line
from sets import release

TOOL = os.path.join(ROOT, "build", "tests", "image_tool")
BASE, ONE, TWO = (tar(member("etc/" + name, name.encode())) for name in ("base", "one", "two"))
HEALTH = {"Test": ["CMD", "true"], "Interval": 1000000000}


def padded(*contents):
    return b"".join(content + bytes(-len(content) % 4096) for content in contents)


class ImageCase(TestCase):
    BESIDE_OTHERS = True

    def setUp(self):
        self.top = Path(self.folder())
        caches = self.top / "odd: name"
        caches.mkdir()
        (self.top / "cwd/layout").mkdir(parents=True)
        self.cache = caches / "eidolon/images"
        self.environment = {**os.environ, **UNBORN, "XDG_CACHE_HOME": str(caches),
                            "REGISTRY_AUTH_FILE": str(self.top / "auth.json"),
                            "ASAN_OPTIONS": "exitcode=99", "UBSAN_OPTIONS": "exitcode=99"}

    def start(self, *words):
        process = self.enterContext(subprocess.Popen(
            [TOOL, *words], env=self.environment, text=True, errors="replace", cwd=self.top / "cwd",
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def finish(self, process, store="", fails=None):
        output, self.stderr = process.communicate(str(store), DEADLINE_S)
        self.assertEqual(process.returncode, FAILED if fails else OK, self.stderr)
        self.assertRegex(self.stderr, fails or "^")
        return output

    def start_fetch(self, name, policy="default", cpu="v2"):
        return self.start("fetch", name, self.top, policy, cpu)

    def fetch(self, name, store="", fails=None, **options):
        return json.loads(self.finish(self.start_fetch(name, **options), store, fails) or "null")

    def unpack(self, name, **options):
        """The layer files."""
        self.store = Path(self.folder())
        return [(self.store / layer).read_bytes()
                for layer in self.fetch(name, self.store, **options)["layers"]]

    def archive(self, layers, **config):
        (self.top / "image.tar").write_bytes(docker(layers, **config))
        return "docker-archive:./image.tar"

    def create(self, system):
        return eidolon("create", "c", "--nodes", 1, "--system", system, folder=self.top,
                       environment=self.environment)


@release
class Names(ImageCase):
    def test_names_are_completed_as_by_docker(self):
        hub, pin = "docker://docker.io/", "@sha256:" + "a" * 64
        names = {
            "redis": hub + "library/redis:latest", "docker://a/b__c:1": hub + "a/b__c:1",
            "docker:27": hub + "library/docker:27", "oci:latest": hub + "library/oci:latest",
            "index.docker.io/a": hub + "library/a:latest", "a:1" + pin: hub + "library/a" + pin,
            "localhost:5000": hub + "library/localhost:5000", "dir:50/a:1": "docker://dir:50/a:1",
            "localhost/a:1": "docker://localhost/a:1 loopback",
            "127.1.2.3:50/a:1": "docker://127.1.2.3:50/a:1 loopback",
            **{name: name for name in ("docker://127.0.0.1.invalid/a:1", "oci:./a:1", "dir:/a",
                                       "docker://localhost.invalid/a:1", "docker-daemon:a:1",
                                       "containers-storage:a", "oci-archive:a.tar", "oci:layout")},
            **dict.fromkeys(("", "Redis", "--help", "a b", "a:", "a//b", "a@sha256:1", "docker://",
                             "a" * 500, "dir:/" + "a" * 5000, "sif:/a"), "invalid")}
        self.assertEqual(dict(zip(names, self.finish(self.start("name", *names)).split("\n"))),
                         names)


@release
class Pulling(ImageCase):
    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(Registry())
        self.name = self.registry.push("a:1", [BASE, ONE], Healthcheck=HEALTH)

    def blob(self, layer):
        return self.cache / "blobs/sha256" / digest(compressed(layer))

    def downloads(self):
        return [self.registry.downloads(layer) for layer in (BASE, ONE, TWO)]

    def test_the_configuration_is_not_converted(self):
        self.assertEqual(self.fetch(self.name), {
            "id": digest(configuration([BASE, ONE], Healthcheck=HEALTH)),
            "layers": [digest(BASE), digest(ONE)], "config": {"Healthcheck": HEALTH}})
        self.assertIn("pulling docker://" + self.name, self.stderr)

    def test_a_moved_tag_downloads_only_new_layers(self):
        self.fetch(self.name)
        self.registry.put_image("a:1", [BASE, TWO], configuration([BASE, TWO]), OCI)
        self.assertEqual(self.unpack(self.name, policy="never")[1], padded(b"one"))
        self.assertEqual(self.unpack(self.name)[1], padded(b"two"))
        self.fetch(self.registry.push("b:1", [BASE, ONE, TWO]), policy="always")
        self.assertEqual(self.downloads(), [1, 1, 1])

    def test_the_cache_serves_while_the_registry_is_down(self):
        self.fetch(self.name, policy="never", fails="not in the cache")
        self.fetch(self.name)
        self.registry.stop()
        self.assertEqual(self.unpack(self.name), [padded(b"base"), padded(b"one")])
        self.assertIn("using the cached", self.stderr)
        self.fetch(self.name, policy="always", fails="connection refused; check the network")
        self.blob(ONE).unlink()
        self.fetch(self.name, fails="connection refused")

    def test_a_digest_overrides_the_tag_and_is_pulled_once(self):
        pin = self.registry.put_image("a:2", [TWO], configuration([TWO]))["digest"]
        self.fetch(f"{self.name}@{pin}")
        self.registry.stop()
        self.assertEqual((self.unpack(f"{self.name}@{pin}"), self.stderr), ([padded(b"two")], ""))

    def test_a_login_is_needed_even_for_a_cached_image(self):
        private = self.enterContext(Registry(needs_login=True))
        name = private.push("a:1", [BASE])
        subprocess.run(["skopeo", "login", "--tls-verify=false", "-u", USER, "-p", PASSWORD,
                        private.address], env=self.environment, check=True, capture_output=True)
        self.fetch(name)
        (self.top / "auth.json").unlink()
        self.fetch(name, fails="skopeo login")

    def test_the_build_fits_the_processor(self):
        for platforms, cpu, chosen in ((("arm64", "amd64/v3", "amd64"), "v2", "amd64"),
                                       (("amd64", "amd64/v3"), "v3", "amd64/v3"),
                                       (("amd64/v4", "amd64/v2"), "v3", "amd64/v2")):
            name = self.registry.push_builds("b:1", [BASE], *platforms)
            self.assertEqual(self.fetch(name, cpu=cpu)["config"]["Cmd"], [chosen])
        self.fetch(self.registry.push_builds("b:1", [BASE], "arm64"), fails="for linux/amd64")
        self.fetch(self.registry.push("b:1", [BASE], architecture="arm64"), fails="linux/arm64")

    def test_an_index_without_a_usable_build_gets_advice(self):
        self.fetch(self.registry.push_builds("b:1", [BASE], "amd64/v3"), fails="--cpu x86-64-v3")
        platform = {"platform": {"os": "linux", "architecture": "amd64"}}
        image = self.registry.put_image("a:1", [BASE], configuration([BASE]))
        inner = self.registry.put_manifest("a:1", LIST, manifests=[image | platform])
        self.registry.put_manifest("a:1", LIST, manifests=[inner | platform])
        self.fetch(self.name, fails="name one of those by its digest")
        self.fetch(f"{self.name}@{inner['digest']}")

    def test_layers_must_match_the_configuration(self):
        for claimed, reason in (([ONE], "layer 1 of 1: it is damaged"), ([], "it has 0 layers"),
                                ([BASE, ONE], "manifest has 1 layers")):
            self.registry.put_image("a:1", [BASE], configuration(claimed))
            self.fetch(self.name, self.folder(), fails=reason)

    def test_a_damaged_cache_heals(self):
        files = self.unpack(self.name)
        self.blob(ONE).write_bytes(compressed(TWO))
        self.assertEqual((self.unpack(self.name), self.downloads()), (files, [1, 2, 0]))
        for path in filter(Path.is_file, self.cache.rglob("*")):
            path.write_bytes(b"")
        self.assertEqual(self.unpack(self.name), files)
        self.blob(ONE).write_bytes(b"damage")
        self.fetch(self.name, self.folder(), policy="never", fails="damaged or missing")

    def test_the_cache_may_be_deleted_while_in_use(self):
        process = self.start_fetch(self.name)
        read_line(process)
        shutil.rmtree(self.cache)
        self.registry.push("a:1", [TWO])
        self.finish(process, self.top)
        self.assertEqual((self.top / digest(ONE)).read_bytes(), padded(b"one"))

    def test_concurrent_commands_download_once(self):
        for process in [self.start_fetch(self.name) for _ in range(3)]:
            self.finish(process, self.folder())
        self.assertEqual(self.downloads(), [1, 1, 0])

    def test_a_killed_command_leaves_nothing_for_long(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(DEADLINE_S)
        process = self.start_fetch(f"127.0.0.1:{silent.getsockname()[1]}/a")
        self.enterContext(silent.accept()[0])
        process.kill()
        process.wait()
        self.assertTrue(list(self.cache.glob("work/*")))
        self.fetch(self.name)
        self.assertFalse(list(self.cache.glob("work/*")))

    def test_the_least_recently_used_blobs_are_evicted(self):
        self.fetch(self.name)
        older, newer = self.blob(b"older"), self.blob(b"newer")
        for path in (older, newer):
            path.touch()
            os.truncate(path, 6 << 30)
        paths = (self.blob(BASE), older, newer)
        for used, path in enumerate(paths):
            os.utime(path, (used, used))
        self.fetch(self.name)
        self.assertEqual([path.exists() for path in paths], [True, False, True])

    def test_pulling_works_without_a_cache(self):
        self.environment.update(XDG_CACHE_HOME="/dev/null", TMPDIR=self.folder())
        self.assertEqual(self.unpack(self.name)[1], padded(b"one"))
        self.assertIn("not cached", self.stderr)
        self.assertEqual(os.listdir(self.environment["TMPDIR"]), [])

    def test_create_pulls_its_system(self):
        self.assertExit(self.create(f"docker://{self.name}0"), FAILED, "manifest unknown", "tag")
        self.assertFalse((self.top / "c").exists())
        self.assertExit(self.create("docker://" + self.name), OK)
        with tarfile.open(self.top / "c/system.tar") as system:
            self.assertEqual(system.extractfile("./etc/one").read(), b"one")


@release
class FaultyRegistry(ImageCase):
    PAGE = b"<html>Unauthorized use of this proxy is forbidden</html>"

    def setUp(self):
        super().setUp()
        registry = self.enterContext(Registry())
        registry.push("a:1", [BASE, ONE])
        self.proxy = self.enterContext(FaultyProxy(registry))
        self.name = self.proxy.address + "/a:1"

    def test_a_pull_is_retried(self):
        for part, fault in itertools.product(("/token", "/manifests/", digest(compressed(ONE))),
                                             ("close", "reset", "short", (503, self.PAGE))):
            with self.subTest(part=part, fault=fault):
                shutil.rmtree(self.cache, ignore_errors=True)
                self.proxy.part, self.proxy.faults = part, iter([fault])
                self.assertEqual(self.unpack(self.name), [padded(b"base"), padded(b"one")])
                self.assertEqual(list(self.proxy.faults), [])

    def test_the_cache_serves_when_retries_do_not_help(self):
        self.fetch(self.name)
        for part, fault in (("/manifests/", (429, self.PAGE)), ("/token", (429, self.PAGE)),
                            ("/manifests/", "close")):
            with self.subTest(part=part, fault=fault):
                self.proxy.part, self.proxy.faults = part, itertools.repeat(fault)
                self.fetch(self.name)
                self.assertIn("using the cached", self.stderr)

    def test_a_refusal_is_final_and_advises_a_login(self):
        self.fetch(self.name)
        denied = b'{"errors": [{"code": "DENIED", "message": "denied"}]}'
        for part, body in itertools.product(("/token", "/manifests/"), (denied, b"<html>")):
            with self.subTest(part=part, body=body):
                self.proxy.part, self.proxy.faults = part, iter([(403, body)])
                self.fetch(self.name, fails="skopeo login")


@release
class Whiteouts(ImageCase):
    def test_a_whiteout_applies_to_lower_layers_only_and_creates_nothing(self):
        lower = tar(*map(member, ("t/lib/x", "t/usr/x", "t/usr/y", "t/a/x", "t/b/x", "t/file/x")),
                    link("t/old", "usr"))
        upper = tar(link("t/lib", "usr"), *map(member, (
            "t/lib/.wh.x", "t/lib/.wh..wh..opq", "t/old/.wh.y", "t/.wh.a", "t/a/.wh.x",
            "t/b/.wh..wh..opq", "t/.wh.b", "t/file", "t/file/.wh.x", "t/none/.wh.x")))
        self.assertExit(self.create(self.archive([lower, upper])), OK)
        with tarfile.open(self.top / "c/system.tar") as system:
            self.assertEqual({name[4:] for name in system.getnames() if name.startswith("./t/")},
                             {"lib", "old", "usr", "usr/x", "file"})


@release
class Transports(ImageCase):
    def test_paths_are_relative_to_the_given_directory(self):
        source = self.archive([BASE, ONE], Healthcheck=HEALTH)
        self.assertEqual(self.fetch(source)["config"], {"Healthcheck": HEALTH})
        for name in ("oci:./layout:1", "oci-archive:./oci.tar", "dir:./plain"):
            subprocess.run(["skopeo", "copy", "-q", source, name], cwd=self.top, check=True)
            source = name
            self.assertEqual(self.unpack(name, policy="never"), [padded(b"base"), padded(b"one")])

    def test_docker_s_store_is_read_by_its_own_command(self):
        """The stand-in saves as Docker does with containerd's store: compressed, by digest."""
        blobs = [configuration([BASE, ONE]), gzip.compress(BASE), gzip.compress(ONE)]
        names = [f"blobs/sha256/{digest(blob)}" for blob in blobs]
        manifest = [{"Config": names[0], "RepoTags": ["a:latest"], "Layers": names[1:]}]
        (self.top / "saved").write_bytes(tar(
            *map(member, names, blobs), member("manifest.json", json.dumps(manifest).encode())))
        (self.top / "docker").write_text(
            f'#!/bin/sh\necho "$*" >>{self.top}/calls\n'
            f'[ "$2" = a:latest ] && exec cat {self.top}/saved\necho No such image >&2; exit 1\n')
        (self.top / "docker").chmod(0o755)
        self.environment["PATH"] = f"{self.top}:{os.environ['PATH']}"
        self.assertEqual(self.unpack("docker-daemon:a"), [padded(b"base"), padded(b"one")])
        self.fetch("docker-daemon:b:1", fails="(?s)No such image.*`docker save` ended")
        self.fetch("docker-daemon:--output=x", fails="not a valid image name")
        self.assertEqual((self.top / "calls").read_text(), "save a:latest\nsave b:1\n")

    def test_only_an_unchanged_archive_is_not_read_again(self):
        name, path = self.archive([ONE]), self.top / "image.tar"
        before = path.stat()
        wait_until(lambda: time.time() > before.st_ctime + 3.1, "the archive's ctime is old")
        image = self.fetch(name)
        self.environment["PATH"] = str(self.top)
        self.assertEqual(self.fetch(name), image)
        self.archive([TWO])
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
        self.fetch(name, fails="install skopeo")
        self.environment["PATH"] = os.environ["PATH"]
        self.assertEqual(self.unpack(name), [padded(b"two")])
        path.unlink()
        self.fetch(name, fails="no such file")

    def test_an_archive_that_changes_meanwhile_is_refused(self):
        process = self.start_fetch(self.archive([ONE]))
        read_line(process)
        self.archive([TWO])
        self.finish(process, self.top, fails="changed while it was read")

    def test_a_layer_file_depends_on_its_layer_alone(self):
        contents = (b"a" * 4096, b"", b"b" * 4097, bytes(1 << 19))
        layer = tar(*(member(f"etc/{at}", content) for at, content in enumerate(contents)))
        self.assertEqual(self.unpack(self.archive([BASE, layer, tar(member(".wh.etc")), BASE])),
                         [padded(b"base"), padded(*contents), b"", padded(b"base")])


def describe_tree(top):
    tree = {}
    for path in [top, *top.rglob("*")]:
        status = path.lstat()
        tree[str(path.relative_to(top))] = (
            oct(status.st_mode), status.st_uid, status.st_gid, status.st_mtime, status.st_rdev,
            status.st_nlink, path.is_symlink() and path.readlink(),
            stat.S_ISREG(status.st_mode) and digest(path.read_bytes()),
            {name: os.getxattr(path, name, follow_symlinks=False)
             for name in os.listxattr(path, follow_symlinks=False)})
    return tree


@release
@needs_root
class Roots(ImageCase):
    def root(self, subtree="/", fails=None):
        root = Path(self.folder())
        self.finish(self.start("create", self.store, root, subtree), fails=fails)
        self.assertEqual(self.stderr.count("\n"), 1 if fails else 0)
        return root

    def test_a_root_equals_the_flattened_archive(self):
        xattrs = {"SCHILY.xattr.user.a": "b", "SCHILY.xattr.com.apple.provenance": "c"}
        name = self.archive([
            tar(member("./", mode=0o751, gid=3), member("tmp/", mode=0o1777), member("gone/a"),
                member("opt/lib/", mode=0o2550, gid=9, mtime=77, pax_headers=xattrs),
                link("lib", "opt/lib"), member("first", b"1"), other_name("etc/second", "first"),
                member("fifo", type=tarfile.FIFOTYPE, mode=0o666, uid=4), member("d/" * 255 + "e"),
                member("owned", type=tarfile.SYMTYPE, linkname="none", uid=5, mtime=6)),
            tar(member(".wh.gone"), member("lib/größe", os.urandom(200001), mtime=1 << 31),
                other_name("third", "first"), other_name("lib64", "lib"), member("empty", mode=0),
                member("sudo", b"2", mode=0o6755, uid=7, gid=8, pax_headers=xattrs))],
            WorkingDir="/lib/work", Volumes={"/data": {}})
        self.unpack(name)
        self.assertExit(self.create(name), OK)
        expected = Path(self.folder())
        subprocess.run(["tar", "-xpf", self.top / "c/system.tar", "--xattrs", "--numeric-owner",
                        "--exclude=usr", "-C", expected], check=True, capture_output=True)
        tree = describe_tree(self.root())
        self.assertEqual(tree, describe_tree(expected))
        self.assertLess({"opt/lib/work", "opt/lib/größe", "data"}, set(tree))

    def test_a_volume_gets_one_directory(self):
        self.unpack(self.archive([tar(
            member("before", b"1"), member("var/db2/x"), member("var/db/", mode=0o750, uid=9),
            other_name("var/db/in/a", "before"), other_name("var/db/b", "before"),
            member("var/d/y"), other_name("after", "before"))]))
        volume = self.root("/var//db/")
        self.assertEqual(set(describe_tree(volume)), {".", "in", "in/a", "b"})
        self.assertEqual((volume.stat().st_mode, volume.stat().st_uid), (0o40750, 9))
        self.assertEqual(((volume / "b").read_bytes(), (volume / "b").stat().st_nlink), (b"1", 2))
        self.assertEqual(os.listdir(self.root("/var/none")), [])

    def test_a_damaged_index_creates_nothing(self):
        self.unpack(self.archive([BASE]))
        index = (self.store / "index").read_bytes()
        last = len(index) - 64 - len(b"base\0")

        def changed(at, number):
            return index[:at] + struct.pack("<H", number) + index[at + 2:]

        for damaged in (b"", index[:-1], index + b"\0", index.replace(b"base", b"../a"),
                        *(changed(at, 9) for at in (0, 4, 8, 12, 16)), changed(last + 48, 0),
                        *(changed(last + at, 9) for at in (0, 24, 44, 48, 50, 52, 54, 56))):
            (self.store / "index").write_bytes(damaged)
            self.assertEqual(os.listdir(self.root(fails="cannot read the image's index")), [])

    def test_a_short_or_missing_layer_is_reported(self):
        self.unpack(self.archive([BASE]))
        os.truncate(self.store / digest(BASE), 4)
        self.root(fails="it is shorter")
        os.unlink(self.store / digest(BASE))
        self.root(fails="cannot open the layer " + digest(BASE))
