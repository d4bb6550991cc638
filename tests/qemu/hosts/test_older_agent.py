"""Kernels and disks travel in base64 if the agent or the command is older than binary data."""

import pathlib

import compat
import earlier_releases
import lab
from sets import release
from test_hosts_command import OnHosts


class MixedReleases(OnHosts):
    """One node, created by the older release."""

    OPTIONS = ("--world-memory", "32", "--memory", "192", "--disk", "128")
    OLDER = compat.RELEASE_0_8_5
    AGENT_IS_OLDER = True

    def make(self):
        older = compat.released_command(self.place, self.OLDER)
        self.agent = older if self.AGENT_IS_OLDER else lab.EIDOLON
        self.command = lab.EIDOLON if self.AGENT_IS_OLDER else older
        del self.hosts[1:]
        self.assertExit(self.client.run(older, "create", self.directory, *self.place_of_world()),
                        lab.OK)

    def start(self, host):
        host.run_node(self.bundle(host), self.files(host), self.log(host), command=self.agent)

    def eidolon(self, *words, **options):
        return self.client.run(self.command, *words, **options)

    def back_up_and_upgrade(self):
        place = pathlib.Path(self.place)
        self.wait_state("ok")
        (place / "secret").write_text("words\n")
        self.done("backup", self.directory, place / "saved", "--passphrase-file", place / "secret",
                  timeout=300)
        installed = pathlib.Path(self.files(self.hosts[0]), "node1", "kernel.elf")
        other = installed.read_bytes() + b"\0"
        (place / "other.elf").write_bytes(other)
        self.done("upgrade", self.directory, "--to", place / "other.elf", timeout=300)
        self.assertTrue(installed.read_bytes() == other)


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class OlderAgent(MixedReleases):
    def test_backup_and_upgrade_work(self):
        self.back_up_and_upgrade()


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class OlderCommand(MixedReleases):
    AGENT_IS_OLDER = False

    def test_backup_and_upgrade_work(self):
        self.back_up_and_upgrade()
