"""Applications of earlier releases. 0.8.5 recorded neither the project nor its bind mounts."""

import re
import tempfile

import compat
import earlier_releases
import lab
from compose_project import Project, serve_on_loopback
from lab import FAILED, OK
from sets import release, slow

SERVICES = {
    "web": {"volumes": ["./acme.json:/acme.json", "./site.conf:/site.conf", "./photos:/photos",
                        "./photos/rules:/rules:ro", "../shared:/shared", "/unnamed", "db:/db"]},
    "cache": {"volumes": ["cache:/cache"]}}
BINDS = "/acme.json /photos/1 /shared/1"
VOLUMES = "/unnamed/1 /db/1"


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class OldApplication(lab.TestCase):
    @slow
    def test_it_keeps_its_data_and_is_protected(self):
        def inside(line, world=None):
            return (world or cluster).command("shell", "--service", "web", "--", "sh", "-c",
                                              line).split()

        top = Project(self.folder()).directory
        (top / "old/app").mkdir(parents=True)
        project, other = Project(top / "old/app"), Project(self.folder())
        for name in ("acme.json", "site.conf", "photos/rules", "photos/index", "../shared/seed"):
            project.write(name, "seed\n")
        cluster = compat.released_cluster(self, "--system", "small", "--nodes", 1, "--size", "1G",
                                          release=compat.RELEASE_0_8_5)
        cluster.environment = cluster.old.environment = {"XDG_CACHE_HOME": str(top)}
        cluster.old.command("up", project.describe(SERVICES, volumes={"db": {}, "cache": {}}))
        inside(f"echo live | tee {BINDS} {VOLUMES}", cluster.old)
        cluster.command("upgrade")

        self.assertExit(cluster.try_command("down", project.file, "cache", "--volumes"), OK,
                        "deleted /var/lib/eidolon/compose/volumes/cache")
        file = other.describe({"blog": {"volumes": ["db:/db"]}}, volumes={"db": {}})
        self.assertExit(cluster.try_command("up", file), FAILED, "--replace")
        (project.directory / "acme.json").chmod(0o600)
        for name in ("site.conf", "photos/rules"):
            project.write(name, "edited\n")
        moved = ((top / "old").rename(top / "new") / "app").rename(top / "new/renamed")
        cluster.command("up", moved)
        self.assertEqual(inside(f"cat {BINDS} {VOLUMES} /site.conf /rules"),
                         ["live"] * 5 + ["edited"] * 2)

        cluster.command("down", "--volumes")
        (moved / "photos/index").write_text("edited\n")
        cluster.command("up", moved)
        self.assertEqual(inside(f"cat {BINDS} /photos/index; find /unnamed /db -type f"),
                         ["live"] * 3 + ["edited"])

    def test_its_containers_restart_once_at_the_next_up_and_keep_their_files(self):
        def inside(service, line):
            return cluster.command("shell", "--service", service, "--", "sh", "-c", line).split()

        project = Project(self.enterContext(tempfile.TemporaryDirectory()))
        project.write("html/index", "")
        services = {
            "job": {"command": "echo ran"}, "edited": {},
            "kept": {"tty": True, "ports": ["80"], "volumes": ["./html:/html:ro", "/unnamed"],
                     "depends_on": {"job": {"condition": "service_completed_successfully"}}}}
        cluster = compat.released_cluster(self, "--system", "small", "--nodes", 1, "--size", "1G",
                                          release=compat.RELEASE_0_8_5)
        cluster.environment = cluster.old.environment = project.environment
        cluster.old.command("up", project.describe(services))
        cluster.command("upgrade")
        for name in ("kept", "edited"):
            inside(name, "echo mine >/own; test ! -e /.dockerenv")

        services["edited"]["hostname"] = "other"
        result = cluster.try_command("up", project.describe(services))
        self.assertExit(result, OK, "with their files: kept\n", "more has changed: edited.")
        self.assertEqual(result.stderr.count("earlier release"), 1)
        self.assertNotIn("job: starting", result.stderr)
        self.assertEqual(inside("kept", "cat /own /.dockerenv && readlink /proc/1/fd/1"),
                         ["mine", "/dev/pts/0"])
        inside("edited", "test ! -e /own")
        point = re.search(r"kept restore point (\d+)", result.stderr)[1]
        cluster.command("get", "--at", point, "/var/lib/eidolon/compose/services/edited/rootfs/own",
                        project.directory)
        self.assertEqual((project.directory / "own").read_text(), "mine\n")
        self.assertExit(again := cluster.try_command("up", project.file), OK)
        self.assertNotRegex(again.stderr, "earlier release|starting")


@release
@earlier_releases.needs(compat.PREVIOUS)
class PreviousApplication(lab.TestCase):
    def test_the_next_up_bars_the_loopback_without_a_restart(self):
        def inside(service, line):
            return cluster.command("shell", "--service", service, "--", "sh", "-c", line).strip()

        def pages():
            return [inside(name, f"wget -qO- 10.77.0.2:{port} || true") for name in services]

        project, port = Project(self.folder()), serve_on_loopback(self)
        services = {"plain": {"ports": ["127.0.0.1::80"]},
                    "asks": {"extra_hosts": ["workstation:host-gateway"]}}
        cluster = compat.released_cluster(self, "--system", "small", "--nodes", 1, "--size", "1G",
                                          release=compat.PREVIOUS)
        cluster.environment = cluster.old.environment = project.environment
        cluster.old.command("up", project.describe(services))
        inside("plain", "touch /dev/shm/same")
        self.assertExit(cluster.try_command("up", project.file), OK, "previous release's code")
        cluster.command("upgrade")
        self.assertEqual(pages(), ["private", "private"])
        cluster.command("up", project.file)
        self.assertEqual(pages(), ["", "private"])
        inside("plain", "test -e /dev/shm/same")
