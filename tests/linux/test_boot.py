"""Process 1 and reboots (objects/world/boot/boot.h), with the built-in service manager.

A script stands in for systemd here; tests/qemu/system/test_systemd.py has the real one."""

import re
import struct

import world
from container_images import member
from test_services import System, packaged, unit
from port_client import Run

BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
ORPHAN = "sh -c 'sleep 100000 >/dev/null 2>&1 & echo $!'"


def noting(name, *lines):
    return unit(name, "Type=oneshot", "RemainAfterExit=yes", *lines,
                "ExecStart=sh -c 'echo start %N >>/tmp/order'",
                "ExecStop=sh -c 'echo stop %N >>/tmp/order'", enabled=True)


class Booted(System):
    def state(self):
        return re.search(r"(?m)^b (.*)$", self.world.look())[1]

    def wait_state(self, state):
        world.wait_until(lambda: self.state() == state, state)

    def wait_output(self, source, said):
        world.wait_until(lambda: self.run_sh(source)[0].strip() == said, f"{source}: {said}")

    def reboot(self, state, request=b"set reboot\n"):
        client = self.world.connect(first=request)
        self.assertEqual(client.read_to_end(), b"p 1\nx 0\n")
        client.close()
        self.wait_state(state)

    def order(self):
        return self.sh("systemctl -q is-system-running --wait; cat /tmp/order; rm /tmp/order")


class Init(Booted):
    def test_process_1_adopts_and_reaps_orphans(self):
        self.begin()
        orphan = self.sh(ORPHAN)
        self.assertEqual(self.sh(f"grep PPid /proc/{orphan}/status; kill {orphan}"), "PPid:\t1")
        self.wait_output(f"test -e /proc/{orphan} || echo gone", "gone")

    def test_process_1_gets_no_signal_that_it_does_not_handle(self):
        self.begin()
        self.sh("for signal in KILL STOP HUP SEGV TSTP; do kill -$signal 1; done")
        self.world.rest()
        self.assertEqual(self.sh("cut -d' ' -f1-4 /proc/1/stat"), "1 (init) S 0")
        self.assertEqual(self.state(), "1 up builtin")

    def test_sysctl_d_applies_in_order_and_what_has_no_effect_is_logged(self):
        self.begin(member("usr/lib/sysctl.d/10-a.conf", b"fs.file-max=5000\nkernel.msgmax=1\n"),
                   member("usr/lib/sysctl.d/20-b.conf", b"kernel.msgmax=2\n"),
                   member("etc/sysctl.d/20-b.conf", b"net.ipv4.ip_forward=1\nfs.file-max=6000\n"),
                   member("etc/sysctl.conf", b"vm.swappiness=10\n"))
        self.assertEqual(self.sh("sysctl -n fs.file-max kernel.msgmax"), "6000\n1")
        self.assertIn("vm/swappiness has no effect", self.sh("dmesg"))
        with open(self.world.log_path) as log:
            self.assertIn("/20-b.conf:1 has no effect: net.ipv4.ip_forward=1", log.read())

    def test_failed_services_are_told(self):
        self.begin(*unit("bad", "Type=oneshot", "ExecStart=false", enabled=True), *noting("good"))
        self.assertIn("up builtin\nf bad.service\nF 1\n", self.world.look())
        self.sh("systemctl reset-failed")
        self.assertIn("up builtin\nF 0\n", self.world.look())

    def test_failed_services_are_counted_in_a_notice(self):
        def noticed():
            self.world.rest()
            return re.findall(rb"- failed (\d+)", bytes.fromhex(self.world.command("notices")))

        self.begin(*unit("bad", "Type=oneshot", "ExecStart=false", enabled=True),
                   *unit("worse", "Type=oneshot", "ExecStart=false"))
        self.assertEqual(noticed(), [b"1"])
        self.sh("! systemctl start worse")
        self.assertEqual(noticed(), [b"2"])
        self.sh("systemctl reset-failed bad; systemctl disable bad")
        self.assertEqual(noticed(), [b"1"])
        self.reboot("2 up builtin")
        self.assertEqual(noticed(), [])

    def test_a_login_at_a_terminal_is_in_utmp_while_it_lasts(self):
        def records(path):
            data = bytes.fromhex(self.sh(f"od -An -v -tx1 {path}"))
            return [(kind, line.strip(b"\0"), user.strip(b"\0"))
                    for kind, line, user in struct.iter_unpack("h6x32s4x32s308x", data)]
        self.begin(member("var/log/wtmp", b""))
        Run(self.world, "cp", "/run/utmp", "/during", size="80x24").end()
        login, logout = (7, b"pts/0", b"root"), (8, b"pts/0", b"")
        self.assertEqual([records(path) for path in ("/during", "/run/utmp", "/var/log/wtmp")],
                         [[login], [logout], [login, logout]])


