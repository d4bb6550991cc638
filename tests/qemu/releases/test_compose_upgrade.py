"""An application of release 0.8.5, which recorded neither its project nor its bind mounts."""

import compat
import earlier_releases
import lab
from compose_project import Project
from lab import FAILED, OK

SERVICES = {
    "web": {"volumes": ["./acme.json:/acme.json", "./site.conf:/site.conf", "./photos:/photos",
                        "./photos/rules:/rules:ro", "../shared:/shared", "/unnamed", "db:/db"]},
    "cache": {"volumes": ["cache:/cache"]}}
BINDS = "/acme.json /photos/1 /shared/1"
VOLUMES = "/unnamed/1 /db/1"


@earlier_releases.needs(compat.RELEASE_0_8_5)
class OldApplication(lab.TestCase):
    def test_it_keeps_its_data_and_is_protected(self):
        def inside(line):
            return cluster.command("shell", "--service", "web", "--", "sh", "-c", line).split()

        top = Project(self.folder()).directory
        (top / "old/app").mkdir(parents=True)
        project, other = Project(top / "old/app"), Project(self.folder())
        for name in ("acme.json", "site.conf", "photos/rules", "photos/index", "../shared/seed"):
            project.write(name, "seed\n")
        cluster = compat.released_cluster(self, "--system", "small", "--nodes", 1, "--size", "1G",
                                          release=compat.RELEASE_0_8_5)
        cluster.environment = cluster.old.environment = {"XDG_CACHE_HOME": str(top)}
        cluster.old.command("up", project.describe(SERVICES, volumes={"db": {}, "cache": {}}))
        inside(f"echo live | tee {BINDS} {VOLUMES}")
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
