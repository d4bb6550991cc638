"""What `create --system` makes of folders, tars and images, and a cluster of an image."""

import bz2
import gzip
import json
import lzma
import os
import re
import subprocess
import tarfile
import urllib.request

from container_images import (builds, configuration, digest, docker, link, member, oci, other_name,
                              tar)
from lab import (FAILED, NOT_FOUND, OK, ROOT, UNBORN, USAGE, Cluster, TestCase, eidolon,
                 wait_until)
from sets import release

# With a kernel that is named no world is born while `create` runs, and these tests need none.
BASE = tar(member("etc/"), member("etc/old", b"old"))


def zstd(data):
    return subprocess.run(["zstd", "-c"], input=data, capture_output=True, check=True).stdout


class Sources(TestCase):
    def create(self, system, *more):
        """`system`: a path, or the content of a file."""
        self.beside = self.folder()
        self.place = os.path.join(self.beside, "c")
        if isinstance(system, bytes):
            with open(os.path.join(self.folder(), "system"), "wb") as file:
                file.write(system)
            system = file.name
        return eidolon("create", self.place, "--nodes", 1, "--system", system, *more,
                       environment=UNBORN)

    def files(self, system):
        """What the world will get: a file's content, where a link leads, None for a folder."""
        self.assertExit(self.create(system), OK)
        self.assertEqual(os.listdir(self.beside), ["c"])
        with tarfile.open(os.path.join(self.place, "system.tar")) as kept:
            self.facts = {os.path.normpath(entry.name): entry for entry in kept
                          if not entry.name.startswith(("usr/lib/eidolon/python/",
                                                        "usr/lib/eidolon/references",
                                                        "usr/lib/python3/dist-packages/eidolon"))}
            return {name: None if entry.isdir() else entry.linkname if entry.issym()
                    else kept.extractfile(entry).read()
                    for name, entry in self.facts.items() if name != "."}

    def refuses(self, system, *reasons):
        self.assertExit(self.create(system), FAILED, *reasons)
        self.assertEqual(os.listdir(self.beside), [])

    def test_a_tar_may_be_packed(self):
        for pack in (gzip.compress, bz2.compress, lzma.compress, zstd):
            self.assertEqual(self.files(pack(BASE)), {"etc": None, "etc/old": b"old"})

    def test_a_packed_tar_that_is_damaged_is_refused(self):
        whole = tar(member("etc/noise", os.urandom(100000)))
        for pack in (gzip.compress, bz2.compress, lzma.compress, zstd):
            packed = pack(whole)
            self.refuses(packed[:50000], "cannot be a world's system")
            self.refuses(packed[:50000] + bytes([packed[50000] ^ 1]) + packed[50001:], "damaged")

    def test_a_folder_keeps_its_links_and_rights(self):
        root = self.folder()
        os.makedirs(os.path.join(root, "usr", "empty"))
        with open(os.path.join(root, "usr", "größe"), "wb") as file:
            file.write(b"content")
        os.chmod(file.name, 0o4711)
        os.link(file.name, os.path.join(root, "again"))
        os.symlink("/etc", os.path.join(root, "out"))
        self.assertEqual(self.files(root), {"usr": None, "usr/empty": None, "usr/größe": b"content",
                                            "again": b"content", "out": "/etc"})
        self.assertEqual((self.facts["again"].mode, self.facts["again"].uid), (0o4711, 0))
        self.assertTrue(self.facts["again"].islnk() != self.facts["usr/größe"].islnk())
        self.refuses(os.path.join(root, "usr"), "no directory of a root file system")

    def test_layers_lie_one_upon_the_other(self):
        layers = [
            tar(member("etc/"), member("etc/gone", b"1"), member("etc/twice", b"1"),
                member("tree/a/b", b"1"), member("opaque/old", b"1"), member("opaque/in/old", b"1"),
                member("was-folder/x", b"1"), member("was-file", b"1"), member("usr/lib/"),
                link("lib", "usr/lib"), member("first", b"kept"), other_name("second", "first")),
            tar(member("etc/.wh.gone"), member("etc/twice", b"2"), member(".wh.tree"),
                member("opaque/in/new", b"2"), member("opaque/.wh..wh..opq"),
                member("was-folder", b"2"), member("was-file/"), member("lib/größe", b"2"),
                member(".wh.first"), other_name("third", "second"), member("own", b"2"),
                member(".wh.own"), member("etc/", mode=0o750, uid=7, gid=3000000)),
            tar(),
            tar(member("tree/"), member("sudo", b"3", mode=0o4755,
                                        pax_headers={"SCHILY.xattr.user.a": "b"}))]
        saved = docker(layers)
        for image in (saved, gzip.compress(saved), oci(layers), oci(layers, zstd)):
            self.assertEqual(self.files(image), {
                "etc": None, "etc/twice": b"2", "tree": None, "opaque": None, "opaque/in": None,
                "opaque/in/new": b"2", "was-folder": b"2", "was-file": None, "usr": None,
                "usr/lib": None, "lib": "usr/lib", "usr/lib/größe": b"2", "second": b"kept",
                "third": b"kept", "own": b"2", "sudo": b"3"})
            etc, sudo = self.facts["etc"], self.facts["sudo"]
            self.assertEqual((etc.mode, etc.uid, etc.gid, sudo.mode), (0o750, 7, 3000000, 0o4755))
            self.assertEqual(sudo.pax_headers["SCHILY.xattr.user.a"], "b")
            self.assertTrue(self.facts["second"].islnk() != self.facts["third"].islnk())

    def test_names_of_an_image_stay_in_its_own_root(self):
        outside = self.folder()
        with open(os.path.join(outside, "mine"), "w") as file:
            file.write("mine")
        files = self.files(oci([BASE, tar(link("out", outside), member("out/a", b"a"),
                                          member("out/.wh.mine"), member("../../b", b"b"))]))
        self.assertEqual((files[outside[1:] + "/a"], files["b"]), (b"a", b"b"))
        self.refuses(oci([BASE, tar(other_name("stolen", file.name))]), "which is no file")
        self.assertEqual(os.listdir(outside), ["mine"])

    def test_what_is_wrong_with_an_image_is_said(self):
        whole = docker([BASE])
        for image, reason in (
                (docker([BASE], copies=2), "holds 2 images"),
                (oci([BASE], architecture="arm64"), "linux/arm64"),
                (oci([BASE], pack=lambda layer: layer.replace(b"old\0\0", b"odd\0\0")), "damaged"),
                (whole.replace(b'"amd64"', b'"amd65"'), "is damaged"),
                (whole[:4000], "ends too early"),
                (docker([]), "0 layers"),
                (tar(member("manifest.json", b"[{")), "is no JSON"),
                (tar(member("manifest.json", b"[7]")), "is missing"),
                (tar(link("manifest.json", "manifest.json")), "is missing"),
                (oci([tar(link("a", "a"), member("a/b"))]), "no file can be called a/b"),
                (oci([tar(member("a/" * 300 + "\033[2J"))]), "no file can be called"),
                (oci([BASE], Cmd="ls"), "its Cmd is no list"),
                (oci([BASE], Cmd=["ls"], User=1000), "its User is not a text"),
                (oci([BASE], Cmd=["ls"], User=" "), "its User is not a text"),
                (oci([BASE], Cmd=["ls"], User="a\nExecStart=b"), "a?ExecStart=b")):
            with self.subTest(reason):
                self.refuses(image, reason)

    def test_of_several_builds_the_first_that_fits_is_taken(self):
        image = builds("arm64", "amd64/v3", "amd64/v2", "amd64")
        self.assertEqual(self.files(image)["etc/build"], b"amd64/v2")
        self.refuses(builds("amd64/v4", "amd64/v3"), "--cpu x86-64-v3")
        self.assertExit(self.create(builds("amd64/v3"), "--cpu", "x86-64-v3"), OK)
        self.assertExit(self.create(builds("amd64/v4"), "--cpu", "x86-64-v3"), FAILED, "x86-64-v4")
        self.refuses(builds("amd64", "amd64/v2", names="ab"), "holds 2 images")

    def test_a_layer_may_be_empty_or_lack_its_padding(self):
        layers = [b"", BASE.rstrip(b"\0"), b""]
        for image in docker(layers), oci(layers), oci(layers, zstd):
            self.assertEqual(self.files(image), {"etc": None, "etc/old": b"old"})
        self.refuses(oci([BASE], pack=lambda layer: b""), "its digest is not")

    def test_an_image_may_be_a_folder(self):
        told = configuration([BASE])
        manifest = {"config": {"digest": "sha256:" + digest(told)},
                    "layers": [{"digest": "sha256:" + digest(BASE)}]}
        docker_dir = tar(member(digest(told), told), member(digest(BASE), BASE),
                         member("manifest.json", json.dumps(manifest).encode()))
        for image in docker([BASE]), docker_dir:
            folder = self.folder()
            subprocess.run(["tar", "-xC", folder], input=image, check=True, capture_output=True)
            self.assertEqual(self.files(folder)["etc/old"], b"old")

    def test_runs_of_zeros_arrive_whole(self):
        content = b"a" + bytes(1 << 20) + b"b" + bytes((1 << 20) - 2)
        self.assertTrue(self.files(zstd(docker([tar(member("f", content))])))["f"] == content)

    def test_what_is_oversized_is_refused_by_its_headers(self):
        for form in tarfile.PAX_FORMAT, tarfile.GNU_FORMAT:
            begun = member("usr/big", size=100 << 30)[0].tobuf(form) + os.urandom(2 << 20)
            for system in begun, zstd(begun)[:-1000], oci([begun], zstd):
                self.refuses(system, "too large")
        self.refuses(zstd(member("usr/f")[0].tobuf() * 1000) * 1000, "more than 500000 files")
        self.refuses(docker([b""] * 2100), "may have 512 layers")

    def test_variables_have_a_name(self):
        self.assertExit(self.create(BASE, "--env", "A=1", "--env", "B"), USAGE, "NAME=VALUE")