class Image(Booted):
    def begin_image(self, script):
        self.begin(member("entry", f"{script}\necho $$ >>/ran; exec sleep 100000".encode()),
                   main=b"[Service]\nExecStart=sh /entry\nKillMode=mixed\nRestart=always\n")
        self.wait_output("cat /ran /proc/1/comm", "1\nsleep")

    def test_its_program_is_the_init_of_its_descendants(self):
        self.begin_image(f"grep PPid /proc/$({ORPHAN})/status >/seen; trap 'echo HUP >>/seen' HUP\n"
                         "sh -c 'kill -KILL 1; kill -TERM 1; kill -HUP 1; kill -KILL -1'")
        self.assertEqual(self.sh("cat /seen; systemctl is-active main"), "PPid:\t1\nHUP\nactive")

    def test_it_is_process_1_again_after_a_kill_a_restart_and_a_reboot(self):
        self.begin_image("")
        for runs, source in enumerate(("kill -KILL 1", "systemctl restart main",
                                       "systemctl reboot"), 2):
            self.run_sh(source)
            self.wait_output("cat /ran", "\n".join("1" * runs))
        self.assertEqual(self.state(), "2 up builtin")

    def test_orphans_of_shells_outlive_it_and_leave_no_zombie(self):
        self.begin_image("")
        ends, stays = self.sh(ORPHAN), self.sh(ORPHAN)
        self.assertEqual(self.sh(f"grep PPid /proc/{ends}/status; kill {ends}"), "PPid:\t1")
        self.wait_output(f"test -e /proc/{ends} || echo gone", "gone")
        self.sh(f"systemctl restart main && kill {stays}")


class Reboot(Booted):
    def test_services_stop_and_start_in_order_and_other_programs_end(self):
        self.begin(*noting("a"), *noting("b", "After=a.service"))
        self.order()
        ids = {self.sh(BOOT_ID)}
        for boots, source in enumerate(("busybox reboot", "/usr/local/sbin/reboot",
                                        "ln -s bin/systemctl /shutdown; /shutdown -r now"), 2):
            self.run_sh(f"{ORPHAN}; mkdir -p /run/own; touch /run/own/pid; {source}")
            self.wait_state(f"{boots} up builtin")
            self.assertEqual(self.order(), "stop b\nstop a\nstart a\nstart b")
            self.assertEqual(self.sh("pidof sleep; ls /run/own"), "")
            ids.add(self.sh(BOOT_ID))
        self.assertEqual(len(ids), 4)

    def test_files_that_are_bound_into_run_stay(self):
        self.begin()
        self.sh("mkdir -p /data/deep /run/own/data; touch /data/deep/file /run/own/pid\n"
                "busybox mount -o bind /data /run/own/data")
        self.reboot("2 up builtin")
        self.assertEqual(self.sh("ls /data/deep; ls /run/own"), "file\ndata")

    def test_the_system_call_stops_no_service_and_is_only_for_root(self):
        self.begin(*noting("a"))
        self.order()
        for source in "busybox reboot -f", "systemctl reboot":
            self.assertRegex(self.run_sh(f"su -s /bin/sh nobody -c '{source}'")[1],
                             "not permitted|only root")
        self.run_sh("busybox reboot -f")
        self.wait_state("2 up builtin")
        self.assertEqual(self.order(), "start a")

    def test_a_program_that_ignores_signals_is_killed_even_across_a_live_update(self):
        self.begin()
        self.run_sh(f"trap '' TERM HUP; {ORPHAN}; reboot")
        self.world.rest()
        self.world.renew()
        self.world.pass_time(lambda: self.state() == "2 up builtin", "it boots")
        self.assertEqual(self.run_sh("pidof sleep")[0], "")

    def test_after_poweroff_only_clients_run_programs_until_a_reboot(self):
        self.begin(*noting("a"))
        self.run_sh("poweroff")
        self.wait_state("1 halted builtin")
        self.assertEqual(self.order(), "start a\nstop a")
        self.sh("test ! -e /proc/1")
        self.reboot("2 up builtin")
        self.assertEqual(self.order(), "start a")


