"""Services of a world's system, and the names that it gets (objects/world/services)."""

import os
import tarfile
import unittest

import world
from container_images import link, member, tar
from linux_world import LinuxWorld
from port_client import Run

UNITS = "etc/systemd/system/"
LOG_BYTES = 256 << 10


def unit(name, *lines, enabled=False):
    text = "\n".join(("[Service]", *lines, "[Install]", "WantedBy=multi-user.target", ""))
    wanted = [link(f"{UNITS}multi-user.target.wants/{name}.service", f"../{name}.service")]
    return [member(f"{UNITS}{name}.service", text.encode())] + (wanted if enabled else [])


def packaged(name, *lines):
    (_, text), = unit(name, *lines)
    return member(f"lib/systemd/system/{name}.service", text)


def small_system():
    with tarfile.open(os.path.join(world.BUILD, "small.tar")) as small:
        return [(entry, small.extractfile(entry).read() if entry.isreg() else b"")
                for entry in small]


class System(unittest.TestCase):
    def begin(self, *members, **settings):
        """The small system with more files, when its services have started."""
        self.world = LinuxWorld(None)
        self.addCleanup(self.world.stop)
        told = [member(f".eidolon/{name.replace('_', '-')}", text)
                for name, text in {"name": b"box", **settings}.items()]
        client = self.world.connect(first=b"tar\n" + tar(*told, *small_system(), *members))
        client.socket.shutdown(1)
        client.read_to_end()
        client.close()
        return self.sh("systemctl is-system-running --wait; true")

    def run_sh(self, source):
        return Run(self.world, "/bin/sh", "-c", source).end()

    def sh(self, source):
        output, errors, status = self.run_sh(source)
        self.assertEqual(status, 0, output + errors)
        return output.strip()

    def show(self, name, what):
        return self.sh(f"systemctl show -P {what} {name}")

    def wait_for(self, source, said):
        self.world.pass_time(lambda: self.run_sh(source)[0].strip() == said, f"{source}: {said}")


