"""Redis' own tests, of Debian's source, against Debian's programs. Servers, and the clients that
test them, are all in the world. A unit is a file of tests."""

import re
import tarfile

import debian_system
import sources
from suite import Base, Result

TOLD = re.compile(r"^\[(ok|err|skip|ignore|exception)\]: (.*)(?=\n(.*))", re.M)


class Suite(Base):
    PACKAGES = ("redis-server", "redis-tools", "tcl", "procps")
    MEMORY_MIB = 3072
    LIMIT_S = 7200

    def archives(self):
        system = debian_system.tar(*self.PACKAGES)
        return [system, sources.tar(system, "redis-server", "redis", ["tests"])]

    def units(self):
        with tarfile.open(self.archives()[1]) as source:
            helper = source.extractfile("source/tests/test_helper.tcl").read().decode()
        return re.search(r"set ::all_tests {(.*?)}", helper, re.S)[1].split()

    def script(self, unit, tests=None):
        """Always whole: a test counts on what those before it have stored."""
        return ("cd /source; mkdir -p src tests/tmp; ln -sf /usr/bin/redis-* src\n"
                f"tclsh tests/test_helper.tcl --clients 1 --durable --single {unit} | tee said\n"
                "grep -q '^.1/1 done.' said")

    def results(self, unit, output):
        results = {}
        for word, text, following in TOLD.findall(output):
            name = re.sub(r" \(\d+ ms\)$| in tests/\S+$", "", text)
            result = {"ok": Result("passed"), "err": Result("failed", following[:200]),
                      "exception": Result("failed", text[:200])}.get(word, Result("skipped"))
            name = "exception" if word == "exception" else re.sub(r"\s+", "_", name)
            if name not in results or result.how == "failed":  # some have the same name
                results[name] = result
        return results or ({"nothing": Result("skipped")} if "[1/1 done]" in output else {})