class ChangeOver(Booted):
    def install_systemd(self, source):
        self.sh(f"mkdir -p /lib/systemd; cd /lib/systemd; printf '#!/bin/sh\\n{source}' >systemd; "
                "chmod +x systemd")

    def test_a_systemd_that_was_installed_gets_its_programs_back_at_the_reboot(self):
        others = "/bin/sh\n/bin/sh.distrib\ndash"
        self.begin(member("var/lib/dpkg/status", b""),
                   member("var/lib/dpkg/diversions", others.encode() + b"\n"))
        self.assertIn("dash\n/bin/systemctl\n/bin/systemctl.distrib\n:\n",
                      self.sh("cat /var/lib/dpkg/diversions; echo real >/bin/systemctl.distrib"))
        self.install_systemd("echo $$ $container >/seen; touch /run/systemd/private; sleep 100000")
        self.reboot("2 up systemd")
        self.assertEqual(self.sh("cat /seen /bin/systemctl /var/lib/dpkg/diversions"),
                         f"1 eidolon\nreal\n{others}")

    def test_only_a_systemd_that_needs_fsopen_imports_no_credentials(self):
        self.begin(member("usr/lib/x86_64-linux-gnu/systemd/libsystemd-shared-257.so", b""))
        source = ("ln -sf /usr/lib/eidolon/systemctl /eidolon-generator; "
                  "/eidolon-generator /a /b /c; cat /a/systemd-.service.d/*")
        self.assertNotIn("ImportCredential=", self.sh(source))
        self.sh("cd /usr/lib/x86_64-linux-gnu/systemd; mv * libsystemd-shared-259.1-2.so")
        self.assertIn("\nImportCredential=\n", self.sh(source))

    def test_systemd_restarts_after_an_exit_only_a_packages_daemon(self):
        run = "ExecStart=true"
        self.begin(*unit("job", run), *unit("own", "Type=forking", run), packaged("plain", run),
                   packaged("daemon", "Type=notify", run), *unit("once", "Type=oneshot", run),
                   *unit("decided", "Restart=no", run))
        said = self.sh("ln -s /usr/lib/eidolon/systemctl /eidolon-generator; "
                       "/eidolon-generator /a /b /c; cd /c; grep ^Restart= */*")
        self.assertEqual(dict(re.findall(r"(\w+)\.service.*=(.*)", said)), {
            "job": "on-abort", "own": "on-abort", "plain": "on-abort", "daemon": "always"})

    def boot_slow_systemd(self, *members):
        """Returns a request for a screen, when shells have stopped waiting for systemd."""
        self.begin(member("usr/lib/systemd/system/eidolon-screen@.service", b""), *members)
        self.install_systemd("rm -f /bin/systemctl; mv /fake /bin/systemctl; sleep 100000")
        self.sh("printf '#!/bin/sh\\necho $* >>/calls' >/fake; chmod +x /fake; touch /calls")
        self.reboot("2 booting systemd")
        screen = self.world.connect(first=b"screen start root\n")
        screen.expect("p 1\n")
        self.world.rest()
        self.world.command("forward 61000")
        self.wait_state("2 up systemd")
        return screen

    def test_a_screen_and_a_reboot_wait_for_a_slow_systemd(self):
        screen = self.boot_slow_systemd()
        self.sh("/usr/lib/eidolon/init await >/dev/null 2>&1 &")
        self.world.rest()
        self.assertEqual(self.sh("cat /calls; touch /run/systemd/private"), "")
        screen.wait_end()
        self.wait_output("sort /calls",
                         "is-system-running --wait\nstart eidolon-screen@root.service")

    def test_a_unit_waits_for_a_slow_systemd_instead_of_the_built_in_manager(self):
        with open(f"{world.BUILD}/relay", "rb") as relay:
            self.boot_slow_systemd(member("relay", relay.read()),
                                   member("request", b'{"id": 1, "method": "links"}\n'))
        self.sh("mkdir -p /var/lib/eidolon/links; chmod +x /relay; "
                "/relay control </request >/dev/null 2>&1 &")
        self.wait_output("ls /etc/systemd/system | grep links", "eidolon-links.service")
        self.world.rest()
        self.assertEqual(self.sh("cat /calls; touch /run/systemd/private"), "")
        self.wait_output("grep links /calls",
                         "enable eidolon-links.service\nstart eidolon-links.service")

    def test_a_screen_is_refused_if_systemd_never_listens(self):
        screen = self.boot_slow_systemd()
        self.world.command("forward 540000")
        self.assertIn(b"its session failed", screen.read_to_end())

    def test_a_process_1_that_keeps_ending_halts_the_system_and_can_be_switched_off(self):
        self.begin()
        self.install_systemd("exit 1")
        self.reboot("4 halted systemd")
        self.sh("mkdir -p /etc/eidolon; touch /etc/eidolon/no-systemd")
        self.reboot("5 up builtin")
        self.assertEqual(self.sh("systemctl is-system-running --wait"), "running")

    def test_only_a_policy_that_forbids_all_services_is_set_aside(self):
        for script, name in ((b"#!/bin/sh\n\n# none\nexit 101\n", "policy-rc.d.image"),
                             (b"#!/bin/sh\n[ $1 = cron ] ||\nexit 101\n", "policy-rc.d")):
            self.begin(member("usr/bin/policy-rc.d", script))
            self.assertEqual(self.sh("cd /usr/sbin; ls policy*"), name)