@release
class Living(TestCase):
    def shell(self, cluster, source):
        return cluster.command("shell", "--", "sh", "-c", source)

    def test_the_small_system_fits_the_nodes_of_any_cluster(self):
        place = os.path.join(self.folder(), "My_Box")
        said = eidolon("create", place, "--nodes", 1, "--system", "small", "--env", "A=b c",
                       environment={"TZ": "Asia/Tokyo"})
        self.assertExit(said, OK, "has 128 MiB of memory, each node 256, and a disk of 512")
        cluster = Cluster(place)
        self.addCleanup(self.remove_cluster, cluster)
        cluster.start()
        said = self.shell(cluster, r"""hostname; hostname -i; date +%Z; echo $A
            cat /etc/resolv.conf; echo text >file; vi -c s/ex/es/ -c wq file >/dev/null; cat file
            head -c 4000000 /dev/urandom >big; wc -c <big""")
        self.assertEqual(said.split("\n"), ["my-box", "10.77.0.100", "JST", "b c",
                                            "nameserver 10.77.0.3", "test", "4000000", ""])

    def serves(self, cluster):
        """Start it; what its image's program answers."""
        def answer():
            try:
                with urllib.request.urlopen(f"http://{address}/told") as page:
                    return page.read().decode()
            except OSError:
                return None
        address = re.search(r"port 8080 of the world is (\S+)", cluster.command("start")).group(1)
        return wait_until(answer, "the image's program answers")

    def test_an_images_program_serves_also_when_it_is_restored_or_cloned(self):
        place = self.folder()
        image, secret, saved = (os.path.join(place, name) for name in ("image", "secret", "saved"))
        with open(os.path.join(ROOT, "build", "small.tar"), "rb") as small:
            layers = [small.read(), tar(member("srv/www/", uid=77), member("etc/machine-id", b"0"))]
        source = 'echo "$(id -u):$(id -g) $PWD $A $B $1" >told; echo up; exec httpd -f -p 8080'
        with open(image, "wb") as file:
            file.write(oci(layers, Entrypoint=["sh", "-c", source, "sh"], Cmd=['100% "$A"\\\n'],
                           Env=["A=image", "B=two\nlines"], User="77:88", WorkingDir="/srv/www",
                           ExposedPorts={"8080/tcp": {}}))
        with open(secret, "w") as file:
            file.write("correct horse battery\n")
        first = self.cluster(nodes=1, start=False, system=image, env="A=mine", world_memory=192)
        told = '77:88 /srv/www mine two\nlines 100% "$A"\\\n\n'
        self.assertEqual(self.serves(first), told)
        self.assertIn("\nup\n", first.command("log", "--service", "main"))
        self.assertExit(first.try_command("log", "--service", "other"), NOT_FOUND, "main")
        names = "hostname; cat /etc/machine-id; grep -c '100.c ' /etc/hosts; true"
        name, machine, _ = self.shell(first, names).split()
        self.assertRegex(f"{name} {machine}", "^c [0-9a-f]{32}$")
        first.command("backup", saved, "--passphrase-file", secret)
        first.stop()
        for how in ([], ["--clone"]):
            heir = Cluster(os.path.join(self.folder(), "heir"))
            self.assertExit(eidolon("restore", saved, heir.directory, "--passphrase-file", secret,
                                    *how), OK)
            self.addCleanup(self.remove_cluster, heir)
            self.assertEqual(self.serves(heir), told)
            said = self.shell(heir, names).split()
            self.assertEqual((said[0], said[1] == machine, said[2]),
                             ("heir", False, "0") if how else ("c", True, "1"))
            heir.stop()