class Services(System):
    def test_enabled_ones_start_at_birth_in_their_order_and_then_all_rests(self):
        def noting(name, *lines, enabled=True):
            return unit(name, "Type=oneshot", "ExecStart=sh -c 'echo %N >>/order'", *lines,
                        enabled=enabled)
        self.assertEqual(self.begin(
            *noting("a", "After=b.service", "Wants=d.service"), *noting("b"),
            *noting("c", "Before=b.service"), *noting("d", enabled=False),
            *noting("e", enabled=False), *noting("f", "ConditionPathExists=/nothing"),
            *unit("server", "ExecStart=/bin/sh -c 'mkfifo /run/f; read x </run/f'", enabled=True),
            member("etc/init.d/old", b"#!/bin/sh\necho old $1 >>/order\n", mode=0o755),
            link("etc/rc2.d/S01old", "../init.d/old")), "running")
        self.assertEqual(self.sh("cat /order").split("\n"), ["c", "b", "a", "d", "old start"])
        self.assertEqual(self.run_sh("systemctl is-active server a")[::2],
                         ("active\ninactive\n", 0))
        self.world.pass_time(self.world.is_idle, "nothing is due any more")

    def test_a_crash_loop_is_noticed_until_the_service_runs_steadily_or_is_stopped(self):
        def await_loops(names):
            def noticed():
                page = bytes.fromhex(self.world.command("notices"))
                return page.partition(b"- crash-loop ")[2].partition(b"\0")[0].decode()
            self.world.pass_time(lambda: noticed() == names, f"the notice names `{names}`")

        lines = "Restart=always", "RestartSec=1", "ExecStart=/bin/sh -c 'read x </fifo'"
        self.begin(*unit("b", *lines, enabled=True), *unit("a", *lines, enabled=True))
        await_loops("a.service b.service")
        self.sh("systemctl stop a")
        await_loops("b.service")
        self.sh("mkfifo /fifo")
        await_loops("")
        self.world.pass_time(lambda: self.world.rest() is None, "nothing is due any more")

    def test_a_crash_loop_outlasts_the_states_that_systemd_has_between_two_runs(self):
        def is_noticed():
            return b"crash-loop a.service" in bytes.fromhex(self.world.command("notices"))

        self.begin()
        file = "/run/eidolon/a.service.restarts"
        for count in range(1, 7):
            for step in f"echo 2 0 0 {count} >", f"echo 0 1 0 {count} >", "rm ":
                self.sh(step + file)
                self.world.command("forward 300")
                self.sh("true")
                self.assertEqual(is_noticed(), count >= 5, step)
        self.world.pass_time(lambda: not is_noticed(), "the unit is forgotten")
        self.sh(f"echo 0 1 0 5 >{file}")
        self.world.command("forward 300")
        self.sh("true")
        self.world.pass_time(is_noticed, "a unit that was given up is named")

    def test_a_packages_daemon_that_ended_starts_again_without_what_it_left(self):
        self.begin(member("daemon", b"sleep 1000 & echo $$ >/run/d.pid; wait"),
                   packaged("d", "Type=forking", "PIDFile=/run/d.pid", "KillMode=mixed",
                            "ExecStart=sh -c 'setsid sh /daemon &'"))
        self.sh("systemctl start d")
        seen = set()
        for restarts, signal in enumerate(("KILL", "TERM"), 1):
            self.assertEqual(self.show("d", "MainPID"), self.sh("cat /run/d.pid"))
            seen.add(self.sh("cat /run/d.pid"))
            self.sh(f"kill -{signal} $(cat /run/d.pid)")
            self.wait_for("systemctl show -P SubState,NRestarts d", f"running\n{restarts}")
        seen.add(self.sh("cat /run/d.pid"))
        seen.add(self.sh("systemctl restart d && cat /run/d.pid"))
        self.assertEqual(len(seen), 4)
        self.assertEqual(self.sh("systemctl status d | grep -c '^ .* [0-9]* s[hl]'"), "2")
        self.sh("systemctl stop d")
        self.assertNotRegex(self.sh("ps"), "daemon|sleep|keeper")
        self.assertEqual(self.show("d", "ActiveState"), "inactive")

    def test_whether_it_starts_again_is_the_units_choice(self):
        cases = {"done": ("true", "", "inactive\n0"), "never": ("false", "no", "failed\n0"),
                 "broken": ("false", "", "failed\n0"), "mild": ("false", "on-abort", "failed\n0"),
                 "again": ("sh -c '! mkdir /once'", "on-failure", "inactive\n1")}
        self.begin(*(file for name, (command, policy, _) in cases.items() for file in unit(
            name, f"ExecStart={command}", f"Restart={policy}", enabled=True)))
        for name, (_, _, state) in cases.items():
            self.wait_for(f"systemctl show -P ActiveState,NRestarts {name}", state)

    def test_without_a_restart_line_only_a_crash_repeats_a_job(self):
        ends = {"exit 1": "failed\n0", "exit 0": "inactive\n0", "kill $$": "inactive\n0",
                "kill -SEGV $$": "inactive\n1", "kill -KILL $$": "inactive\n1"}
        starts = {"simple": "sh /job %i", "forking": "sh -c 'sh /job %i &'"}
        self.begin(member("job", b"test -p /$1 || exit 0; read end </$1; rm /$1; eval $end"),
                   *(file for kind, start in starts.items() for file in unit(
                       f"{kind}@", f"Type={kind}", f"ExecStart={start}")))
        for kind in starts:
            for number, (end, state) in enumerate(ends.items()):
                name = f"{kind}@{kind}{number}"
                self.sh(f"mkfifo /{kind}{number} && systemctl start {name} && "
                        f"echo '{end}' >/{kind}{number}")
                self.wait_for(f"systemctl show -P ActiveState,NRestarts {name}", state)

    def test_a_packages_daemon_that_keeps_failing_is_given_up(self):
        self.begin(packaged("d", "Type=forking", "ExecStart=mkdir /once"))
        self.sh("systemctl start d")
        self.wait_for("systemctl show -P ActiveState,NRestarts d", "failed\n8")

    def test_a_command_has_its_user_variables_and_folders(self):
        self.begin(member("etc/default/t", b"# none\nFILE='in a file'\n"), *unit(
            "t@", "Type=oneshot", "User=nobody", "RuntimeDirectory=t", "WorkingDirectory=/run/t",
            'Environment="WORDS=a b" ONE=1', "EnvironmentFile=/etc/default/%p",
            "EnvironmentFile=-/nothing", "ExecStartPre=+id -u", "ExecStartPre=-false",
            "ExecStart=printf '<%%s>' $WORDS ${WORDS}${ONE} \\", "  ${FILE} ${ALL} $$ONE %i %I",
            "ExecStart=sh -c 'touch mine; echo; id -u; pwd >/dev/stderr'"),
            member(UNITS + "t@x-y.service.d/more.conf", b"Environment=ONE=2"),
            environment=b"ALL='as it is\n")
        said = self.sh("systemctl start t@x-y && journalctl -u t@x-y | grep -v ^--")
        self.assertEqual(said.split("\n"), [
            "0", "<a><b><a b2><in a file><'as it is><$ONE><x-y><x/y>", "65534", "/run/t"])

    def test_a_user_may_keep_the_right_to_low_ports(self):
        lines = "Type=oneshot", "User=nobody", "ExecStart=grep CapEff /proc/self/status"
        self.begin(*unit("web", *lines, "AmbientCapabilities=CAP_NET_RAW CAP_NET_BIND_SERVICE"),
                   *unit("plain", *lines))
        for name, bits in ("web", 1 << 10), ("plain", 0):
            said = self.sh(f"systemctl start {name} && journalctl -u {name} | grep -v ^--")
            self.assertEqual(said, f"CapEff:\t{bits:016x}")

    def test_a_start_that_fails_says_why(self):
        self.begin(*unit("check", "ExecStartPre=sh -c 'echo bad line; exit 3'", "ExecStart=true"),
                   *unit("needs", "Requires=check.service", "ExecStart=sleep 1000"),
                   *unit("nobody", "Type=oneshot", "User=stranger", "ExecStart=true"),
                   *unit("mute", "Type=notify", "ExecStart=true"),
                   *unit("slow", "Type=notify", "TimeoutStartSec=1ms", "ExecStart=sleep 1000"))
        for command, reason, code in (
                ("start check", "bad line", 1), ("start needs", "requires check.service", 1),
                ("start nobody", "no user or group `stranger`", 1), ("start slow", "too long", 1),
                ("start mute", "before it was ready", 1), ("start other", "no unit other", 5),
                ("start ../x", "no name of a unit", 1), ("dance", "not known", 1)):
            _, errors, status = self.run_sh("systemctl " + command)
            self.assertIn(reason, errors)
            self.assertEqual(status, code, command)
        self.assertEqual(self.run_sh("systemctl is-system-running")[0], "degraded\n")
        self.assertEqual(self.sh("systemctl reset-failed; systemctl is-system-running"), "running")
        self.assertIn("only root", self.run_sh("su -s /bin/sh nobody -c 'systemctl stop check'")[1])

    def test_parts_follow_their_whole(self):
        self.begin(*unit("whole", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=true",
                         "ExecReload=true"),
                   *unit("part", "PartOf=whole.service", "ReloadPropagatedFrom=whole.service",
                         "ExecStart=sleep 1000", "ExecReload=sh -c 'echo $MAINPID >/reloaded'"))
        first = self.sh("systemctl start whole part && systemctl reload whole && cat /reloaded")
        self.assertEqual(self.show("part", "MainPID"), first)
        self.sh("systemctl restart whole")
        self.assertNotIn(self.show("part", "MainPID"), (first, "0"))
        self.sh("systemctl stop whole")
        self.assertEqual(self.show("part", "ActiveState"), "inactive")

    def test_one_that_does_not_stop_is_killed(self):
        self.begin(*unit("deaf", "ExecStart=sh -c 'trap \"\" TERM; touch /deaf; sleep 1000'",
                         "TimeoutStopSec=1ms", enabled=True))
        world.wait_until(lambda: self.run_sh("test -f /deaf")[2] == 0, "it is deaf")
        self.assertNotIn("sleep", self.sh("systemctl stop deaf; ps"))

    def test_a_stop_reaches_a_process_that_has_not_begun_its_program(self):
        self.begin(*unit("held", "ExecStart=true", "StandardOutput=file:/pipe"))
        self.assertNotRegex(self.sh("mkfifo /pipe; systemctl start held; systemctl stop held; ps"),
                            "keeper")

    def test_links_enable_and_mask(self):
        (_, text), = unit("s", "ExecStart=sleep 1000", "Alias=other.service")
        self.begin(member("lib/systemd/system/s.service", text))
        said = self.sh("""for verb in 'enable --now' disable mask unmask; do
            systemctl $verb s; systemctl is-enabled s; systemctl is-active other; done; true""")
        self.assertEqual(said.split(), ["enabled", "active", "disabled", "inactive", "masked",
                                        "inactive", "disabled", "inactive"])

    def test_of_what_it_says_the_last_is_kept(self):
        self.begin(*unit("talks", "Type=oneshot", "ExecStart=seq 200000", enabled=True))
        lines = self.sh("journalctl -u talks").split("\n")
        self.assertTrue(LOG_BYTES <= len("\n".join(lines)) < 2 * LOG_BYTES)
        self.assertEqual(lines[1:-1], list(map(str, range(200003 - len(lines), 200001))))

    def test_none_starts_where_their_target_is_masked(self):
        self.begin(*unit("s", "ExecStart=sleep 1000", enabled=True),
                   link(UNITS + "multi-user.target", "/dev/null"))
        self.assertEqual(self.show("s", "ActiveState"), "inactive")

    def test_of_an_image_only_its_program_starts(self):
        self.begin(*unit("other", "ExecStart=sleep 1000", enabled=True),
                   main=b"[Service]\nExecStart=sleep 1000\n")
        self.assertEqual(self.run_sh("systemctl is-active main other")[0], "active\ninactive\n")


