"""PostgreSQL's own tests, of Debian's source, against Debian's programs. A unit is a schedule, with
a server of its own: `regress`, up to 20 sessions at a time, and `isolation`."""

import glob
import platform
import re
import subprocess

import debian_system
import sources
from suite import Base, Result

VERSION = 15
# Its tests fit one version only, and mirrors may lack the source of a security update.
RELEASE = platform.freedesktop_os_release()["VERSION_CODENAME"]
HOME = f"/usr/lib/postgresql/{VERSION}"
DRIVERS = {"regress": "pg_regress --dlpath=. --schedule=parallel_schedule",
           "isolation": "pg_isolation_regress --schedule=isolation_schedule"}
TOLD = re.compile(r"^(?:test)? +(\S+) +\.\.\. (ok|FAILED|failed)(.*?) +\d+ ms$", re.M)


def build_library(top):
    """The tests' own functions, which Debian does not ship."""
    subprocess.run(["apt-get", "download", "-qq", "-o", "APT::Sandbox::User=root",
                    f"postgresql-server-dev-{VERSION}/{RELEASE}"], cwd=top, check=True)
    subprocess.run(["dpkg-deb", "-x", *glob.glob("*.deb", root_dir=top), "dev"],
                   cwd=top, check=True)
    subprocess.run(["gcc", "-O1", "-shared", "-fPIC", "-fwrapv", "-fno-strict-aliasing",
                    "-D_GNU_SOURCE", f"-Idev/usr/include/postgresql/{VERSION}/server",
                    "src/test/regress/regress.c", "-o", "src/test/regress/regress.so"],
                   cwd=top, check=True)


class Suite(Base):
    PACKAGES = [f"postgresql-{name}/{RELEASE}"
                for name in (VERSION, f"client-{VERSION}", "common", "client-common")]
    MEMORY_MIB = 3072
    LIMIT_S = 7200

    def archives(self):
        system, package = debian_system.tar(*self.PACKAGES), f"postgresql-{VERSION}"
        parts = ["src/test/" + unit for unit in DRIVERS]
        return [system, sources.tar(system, package, package, parts, build_library)]

    def units(self):
        return list(DRIVERS)

    def script(self, unit, tests=None):
        """Always whole: a test counts on the tables of those before it."""
        return (f"cd /source/src/test/{unit}; cp {HOME}/lib/autoinc.so {HOME}/lib/refint.so .\n"
                "chown -R postgres: .\n"
                "setpriv --reuid postgres --regid postgres --init-groups "
                f"{HOME}/lib/pgxs/src/test/{unit}/{DRIVERS[unit]} --bindir={HOME}/bin "
                "--temp-instance=instance\n"
                "status=$?; [ $status = 0 ] || head -n 2000 regression.diffs\n"
                "[ $status -le 1 ] || tail -n 50 log/*; [ $status -le 1 ]")  # 1: tests failed

    def results(self, unit, output):
        return {name: Result("passed") if word == "ok" else Result("failed", rest or "it differs")
                for name, word, rest in TOLD.findall(output)}
