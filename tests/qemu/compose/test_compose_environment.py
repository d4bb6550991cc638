"""What programs find in a container, and what the cluster reports of one that keeps failing."""

import json
import os
import pathlib
import re
import subprocess
import tempfile

import lab
import runtimes
from compose_project import Project
from container_images import docker, link, member
from lab import ROOT, wait_until
from sets import release

NO_CHECK = {"disable": True}
PASSES = {"test": "true"}
SERVICES = "/var/lib/eidolon/compose/services"


@release
class Environment(lab.TestCase):
    """The tests share a node."""

    @classmethod
    def setUpClass(cls):
        subprocess.run([f"{ROOT}/third-party/setup.sh", "packages-compose"], check=True)
        top = cls.enterClassContext(tempfile.TemporaryDirectory())
        os.mkdir(f"{top}/app")
        system = runtimes.system(runtimes.files("/usr/bin/crun"), f"{top}/app")
        cls.app = lab.Cluster(f"{top}/c", {"XDG_CACHE_HOME": top})
        cls.app.command("create", "--system", system, "--nodes", 1, "--size", "2G")
        cls.addClassCleanup(cls.app.command, "destroy")
        cls.app.start()

    def setUp(self):
        self.project = Project(self.enterContext(tempfile.TemporaryDirectory()))

    def up(self, services):
        self.addCleanup(self.app.command, "down")
        self.app.command("up", self.project.describe(services, name="environment"))

    def compose(self, *words):
        return self.app.command("compose", "-f", self.project.file, *words)

    def sh(self, service, line):
        return self.app.command("shell", "--service", service, "--", "sh", "-c", line).split()

    def kill(self, service):
        self.app.command("shell", "--", "sh", "-c",
                         f"read _ process _ <{SERVICES}/{service}/state; kill -9 $process")

    def ps(self, key):
        listed = json.loads(self.app.command("ps", "-o", "json"))["services"]
        return {service["name"]: service[key] for service in listed}

    def metrics(self, command, *options):
        """By name and service."""
        found = re.findall(r'^eidolon_(\w+){cluster="c",cluster_id="\w+"'
                           r'(?:,service="(\w+)")?} (\d+)$',
                           self.app.command(command, "-o", "prometheus", *options), re.MULTILINE)
        return {(name, service): int(value) for name, service, value in found}

    def output(self, service, last):
        wait_until(lambda: last in self.app.command("log", "--service", service), f"`{last}`")
        return self.app.command("log", "--service", service)

    def test_java_sizes_its_heap_by_the_memory_limit(self):
        os.mkdir(app := f"{self.enterContext(tempfile.TemporaryDirectory())}/app")
        layer = pathlib.Path(runtimes.system(runtimes.java(app), app)).read_bytes()
        (self.project.directory / "java.tar").write_bytes(docker([layer]))
        self.up({"java": {
            "image": "docker-archive:./java.tar", "mem_limit": "256m",
            "command": "/app/java/bin/java -XX:MaxRAMPercentage=75 -XX:+PrintCommandLineFlags "
                       "-XshowSettings:system -version"}})
        said = self.output("java", "Server VM")
        self.assertEqual(int(re.search(r"MaxHeapSize=(\d+)", said)[1]), 192 << 20)
        self.assertIn("Memory Limit: 256.00M", said)

    def test_a_container_has_dockers_files_and_the_descriptors_that_it_asks_for(self):
        stale = self.project.save("stale", member("etc/mtab"), link(".dockerenv", "/escaped"),
                                  Cmd=["serve"])
        self.up({"web": {"read_only": True, "tmpfs": ["/www"], "ulimits": {"nofile": 65536}},
                 "stale": {"image": stale, "healthcheck": PASSES}})
        self.sh("web", "test -f /.dockerenv && grep ' /www tmpfs ' /etc/mtab")
        self.sh("stale", "grep ' /proc proc ' /etc/mtab")
        self.app.command("shell", "--", "test", "!", "-e", "/escaped")
        self.assertEqual(self.sh("web", "ulimit -n; awk 'BEGIN { while (n < 5000) "
                                 "printf \"\" >(\"/www/\" n++); print n }'"), ["65536", "5000"])

    def test_tty_gives_each_run_a_terminal_whose_output_is_logged_to_its_end(self):
        line = "tty; echo $$TERM >/dev/tty; echo by name >/dev/stderr; seq 3000"
        self.up({"shell": {"tty": True, "command": "sh", "restart": "always",
                           "healthcheck": PASSES, "stop_signal": "SIGKILL"},
                 "job": {"tty": True, "init": True, "user": "nobody", "healthcheck": NO_CHECK,
                         "command": ["sh", "-c", line]}})
        numbers = "".join(f"{number}\n" for number in range(1, 3001))
        self.assertIn("/dev/pts/0\nxterm\nby name\n" + numbers, self.output("job", "\n3000\n"))
        self.assertEqual(self.ps("restarts")["shell"], 0)
        self.kill("shell")
        wait_until(lambda: self.ps("restarts")["shell"] == 1
                   and self.ps("state")["shell"] == "running", "the restart")
        self.sh("shell", "test -t 3 3</proc/1/fd/0 && echo second run >/proc/1/fd/1")
        self.output("shell", "second run")

    def test_an_empty_list_drops_the_images_command_if_a_program_is_left(self):
        image = self.project.save("both", Entrypoint=["serve"], Cmd=["argument"])
        self.up({"list": {"image": image, "command": [], "healthcheck": PASSES},
                 "string": {"image": image, "command": "", "healthcheck": PASSES},
                 "only": {"command": []}})
        rest = {name: self.sh(name, "xargs -0 </proc/1/cmdline")[2:] for name in self.ps("name")}
        self.assertEqual(rest, {"list": [], "string": ["argument"], "only": []})

    def test_attach_false_hides_a_services_output(self):
        self.addCleanup(self.app.command, "down")
        self.project.describe({"loud": {"command": "echo shown"},
                               "quiet": {"command": "echo hidden", "attach": False}},
                              name="environment")
        self.assertEqual(re.findall("shown|hidden", self.compose("up")), ["shown"])

    def test_after_a_stop_a_reboot_starts_only_what_restarts_always(self):
        unless = {"restart": "unless-stopped"}
        self.up({"stopped": unless, "resumed": unless, "untouched": unless,
                 "always": {"restart": "always", "depends_on": ["stopped"]}})
        self.compose("stop", "stopped", "resumed", "always")
        self.compose("start", "resumed")
        self.app.command("world", "reboot")
        wait_until(lambda: self.ps("state") == {"stopped": "stopped", "resumed": "running",
                                                "untouched": "running", "always": "running"},
                   "the boot")

    def test_a_crash_loop_is_in_status_events_and_metrics_until_the_service_is_stopped(self):
        def loops():
            return [each["text"] for each in self.app.status()["conditions"]
                    if each["kind"] == "crash-loop"]

        self.up({"billing": {"restart": "unless-stopped", "healthcheck": PASSES, "command":
                             "sh -c 'until test -e /broken; do sleep 1; done; exit 1'"}})
        self.app.command("shell", "--", "touch", f"{SERVICES}/billing/rootfs/broken")
        wait_until(lambda: "crash loop: billing" in self.app.command("events"), "the event",
                   pause_s=1)
        wait_until(lambda: "billing" in "".join(loops()), "the condition")
        wait_until(lambda: '"crash-loop"} 1' in self.app.command("status", "-o", "prometheus"),
                   "the metric")
        self.assertGreaterEqual(self.metrics("ps")["service_restarts_total", "billing"], 5)
        self.compose("stop")
        wait_until(lambda: loops() == [], "its end", pause_s=1)

    def test_metrics_show_a_failed_and_an_unhealthy_service(self):
        self.up({"well": {}, "ill": {"healthcheck": {"test": "test ! -e /ill"}}, "dead": {}})
        self.sh("ill", "touch /ill")
        self.kill("dead")
        wait_until(lambda: self.metrics("status").get(("world_failed_services", "")) == 1,
                   "the failure")
        self.assertEqual(self.metrics("status", "--passive")["world_failed_services", ""], 1)
        found = self.metrics("ps")
        self.assertEqual([(found["service_running", name], found.get(("service_healthy", name)))
                          for name in ("well", "ill", "dead")], [(1, 1), (1, 0), (0, None)])

    def test_setgroups_is_allowed_and_cannot_be_denied(self):
        said = self.app.command("shell", "--", "sh", "-c", "cd /proc/self; for word in allow deny "
                                "x; do echo $word 2>&1 >setgroups; done; cat setgroups")
        self.assertRegex(said, r"\A.*not permitted\n.*Invalid argument\nallow\n\Z")

    def test_crun_runs_a_container(self):
        self.app.command("shell", "--", "sh", "-ec", "mkdir -p /app/rootfs/bin; cd /app; "
                         "cp $(realpath /bin/sh) rootfs/bin/sh; crun spec")
        config = json.loads(self.app.command("shell", "--", "cat", "/app/config.json"))
        config["process"].update(terminal=False, user={"uid": 7, "gid": 8, "additionalGids": [9]},
                                 args=["sh", "-c", "echo $$ $HOSTNAME; id -G; exit 42"])
        # The default resources are rules for devices, which need BPF.
        for option, resources in (("--cgroup-manager=disabled", config["linux"]["resources"]),
                                  ("", {"memory": {"limit": 64 << 20}, "pids": {"limit": 9}})):
            with self.subTest(option):
                config["linux"]["resources"] = resources
                result = self.app.try_command(
                    "shell", "--", "sh", "-c", f"cd /app; cat >config.json; crun {option} run one",
                    stdin=json.dumps(config))
                self.assertExit(result, 42)
                self.assertEqual(result.stdout, "1 crun\n8 9\n")
