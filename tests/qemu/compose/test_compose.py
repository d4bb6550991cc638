"""`up`, `down`, `ps` and `--service`, on nodes. tests/qemu/long has real applications."""

import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import tempfile

import lab
from compose_project import HEALTHY, Project, addresses, layers, page
from container_images import link, member
from container_registry import Registry
from lab import FAILED, NOT_FOUND, OK, TIMED_OUT, USAGE, wait_until
from sets import release
from ssh_clients import Terminal

AFTER_HEALTH = {"condition": "service_healthy"}
AFTER_END = {"condition": "service_completed_successfully"}
NO_CHECK = {"disable": True}
STORE = "/var/lib/eidolon/compose"


class Compose(lab.TestCase):
    def up(self, services, *options, code=OK, says=(), **more):
        result = self.app.try_command("up", self.project.describe(services, **more), *options)
        self.assertExit(result, code, *says)
        return result

    def inside(self, service, line, *options):
        return self.app.try_command("shell", "--service", service, *options, "--", "sh", "-c", line)

    def sh(self, service, line, *options):
        result = self.inside(service, line, *options)
        self.assertExit(result, OK)
        return result.stdout.strip()

    def world(self, line):
        return self.app.command("shell", "--", "sh", "-c", line).strip()

    def ps(self):
        listed = json.loads(self.app.command("ps", "-o", "json"))["services"]
        return {service["name"]: service for service in listed}

    def restore_points(self):
        return [moment["number"] for moment in self.app.moments() if moment["kind"] == "upgrade"]