class Names(System):
    def test_what_the_system_says_of_another_machine_goes(self):
        self.begin(member("etc/hosts", b"10.1.2.3 friend"), member("etc/machine-id", b"old\n"),
                   link("etc/resolv.conf", "../run/gone"),
                   member("var/lib/dbus/machine-id", b"old"),
                   member("var/lib/systemd/random-seed", b"known"))
        self.assertRegex(self.sh("cat /etc/hosts"), r"(?s)^10.1.2.3 friend\n127.0.0.1\tlocalhost"
                                                    r".*\n[0-9.]+\tbox # this world$")
        self.assertRegex(self.sh("cat /etc/resolv.conf"), r"^nameserver [0-9.]+$")
        self.assertRegex(self.sh("cat /etc/machine-id /var/lib/dbus/machine-id"),
                         r"^([0-9a-f]{32})\n\1$")
        self.assertEqual(self.sh("hostname; cat /etc/hostname; ls -A /var/lib/systemd"), "box\nbox")
        self.sh("test ! -e /.eidolon")

    def test_all_may_share_memory_whatever_the_system_says_of_its_folder(self):
        self.begin(member("dev/shm/"))
        self.sh("su -s /bin/sh nobody -c 'touch /dev/shm/mine'")

    def test_a_time_zone_that_the_system_has_chosen_stays(self):
        for own, now in ((b"TZif\nUTC0\n", "TZif offered"), (b"TZif\nCET-1\n", "TZif\nCET-1")):
            self.begin(member("etc/localtime", own), zone=b"TZif offered", zone_name=b"Far/Away")
            self.assertEqual(self.sh("cat /etc/localtime"), now)
