"""Debian's systemd as process 1, on nodes. Needs the Debian mirror of this machine."""

import os
import subprocess
import tempfile
import time

import lab
from compose_project import Project, addresses, page
from follower import Follower
from lab import NOT_FOUND, OK, ROOT, USAGE, wait_until
from sets import on_qemu, release

DEADLINE_S = 900
SOCKET = "/run/systemd/private"
VALUE = 'a "b" $c \\d %e'


class Packages(lab.TestCase):
    def test_a_package_that_cannot_be_meant_makes_no_cluster(self):
        folder = self.folder()
        for system, name, words in (("small", "nginx", "needs --system debian"),
                                    ("debian", "nginx,cron", "one Debian package"),
                                    ("debian", "./own.deb", "one Debian package"),
                                    ("debian", "", "one Debian package")):
            self.assertExit(lab.eidolon("create", "c", "--system", system, "--package", "less",
                                        "--package", name, folder=folder), USAGE, words)
        self.assertEqual(os.listdir(folder), [])


@on_qemu
@release
class Systemd(lab.TestCase):
    """The tests share a cluster. Each leaves it running, without a failed unit."""

    @classmethod
    def setUpClass(cls):
        subprocess.run([os.path.join(ROOT, "third-party", "setup.sh"), "packages-systems"],
                       check=True, capture_output=True)
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.debian = lab.Cluster(os.path.join(folder, "d"))
        cls.debian.command("create", "--system", "debian", "--world-memory", 768, "--package",
                           "nginx-light", "--package", "cron", "--package", "redis-server",
                           "--env", f"MODE={VALUE}", timeout_s=DEADLINE_S)
        cls.addClassCleanup(cls.debian.command, "destroy")
        cls.debian.start(DEADLINE_S)
        # A shell waits for systemd for only a minute, and a busy host can take longer.
        wait_until(lambda: cls.debian.try_command("shell", "--", "test", "-S", SOCKET).returncode
                   == OK, "systemd listens", DEADLINE_S, pause_s=1)
        cls.debian.command("shell", "--", "useradd", "-mu", 2000, "ann")

    def setUp(self):
        self.assert_running()

    def sh(self, source):
        return self.debian.command("shell", "--", "sh", "-c", source, timeout_s=DEADLINE_S).strip()

    def assert_running(self):
        self.assertEqual(self.sh("systemctl is-system-running --wait || systemctl --failed"),
                         "running")

    def nginx(self):
        return self.sh("systemctl show -P MainPID nginx")

    def failed(self):
        return self.debian.world()["failed_services"]

    def test_a_compose_service_runs_beside_a_package_of_its_name_and_port(self):
        project = Project(self.folder())
        file = project.describe({"nginx": {"ports": ["80"], "pids_limit": 20}})
        self.addCleanup(self.debian.command, "down")
        result = lab.eidolon("up", self.debian.directory, file, environment=project.environment)
        self.assertExit(result, OK)
        self.assertEqual(page(addresses(result)["nginx"]), "nginx")
        self.assertIn("Welcome", self.sh("curl -s localhost"))
        self.assertEqual(self.debian.command("shell", "--service", "nginx", "--", "cat",
                                             "/sys/fs/cgroup/pids.max"), "20\n")
        wait_until(lambda: "nginx serves" in self.debian.command("log", "--service", "nginx"),
                   "its output in the journal")
        follower = Follower(self, "log", self.debian.directory, "--service", "nginx", "-f")
        follower.expect("nginx serves")
        compose = "compose", self.debian.directory, "-f", file
        self.assertEqual(lab.eidolon(*compose, "logs").stdout, "nginx-1  | nginx serves\n")
        result = lab.eidolon(*compose, "run", "--rm", "nginx", "cat", "/sys/fs/cgroup/pids.max",
                             environment=project.environment)
        self.assertEqual(result.stdout, "20\n", result.stderr)
        self.debian.command("down")
        follower.expect("nginx stops")

    def test_rewind_names_the_services_that_use_tls(self):
        first = self.nginx()
        self.debian.command("history", "keep", "tls")
        self.assertExit(self.debian.try_command("rewind", "tls", "--yes"), OK,
                        "systemctl restart nginx.service\n")
        self.assertEqual(self.nginx(), first)

    def test_it_restarts_a_service_after_an_outage(self):
        first = self.nginx()
        self.sh("systemd-run -u plc -p Type=exec -p Restart=on-failure -E EIDOLON_MAX_OUTAGE=5s "
                "sleep infinity")
        self.addCleanup(self.sh, "systemctl stop plc")
        self.debian.kill_all()
        time.sleep(7)
        self.debian.start(DEADLINE_S)
        wait_until(lambda: self.sh("systemctl show -P NRestarts plc") != "0", "a restart")
        self.assertIn("(sleep) was killed after an outage", self.debian.command("events"))
        self.assertEqual(self.nginx(), first)

    def test_it_runs_through_a_kill_an_upgrade_and_a_reboot(self):
        first = self.nginx()
        self.debian.execute("kept = 42")
        self.sh("echo kept >/tmp/kept")
        self.debian.wait_ok(DEADLINE_S)
        leader = self.debian.wait_host()
        self.debian.kill(leader)
        self.debian.wait_host(other_than=leader)
        self.assert_running()
        self.debian.start_node(leader)
        self.debian.wait_ok(DEADLINE_S)
        self.debian.command("upgrade", "--to",
                            os.path.join(ROOT, "build", "tests", "linux_moved_kernel.elf"),
                            timeout_s=DEADLINE_S)
        self.assert_running()
        self.assertEqual(self.nginx(), first)
        self.assertEqual(self.debian.command("world", "reboot", timeout_s=DEADLINE_S),
                         "the system has rebooted, with systemd\n")
        self.assertEqual(self.sh("systemctl is-system-running; cat /tmp/kept"), "running\nkept")
        self.assertNotEqual(self.nginx(), first)
        self.assertIn("Welcome to nginx", self.sh("curl -sS localhost"))
        self.assertEqual(self.debian.execute("print(kept)").strip(), "42")

    def test_packages_and_services_survive_a_cold_reboot(self):
        self.sh("echo kept >/root/kept; touch /run/stale")
        self.debian.wait_ok(DEADLINE_S)
        self.debian.command("world", "reboot", "--cold", timeout_s=DEADLINE_S)
        self.assert_running()
        self.assertEqual(self.sh("test ! -e /run/stale && cat /root/kept"), "kept")
        self.assertIn("Welcome to nginx", self.sh("curl -sS localhost"))

    def test_a_server_without_a_restart_line_comes_back(self):
        first = self.nginx()
        self.sh(f"kill -KILL {first}")
        wait_until(lambda: self.nginx() not in (first, "0"), "nginx is back")

    def test_a_job_without_a_restart_line_runs_again_after_a_crash_but_not_after_an_error(self):
        self.addCleanup(self.sh, "rm /etc/systemd/system/job.service; systemctl reset-failed")
        self.sh("""echo 'echo ran >>/runs; mkdir /crashed && kill -SEGV $$; exit 1' >/job
            printf '[Service]\\nExecStart=sh /job\\n' >/etc/systemd/system/job.service
            systemctl daemon-reload; systemctl start job""")
        wait_until(lambda: self.sh("systemctl show -P ActiveState job") == "failed", "it fails")
        self.assertEqual(self.sh("cat /runs"), "ran\nran")

    def test_a_failed_service_is_in_status_and_its_output_in_its_log(self):
        self.sh("systemd-run -u bad -p Type=oneshot -p ExecStartPost=false "
                "sh -c 'printenv MODE; journalctl --sync'; true")
        wait_until(lambda: self.failed() == ["bad.service"], "status names it")
        passive = "status", "--passive", "-o", "prometheus"
        wait_until(lambda: "eidolon_world_failed_services{" in self.debian.command(*passive),
                   "a monitor sees it")
        self.debian.wait_ok()
        wait_until(lambda: "failed services: bad.service\n" in self.debian.try_command(
            "status").stdout, "the table names it")
        result = self.debian.try_command("log", "--service", "bad")
        self.assertExit(result, OK)
        self.assertIn(f"\n{VALUE}\n", result.stdout)
        self.assertExit(self.debian.try_command("log", "--service", "other"), NOT_FOUND)
        self.sh("systemctl reset-failed")
        wait_until(lambda: self.failed() == [], "status forgets it")

    def test_crash_loops_are_in_events_and_status_until_they_end(self):
        self.sh("systemd-run -u end-less -p Restart=always -p RestartSec=1 "
                "-p StartLimitIntervalSec=0 false; "
                "systemd-run -u limited -p Restart=always -p StartLimitIntervalSec=1h false")
        text = "crash loop: end-less.service limited.service"
        wait_until(lambda: text in self.debian.command("events"), "the event", pause_s=1)
        self.assertIn(text, self.debian.try_command("status").stdout)
        self.sh("systemctl stop end-less; systemctl reset-failed")
        wait_until(lambda: "crash loop" not in self.debian.try_command("status").stdout,
                   "status forgets them", pause_s=1)

    def test_a_service_with_a_private_network_has_only_its_own_loopback(self):
        said = self.sh("systemd-run -qPG -p PrivateNetwork=yes "
                       "bash -c 'cat /proc/net/dev; : </dev/tcp/127.0.0.1/80; true' 2>&1 | cat")
        self.assertIn("lo:", said)
        self.assertNotIn("eth0:", said)
        self.assertIn("Connection refused", said)
        self.assertEqual(self.sh("hostnamectl --transient"), self.sh("uname -n"))

    def test_a_package_with_a_sandbox_starts_and_is_marked(self):
        self.assertEqual(self.sh("redis-cli ping"), "PONG")
        self.await_warning("redis-server", "cannot enforce: ProtectProc=, PrivateUsers=")

    def test_denied_addresses_are_out_of_reach_from_the_first_command_on(self):
        self.addCleanup(self.sh, "systemctl reset-failed")
        ping = "/usr/bin/redis-cli ping"
        run = f"systemd-run -qPG -p IPAddressDeny=any %s {ping} 2>&1 | cat"
        self.assertEqual(self.sh(run % "-p IPAddressAllow=localhost"), "PONG")
        said = self.sh(run % f"-p 'ExecStartPre=-{ping}'")
        self.assertEqual(said.count("Operation not permitted"), 2, said)

    def test_a_restriction_that_cannot_be_enforced_refuses_the_start(self):
        self.addCleanup(self.sh, "rm /etc/systemd/system/own.service; systemctl reset-failed")
        self.sh("""printf '[Service]\\nProtectProc=invisible\\nExecStart=touch /ran\\n' \\
            >/etc/systemd/system/own.service; ! systemctl start own && test ! -e /ran""")
        wait_until(lambda: "cannot enforce ProtectProc=" in self.sh("journalctl -u own"), "why")

    def login(self, command):
        config = os.path.join(self.folder(), "ssh")
        with open(config, "w") as file:
            file.write(self.debian.command("ssh", "--config"))
        return subprocess.run(["ssh", "-F", config, "ann@eidolon", command], text=True, check=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              timeout=DEADLINE_S).stdout.split()

    def await_warning(self, unit, text):
        wait_until(lambda: text in self.sh(f"journalctl -p warning -u {unit}"), text, pause_s=1)

    def test_a_login_has_its_limits_its_slice_and_its_own_manager(self):
        self.sh("echo 'ann hard nproc 50' >/etc/security/limits.d/ann.conf; "
                "systemctl set-property user-2000.slice TasksMax=77 CPUQuota=10%")
        self.assertEqual(
            self.login("ulimit -Hp; cat /sys/fs/cgroup$(cut -d: -f3 /proc/$$/cgroup)/../pids.max; "
                       "echo $XDG_RUNTIME_DIR; systemctl --user is-system-running --wait"),
            ["50", "77", "/run/user/2000", "running"])
        self.await_warning("user-2000.slice", "no effect in an Eidolon world: CPUQuota=")

    def test_a_login_has_the_variables_of_etc_environment(self):
        self.addCleanup(self.sh, "sed -i /^OF_LOGINS=/d /etc/environment")
        self.sh("echo 'OF_LOGINS=\"a b\"' >>/etc/environment")
        self.assertEqual(self.login("printenv OF_LOGINS"), ["a", "b"])

    def test_a_setting_without_effect_is_named_in_the_journal_of_its_unit(self):
        self.sh("systemd-run -u idle -p CPUWeight=1 -p IOWeight=1 -p TasksMax=9 sleep 1d")
        self.addCleanup(self.sh, "systemctl stop idle")
        self.await_warning("idle", "world: CPUWeight=, IOWeight=")
        self.sh("systemctl set-property --runtime nginx MemoryHigh=1G")
        self.await_warning("nginx", "world: MemoryHigh=")

    def test_sysctl_d_applies_and_a_refused_key_is_logged_without_a_failure(self):
        self.assertEqual(self.sh("sysctl -n fs.protected_regular"), "2")  # Debian's, at the boot
        self.sh("printf 'net.ipv4.ip_forward=1\\nvm.max_map_count=262144' >/etc/sysctl.d/a.conf; "
                "late=$(pidof systemd-journald); kill -STOP $late; "
                "systemctl restart systemd-sysctl; kill -CONT $late")
        self.assertEqual(self.sh("sysctl -n vm.max_map_count"), "262144")
        self.await_warning("systemd-sysctl", "ip_forward")

    def test_a_timer_rotates_the_logs(self):
        log = "/var/log/nginx/access.log"
        self.sh(f"""set -e; systemctl is-active logrotate.timer; echo line >>{log}
            printf 'logrotate state -- version 2\\n"{log}" 2020-1-1-0:0:0\\n' \\
                >/var/lib/logrotate/status
            printf '[Timer]\\nOnActiveSec=0\\nAccuracySec=1ms\\nUnit=logrotate.service\\n' \\
                >/run/systemd/system/now.timer
            systemctl start now.timer""")
        wait_until(lambda: "access.log.1" in self.sh("ls /var/log/nginx"), "the log is rotated")