@release
class NewCluster(Compose):
    def setUp(self):
        self.project = Project(self.folder())
        self.app = lab.Cluster(str(self.project.directory / "c"), self.project.environment)
        self.addCleanup(self.remove_cluster, self.app)

    def test_what_cannot_work_is_refused_with_its_line_and_makes_no_cluster(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        os.mkfifo(self.project.directory / "pipe")
        os.symlink("/proc", self.project.directory / "proc")
        for service, words in (
                ({"privileged": True}, "privileged"),
                ({"image": "docker-archive:./absent.tar"}, "cannot use the image"),
                ({"image": self.project.save("idle")}, "names a program"),
                ({"image": self.project.save("odd", Cmd=["sh"], StopSignal="X")}, "StopSignal"),
                ({"ports": [f"{taken}:80"]}, "already in use"),
                ({"ports": ["192.0.2.1::80"]}, "does not have that address"),
                ({"ports": ["[2001:db8::1]::80"]}, "IPv4"),
                ({"ports": ["100-200"]}, "at most 64 ports"),
                ({"volumes": ["./proc:/host:ro"]}, "cannot see"),
                ({"volumes": ["./pipe:/pipe"]}, "a pipe"),
                ({"volumes": ["theirs:/data"]}, "external volume"),
                ({"depends_on": {"db": AFTER_HEALTH}}, "no health check")):
            with self.subTest(words):
                result = self.up({"db": {"healthcheck": NO_CHECK}, "web": service}, code=FAILED,
                                 volumes={"theirs": {"external": True}})
                self.assertRegex(result.stderr, rf"compose.yaml:\d+: .*{words}")
                self.assertFalse(os.path.exists(self.app.directory))

    def test_an_application_outlives_a_kill_an_upgrade_a_power_failure_and_a_reboot(self):
        self.project.describe({"db": {}, "web": {"ports": ["80"], "depends_on": ["db"]},
                               "once": {"command": "echo ran", "healthcheck": NO_CHECK}})
        result = lab.eidolon("up", "c", "--memory", 256, folder=self.project.directory,
                             environment=self.project.environment)
        self.assertExit(result, OK)
        address, before = addresses(result)["web"], self.ps()
        client = self.connect(address)
        client.send("GET / HTTP/1.0\r\n")
        self.app.kill(leader := self.app.wait_host())
        client.send("\r\n")
        client.wait_for("\r\n\r\nweb\n")
        self.app.start_node(leader)
        self.app.wait_ok()
        self.app.command("upgrade")
        self.app.stop()
        self.app.start()
        self.assertEqual((page(address), self.ps()), ("web", before))
        for options in (), ("--cold", "--force"):
            self.app.wait_ok()
            self.app.command("world", "reboot", *options, timeout_s=600)
            wait_until(lambda: self.inside("web", "wget -qO- db web").stdout == "db\nweb\n",
                       "a boot")
            self.assertEqual(page(address), "web")
        self.assertEqual(self.app.command("log", "--service", "once").split("\n").count("ran"), 1)

    def test_a_world_grows_for_its_images_unless_its_size_was_chosen(self):
        def image(mib):
            return self.project.save("large", member("large", bytes(mib << 20)), Cmd=["serve"])

        self.app.command("create", "--nodes", 1, "--size", "128M")
        self.up({"web": {"image": image(100)}}, code=FAILED, says=["resize", "--size 16G"])
        self.assertEqual(self.ps(), {})
        self.app.command("destroy")
        self.app.command("create", "--nodes", 1)
        self.up({"web": {"image": image(40)}}, says=["grows to 16 GiB"])
        self.assertEqual(self.sh("web", "stat -c %s /large"), str(40 << 20))

    def test_a_full_world_and_a_killed_up_lose_nothing_and_down_makes_room(self):
        services = {"web": {"volumes": ["./conf:/conf", "junk:/junk"]}}
        self.project.write("conf/site", "old")
        self.up(services, "--nodes", 1, "--size", "128M", "--memory", 256, volumes={"junk": None})
        self.sh("web", "echo live >/conf/state")
        self.assertExit(self.inside("web", "dd if=/dev/zero of=/junk/all bs=1M"), 1, "No space")
        self.project.write("conf/site", "new\n" + "\n" * (20 << 20))
        self.up(services, code=FAILED, volumes={"junk": None})
        self.assertEqual(self.world(f"cat {STORE}/binds/*/site"), "old")
        self.assertExit(self.app.try_command("down", "--volumes"), OK, "deleted")
        self.project.write("conf/site", "new\n")
        command = [lab.EIDOLON, "up", self.app.directory, self.project.file]
        first = self.enterContext(subprocess.Popen(command, stderr=subprocess.PIPE, text=True,
                                                   env=os.environ | self.app.environment))
        self.addCleanup(first.kill)
        self.assertIn("web: creating its container\n", first.stderr)
        first.kill()
        first.wait(lab.DEADLINE_S)
        self.assertNotIn("conflict", self.up(services, volumes={"junk": None}).stderr)
        self.assertEqual(self.sh("web", "cat /conf/site /conf/state"), "new\nlive")


@release
class Services(Compose):
    """The tests share a node."""

    @classmethod
    def setUpClass(cls):
        cls.top = cls.enterClassContext(tempfile.TemporaryDirectory())
        cache = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.app = lab.Cluster(os.path.join(cls.top, "c"), {"XDG_CACHE_HOME": cache})
        cls.app.command("create", "--system", "small", "--nodes", 1, "--size", "2G")
        cls.addClassCleanup(cls.app.command, "destroy")
        cls.app.start()

    def setUp(self):
        self.project = Project(self.folder())
        self.addCleanup(self.world, f"cd {STORE} && rm -rf binds volumes anonymous projects")
        self.addCleanup(self.app.command, "down")

    def test_each_has_its_own_root_processes_and_ports(self):
        result = self.up({"one": {"ports": ["80"], "container_name": "first"},
                          "two": {"ports": ["80"], "init": True, "hostname": "second"}})
        self.assertEqual({name: page(address) for name, address in addresses(result).items()},
                         {"one": "one", "two": "second"})
        self.assertEqual(self.sh("two", "wget -qO- one first two localhost").split(),
                         ["one", "one", "second", "second"])
        self.assertEqual(self.sh("one", "cat /proc/1/comm; pidof serve; echo x >>/etc/passwd"),
                         "serve\n1")
        self.assertEqual(self.sh("two", "pidof serve; wc -l </etc/passwd"), "2\n2")
        for line in ("ls /usr/lib/eidolon", "mount -t tmpfs x /tmp", "hostname x",
                     "echo x >/proc/sys/kernel/core_pattern", "mknod /n c 1 3 && cat /n",
                     "ls /proc/1/root/../../usr/lib/eidolon", "mkdir /sys/fs/cgroup/x"):
            self.assertEqual(self.inside("one", line).returncode, 1, line)
        self.sh("one", "echo >/dev/null && chmod 600 /dev/null")
        self.assertEqual(self.world("stat -c %a /dev/null"), "666")
        self.assertIn("refused", self.world("wget -qO- 127.0.0.1 2>&1 || true"))
        self.assertIn("one serves\n", self.app.command("log", "--service", "one"))
        self.assertRegex(self.app.command("ps"), r"\none +docker-archive:./web.tar +running .*, "
                         rf"healthy +{addresses(result)['one']} -> 80/tcp\n")
        self.sh("one", "killall httpd")
        self.assertEqual(self.ps()["one"]["health"], "unhealthy")

    def test_a_shell_has_the_terminal_the_input_and_the_exit_code(self):
        self.up({"web": {}})
        shell = ("shell", "--service", "web", "--")
        self.assertEqual(self.app.command(*shell, "cat", stdin="typed"), "typed")
        self.assertExit(self.inside("web", "exit 42"), 42)
        self.assertExit(self.app.try_command(*shell, "absent"), 127, "absent")
        self.assertExit(self.inside("web", "id", "--user", "ann"), 125, "no user `ann`")
        self.assertExit(self.inside("wbe", "true"), 255, "no Compose service `wbe`")
        self.assertExit(self.app.try_command("log", "--service", "wbe"), NOT_FOUND)
        terminal = Terminal([lab.EIDOLON, "shell", self.app.directory, "--service", "web"])
        self.addCleanup(terminal.close)
        terminal.send("sh -c 'echo in $HOSTNAME; exec sleep 1000'\n")
        terminal.expect("in web")
        terminal.send("\x03")
        terminal.expect("# ")
        terminal.send("echo ended $?\n")
        terminal.expect("ended 130")
        terminal.send("exec awk 'BEGIN { print 6 * 7 } { print toupper($0) }'\n")
        terminal.expect("42")
        terminal.send("\x1anot suspended\n")
        terminal.expect("NOT SUSPENDED")

    def test_the_file_overrides_the_image_and_values_stay_text(self):
        value = "a 'b' \"c\" `d` $(e) %i \\n ; é\nsecond line "
        self.project.write("key", "secret")
        image = self.project.save(
            "own", member("www/", uid=65534), link("etc/resolv.conf", "/etc/eidolon/escaped"),
            Entrypoint=["serve"], Cmd=["unused"], User="nobody", WorkingDir="/work",
            Env=["KEPT=image", "VALUE=image"], Healthcheck=HEALTHY)
        self.up({"web": {
            "image": image, "command": [value.replace("$", "$$"), ""], "group_add": ["tty"],
            "environment": {"VALUE": value.replace("$", "$$")}, "read_only": True,
            "tmpfs": ["/www:mode=1777", "/var/run"], "secrets": ["key"],
            "dns": ["10.77.0.3"], "extra_hosts": ["far:192.0.2.1"],
            "ulimits": {"nofile": 99}, "pids_limit": 20, "mem_limit": "32m", "cap_drop": ["ALL"],
            "configs": ["note"]}},
            configs={"note": {"content": "noted"}}, secrets={"key": {"file": "key"}})
        self.assertEqual(self.sh("web", "stat -c %a /run; cat /run/secrets/key"), "755\nsecret")
        self.assertEqual(self.sh("web", "cat /proc/1/cmdline").split("\0")[2:], [value, "", ""])
        self.assertEqual(self.inside("web", 'printf %s "$VALUE"').stdout, value)
        self.assertEqual(
            self.sh("web", "echo $KEPT $PWD; id -G; ulimit -n; grep far /etc/hosts; cd /sys/fs; "
                    "cat /etc/resolv.conf cgroup/pids.max cgroup/memory.max /note").split(),
            "image /work 65534 5 99 192.0.2.1 far nameserver 127.0.0.11 options ndots:0 "
            "20 33554432 noted".split())
        self.assertExit(self.inside("web", "touch /x", "--user", "0"), 1, "Read-only")
        self.assertExit(self.inside("web", "chown 1 /www", "--user", "0"), 1, "not permitted")
        self.world("test ! -e /etc/eidolon/escaped")

    def test_they_start_when_their_conditions_hold_and_stop_in_reverse(self):
        def step(line, **more):
            return {"command": ["sh", "-c", line], "volumes": ["steps:/steps"], **more}

        services = {
            "web": step("exec serve >>/steps/log", depends_on={"migrate": AFTER_END}),
            "migrate": step("wget -qO /tmp/x db && sleep 1 && echo migrated >>/steps/log",
                            depends_on={"db": AFTER_HEALTH}),
            "db": step("sleep 1; exec serve >>/steps/log", healthcheck={"test": "true"},
                       image=self.project.save("db", ExposedPorts={"80/tcp": {}}))}
        self.up(services, volumes={"steps": None})
        self.assertNotIn("starting", self.up(services, volumes={"steps": None}).stderr)
        self.assertEqual(self.ps()["migrate"]["exit_code"], 0)
        self.assertExit(self.inside("migrate", "true"), 255, "exited (0)")
        self.app.command("down")
        self.assertEqual(self.world(f"cat {STORE}/volumes/steps/log").split("\n"),
                         ["db serves", "migrated", "web serves", "web stops", "db stops"])

    def test_volumes_begin_as_the_image_has_them_and_outlive_containers(self):
        image = self.project.save("db", member("data/", uid=7), member("data/seed", b"seed\n"),
                                  Cmd=["serve"], Volumes={"/data/": {}, "/unnamed": {}})
        services = {"db": {"image": image, "volumes": ["data:/data"], "ports": ["80"]},
                    "reader": {"volumes": ["data:/shared:ro"], "volumes_from": ["db"]}}
        address = addresses(self.up(services, volumes={"data": None}))["db"]
        self.sh("db", "echo new | tee -a /data/seed /unnamed/file /lost")
        self.assertEqual(self.sh("reader", "stat -c %u /shared; cat /shared/seed /unnamed/file"),
                         "7\nseed\nnew\nnew")
        self.assertExit(self.inside("reader", "touch /shared/x"), 1, "Read-only")
        self.app.command("down")
        self.assertEqual((self.ps(), self.world("pidof httpd container || true")), ({}, ""))
        self.assertNotIn(address, self.app.command("forward", "list"))
        self.world(f"mkdir {STORE}/volumes/theirs")
        services["reader"]["volumes"].append("theirs:/theirs")
        self.up(services, volumes={"data": None, "theirs": {"external": True}})
        self.assertEqual(self.sh("db", "cat /data/seed /unnamed/file; test ! -e /lost"),
                         "seed\nnew\nnew")
        self.assertExit(self.app.try_command("down", "--volumes"), OK, "rewind")
        self.assertEqual(self.world(f"ls {STORE}/volumes"), "theirs")

    def test_edits_arrive_and_what_services_wrote_stays(self):
        services = {"web": {"volumes": ["./site.conf:/etc/site.conf", "./html:/html:ro",
                                        "./data:/data", "./absent:/empty", f"{self.top}:/top"]},
                    "worker": {"volumes": ["./data/jobs:/jobs", "./html/uploads:/uploads"]}}
        for version in "12":
            for name in ("site.conf", "html/sü ß/page", "data/jobs/first", "data/sü ß",
                         f"data/{version}/new"):
                self.project.write(name, version)
            result = self.up(services, says=["its data is in the world"])
            self.sh("worker", "printf w | tee -a /jobs/first /uploads/photo")
            shutil.rmtree(self.project.directory / "data/1", ignore_errors=True)
        self.assertRegex(result.stderr, r"conflict: \S+/jobs/first ")
        self.assertRegex(result.stderr, r"deletes nothing .*/1 stays")
        old = re.search("site.conf-.* stays as (.*)", result.stderr)[1]
        self.assertEqual(self.world(f"cat {old}"), "1")
        self.assertNotIn("worker: starting", result.stderr)
        self.assertEqual(self.sh("web", "cat /html/uploads/photo"), "ww")
        self.assertEqual(self.sh("web", "cat /etc/site.conf '/html/sü ß/page' /data/jobs/first "
                                 "/data/sü* /data/?/new; ls /empty; test ! -e /top/c"), "221ww212")
        moved = self.project.directory.rename(os.path.join(self.folder(), "moved"))
        os.utime(moved / "site.conf", (1, 1))
        again = self.app.try_command("up", moved)
        self.assertEqual((again.returncode, "starting" in again.stderr), (OK, False), again.stderr)

    def test_a_path_is_one_object_whatever_its_mode_its_name_and_the_checkout(self):
        def up(directory):
            self.assertExit(result := self.app.try_command("up", directory), OK)
            return result.stderr

        checkout = self.project.directory / "one/app"
        for name in ("app/acme.json", "app/conf/site", "app/conf/gone/x", "app/html/count",
                     "shared/seed"):
            self.project.write(f"one/{name}", "")
        (checkout / "alias").symlink_to("conf")
        self.project.describe({"web": {
            "image": f"docker-archive:{self.project.directory}/web.tar",
            "volumes": ["./acme.json:/acme.json", "./conf:/conf", "./conf/site:/site",
                        "./alias:/alias", "./html:/html:ro", "./html/count:/count",
                        "../shared:/shared", "./late:/late"]}}).rename(checkout / "compose.yaml")
        up(checkout)
        self.sh("web", "echo live | tee /acme.json /site /count /shared/seed && "
                "rm -r /conf/gone && ln -s /etc /conf/gone")
        read = "cat /acme.json /conf/site /alias/site /html/count /shared/seed"
        (checkout / "acme.json").chmod(0o600)
        self.assertNotIn("conflict", up(checkout))
        self.assertEqual(self.sh("web", f"{read}; stat -c %a /acme.json").split(),
                         ["live"] * 5 + ["600"])
        for name in ("acme.json", "conf/gone/x", "late"):
            self.project.write(f"one/app/{name}", "edited")
        moved = checkout.parent.rename(self.project.directory / "two")
        said = up((moved / "app").rename(moved / "renamed"))
        self.assertRegex(said, r"conflict: \S+/acme.json-")
        self.assertRegex(said, r"conflict: \S+/gone/x ")
        self.assertEqual(self.sh("web", f"{read} /late").split(), ["live"] * 5 + ["edited"])
        self.world("test ! -e /etc/x")

    def test_down_deletes_only_the_volumes_of_the_services_that_it_names(self):
        def volumes():
            return self.world(f"cd {STORE}; ls anonymous | wc -l; ls volumes").split()

        services = {
            "cache": {"volumes": ["cache:/cache", "both:/both", "/unnamed", "./photos:/photos"],
                      "ports": ["80"]},
            "db": {"volumes": ["db:/data", "both:/both", "/unnamed"], "ports": ["80"]}}
        named = {"cache": None, "db": None, "both": None}
        self.project.write("photos/README", "")
        self.project.write("blog/compose.yaml", "services: {blog: {image: blog}}")
        address = addresses(self.up(services, volumes=named))
        self.sh("cache", "echo photo >/photos/1")
        self.world(f"mkdir {STORE}/volumes/unused")
        before, here = self.ps(), self.project.directory
        for words, code in ((["cahce"], NOT_FOUND), (["cache", "bd"], NOT_FOUND), ([""], NOT_FOUND),
                            ([here / "photos"], NOT_FOUND), ([here / "blog"], FAILED),
                            ([self.project.file, "bd"], NOT_FOUND)):
            self.assertExit(self.app.try_command("down", *words, "--volumes"), code,
                            "nothing was changed")
        self.assertExit(self.app.try_command("down", "cache", "--volumes"), OK, "rewind",
                        "db also mounts it")
        self.assertEqual((self.ps(), page(address["db"])), ({"db": before["db"]}, "db"))
        self.assertNotIn(address["cache"], self.app.command("forward", "list"))
        self.assertEqual(volumes(), ["1", "both", "db", "unused"])
        self.assertExit(self.app.try_command("down", self.project.file, "--volumes"), OK,
                        "unused stays")
        self.assertEqual((self.ps(), volumes()), ({}, ["0", "unused"]))
        self.up({"cache": services["cache"]}, volumes=named)
        self.assertEqual(self.sh("cache", "cat /photos/1"), "photo")

    def test_another_project_needs_replace_and_gets_no_data_of_the_first(self):
        def up(name, *options, **expected):
            return self.up({"db": {"volumes": ["db:/a", "/b", "./data:/c"]}}, *options, name=name,
                           volumes={"db": None}, **expected)

        up("shop")
        self.sh("db", "echo orders | tee /a/file /b/file /c/file /own")
        before = self.ps()
        up("blog", code=FAILED, says=["the project shop", "--replace"])
        self.assertEqual(self.ps(), before)
        up("blog", "--replace", says=["stay in the world", "rewind"])
        self.assertEqual(self.sh("db", "find /a /b /c -type f; test ! -e /own; touch /c/post"), "")
        self.app.command("down", "--volumes")
        up("shop", code=FAILED, says=["the project blog"])
        up("shop", "--replace", says=["gets the data back"])
        self.assertEqual(self.sh("db", "cat /a/* /b/* /c/*; ls /c").split(),
                         ["orders"] * 3 + ["file"])

    def test_options_that_could_have_no_effect_are_refused(self):
        for option in (("--nodes", 3), ("--size", "4G"), ("--memory", 2048), ("--env-file", ""),
                       ("--cpu", "x86-64-v3")):
            self.up({"web": {}}, *option, code=USAGE)
        self.up({"web": {}}, "--profile", "tools", code=FAILED, says=["no service has the profile"])
        self.assertEqual(self.ps(), {})
        self.up({"web": {}}, "--nodes", 1, "--size", "2048M")

    def test_a_new_image_replaces_only_its_service_and_layers_are_stored_once(self):
        registry = self.enterContext(Registry())
        common = layers(member("large", random.randbytes(12 << 20)))

        def push(name, text):
            return registry.push(name, common, Cmd=["serve"], Env=[f"PAGE={text}"],
                                 Healthcheck=HEALTHY)

        def used_mib():
            return self.app.world()["memory_files"] >> 20

        services = {"web": {"image": push("web:1", "old"), "ports": ["80"]},
                    "db": {"image": push("db:1", "db")}, "gone": {"image": push("db:1", "db")}}
        before = used_mib()
        address = addresses(self.up(services))["web"]
        self.assertIn(used_mib() - before, range(10, 20))
        points, database = self.restore_points(), self.ps()["db"]
        push("web:1", "new")
        self.up({**services, "web": {**services["web"], "pull_policy": "missing"}})
        self.assertEqual((page(address), self.restore_points()), ("old", points))
        services["added"] = services.pop("gone")
        result = self.up(services, says=["gone: removed", "restore point"])
        self.assertNotIn("MiB into the world", result.stderr)
        self.assertEqual((page(address), self.ps()["db"]), ("new", database))
        self.assertEqual(self.sh("db", "wget -qO- added web").split(), ["db", "new"])
        self.assertEqual(registry.downloads(common[-1]), 1)
        self.up({"db": {}})
        self.assertLess(used_mib() - before, 6)
        self.assertNotIn(address, self.app.command("forward", "list"))

    def test_a_failed_update_names_the_rewind_that_undoes_it(self):
        good = {"ports": ["80"], "volumes": ["/data"]}
        address = addresses(self.up({"web": good}))["web"]
        self.sh("web", "echo precious >/data/file")
        never = {"test": "echo no luck; false", "interval": "10ms", "retries": 2}
        points = []
        for change, says in (
                ({"command": "sh -c 'rm /data/file; echo oops; exit 3'"}, ["code 3", "oops"]),
                ({"healthcheck": never}, ["unhealthy", "no luck"]),
                ({"healthcheck": {**never, "test": "sleep 999", "timeout": "10ms"}}, ["no result"]),
                ({"command": "absent"}, ["cannot execute absent"])):
            result = self.up({"web": {**good, **change},
                              "proxy": {"depends_on": {"web": AFTER_HEALTH}}},
                             code=FAILED, says=[*says, "proxy: not started"])
            points.append(re.findall(r" rewind \S+ (\S+)", result.stderr)[-1])
        self.assertEqual(self.app.world()["failed_services"], ["compose-web.service"])
        self.assertEqual(set(points), {str(self.restore_points()[-4])})
        self.app.command("rewind", points[0], "--yes")
        self.assertEqual((page(address), self.sh("web", "cat /data/file")), ("web", "precious"))
        self.assertNotIn("starting", self.up({"web": good}).stderr)

    def test_restarts_and_stops_follow_the_file(self):
        self.up({"always": {"restart": "always"}, "never": {},
                 "twice": {"restart": "on-failure:2", "command": "false"},
                 "deaf": {"command": "httpd -f -h /", "healthcheck": {"test": "true"},
                          "stop_grace_period": "100ms"}},
                code=FAILED, says=["twice: exited with code 1"])
        for name in ("always", "never"):
            self.inside(name, "kill 1")
        wanted = {"always": ("running", 1), "never": ("exited", 0), "twice": ("exited", 2),
                  "deaf": ("running", 0)}
        wait_until(lambda: wanted == {name: (each["state"], each["restarts"])
                                      for name, each in self.ps().items()}, "the policies")
        self.app.command("down")
        self.assertIn("is killed", self.app.command("log", "--service", "compose-deaf"))
        self.assertEqual(self.app.world()["failed_services"], [])

    def test_an_up_that_was_cut_short_can_be_repeated(self):
        services = {"db": {"healthcheck": {"test": "test -e /ready", "start_period": "1h"}},
                    "web": {"depends_on": {"db": AFTER_HEALTH}}}
        self.up(services, "--timeout", 1, code=TIMED_OUT, says=["waiting for db, web"])
        for number, code in ((signal.SIGINT, FAILED), (signal.SIGKILL, -signal.SIGKILL)):
            services["db"]["environment"] = {"ROUND": number}
            command = [lab.EIDOLON, "up", self.app.directory, self.project.describe(services)]
            first = self.enterContext(subprocess.Popen(command, stderr=subprocess.PIPE, text=True,
                                                       env=os.environ | self.app.environment))
            self.addCleanup(first.kill)
            self.assertIn("db: starting\n", first.stderr)
            self.assertExit(self.app.try_command("down"), FAILED, "another `up`")
            first.send_signal(number)
            self.assertEqual(first.wait(lab.DEADLINE_S), code)
        self.up({"db": {}, "web": services["web"]}, says=["web: healthy"])
