"""docs/sites.md as printed, and the loss of a site while a client writes."""

import pathlib
import shutil
import subprocess
import threading
import time

import far_end
import host_site
import lab
import transcript
from lab import DEGRADED, OK, wait_until
from sets import on_qemu, release

PAGE = pathlib.Path(lab.ROOT, "docs/sites.md").read_text()
WORLD = "192.168.1.100"


class Guide(host_site.Site):
    """Runs the page's commands one by one, so that a test can cause the events between them."""

    def setUp(self):
        super().setUp()
        self.client.ip("address", "add", "192.168.1.2/24", "dev", "eth0")
        far = far_end.Sftp(self, self.network.machine("far", address="192.168.1.3"))
        self.environment.update(far.environment)
        self.hosts = {name: self.add_host(name, address=f"192.168.1.{number}")
                      for name, number in zip("abcdefg", (11, 12, 13, 14, 21, 22, 23))}
        for name in "cg":
            self.give_own_etc(self.hosts[name])
        ssh = self.place / "bin/ssh"
        plain = 'case $1 in root@*) host=$1; shift; set -- -ToConnectTimeout=1 $host "$*"; esac'
        ssh.write_text(ssh.read_text().replace("\n", f"\n{plain}\n", 1))
        for name, content in transcript.files(PAGE):
            (self.place / name).write_text(content)
        (self.place / "variables").touch()
        self.steps = transcript.commands(PAGE)
        self.addCleanup(self.eidolon, "destroy", "try", "--yes")

    def give_own_etc(self, host):
        etc, upper, work, shell = (self.files(host) / name
                                   for name in ("etc", "upper", "work", "shell"))
        for directory in etc, upper, work:
            directory.mkdir()
        subprocess.run(["mount", "-t", "overlay", "-o",
                        f"lowerdir=/etc,upperdir={upper},workdir={work}", "etc", etc], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", etc], check=True)
        shell.write_text(shell.read_text().replace("-ec '", f"-ec 'mount -n --bind {etc} /etc; "))

    def run_through(self, text):
        """Up to the next command that has `text`. Returns its output."""
        for command, shown in self.steps:
            result = self.client.run(
                "bash", "-c", f"set -a; . ./variables; exec 2>&1\n{command}\n"
                              "s=$?; export -p >variables; exit $s",
                env=self.environment, cwd=self.place, input="", timeout=600)
            told = f"$ {command}\n{result.stdout}the page shows:\n{shown}"
            self.assertEqual(result.returncode, OK, told)
            self.assertTrue(transcript.matches(shown, result.stdout), told)
            if text in command:
                return result.stdout
        self.fail(f"the page has no further command with {text!r}")

    def await_copy(self, name):
        wait_until(lambda: self.status(name)["far_copy_behind_ms"] is not None,
                   "the far end has a backup", 300, pause_s=1)

    def await_lag_below(self, name, since):
        def has_arrived():
            return time.monotonic() - self.status(name)["far_copy_behind_ms"] / 1000 > since
        wait_until(has_arrived, "the far end has all up to then", 300, pause_s=1)

    def skip_to(self, text):
        self.steps = transcript.commands(PAGE[PAGE.index(text):])


@release
class SitesGuide(Guide):
    def test_the_page_takes_a_plant_through_a_fire_and_back(self):
        self.run_through("plant.py")
        written = time.monotonic()
        self.wait_state("plant")
        self.run_through("follow.sh")
        self.await_copy("plant")
        self.await_lag_below("plant", written)
        self.assertEqual(self.run_through("exec try"), "620\n")
        self.run_through("exec plant")
        written = time.monotonic()
        self.power_off(self.hosts["b"])
        self.run_through("node replace")
        self.await_lag_below("plant", written)
        for name in "acd":
            self.power_off(self.hosts[name])
        self.assertEqual(self.run_through("exec plant2"), "620\n")
        self.await_copy("plant2")

        for name in "acd":
            self.power_on(self.hosts[name])
        wait_until(lambda: "taken it over" in self.eidolon("status", "plant").stdout,
                   "the old world is suspended", lab.START_S, pause_s=1)
        self.assertEqual(self.status("plant2")["worlds"][0]["state"], "running")
        self.done("exec", "plant2", "plant.registers[0] += 1")
        self.assertEqual(self.run_through("exec plant "), "621\n")
        self.assertEqual(list(self.steps), [])
        self.assertExit(self.eidolon("exec", "plant2", "1"), DEGRADED, "another site")

    @on_qemu
    def test_the_other_site_resumes_the_processes_and_lacks_only_what_the_lag_admitted(self):
        self.run_through("plant.py")
        self.worlds["plant"] = WORLD
        self.shell("plant", f"setsid nc -ll -p {host_site.ECHO_PORT} -e sh -c "
                            "'while read n; do echo $n >>/tmp/ledger; echo $n; done' "
                            "</dev/null >/dev/null 2>&1 & until pidof nc; do sleep 0.1; done")
        server = self.shell("plant", "pidof nc")
        self.wait_state("plant")
        self.run_through("follow.sh")
        self.await_copy("plant")
        connection, acknowledged = self.connect_echo("plant"), []

        def write():
            with connection.makefile("rw") as stream:
                try:
                    while print(len(acknowledged), file=stream, flush=True) or stream.readline():
                        acknowledged.append(time.monotonic())
                        time.sleep(0.05)
                except OSError:
                    pass  # the site is gone
        threading.Thread(target=write, daemon=True).start()
        wait_until(lambda: len(acknowledged) > 150, "the client has written", 300)
        asked = time.monotonic()
        lag_s = self.status("plant")["far_copy_behind_ms"] / 1000
        for name in "abc":
            self.power_off(self.hosts[name])
            shutil.rmtree(self.files(self.hosts[name]) / "var")
        shutil.rmtree(self.place / "plant")

        self.skip_to("## A fire")
        self.run_through("exec plant2")
        self.assertIn(server.strip(), self.shell("plant2", "pidof nc").split())
        ledger = list(map(int, self.shell("plant2", "cat /tmp/ledger").split()))
        owed = sum(when < asked - lag_s for when in acknowledged)
        print(f"lag {lag_s} s; acknowledged {len(acknowledged)}, owed {owed}, kept {len(ledger)}")
        self.assertEqual(ledger, list(range(len(ledger))))
        self.assertGreaterEqual(len(ledger), owed)
        self.assertGreater(owed, 0)
