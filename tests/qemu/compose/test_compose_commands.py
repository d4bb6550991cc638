"""`eidolon compose`: its grammar, and the life cycle of services and images."""

import json
import os
import re
import signal
import subprocess
import tempfile

import lab
from compose_project import HEALTHY, Project, layers, page
from container_registry import Registry
from lab import FAILED, OK, USAGE, wait_until
from sets import release

STORE = "/var/lib/eidolon/compose"
DEAF = {"command": ["sleep", "1000000"], "stop_grace_period": "1h"}  # process 1 ignores SIGTERM


class Commands(lab.TestCase):
    directory = "absent"

    def setUp(self):
        self.project = Project(self.folder())

    def eidolon(self, verb, *words, code=OK, says=(), cwd=None, stdin=None, **variables):
        result = lab.eidolon(verb, self.directory, *words, folder=cwd or self.project.directory,
                             environment=self.project.environment | variables, stdin=stdin)
        self.assertExit(result, code, *says)
        return result.stdout

    def compose(self, line, **more):
        return self.eidolon("compose", *line.split(), **more)


@release
class Grammar(Commands):
    BESIDE_OTHERS = True

    def model(self, options="", **more):
        return json.loads(self.compose(f"{options} config --format=json", **more))

    def test_global_options_choose_files_variables_profiles_and_the_name(self):
        self.project.describe({"a": {"image": "a:${TAG}"}, "b": {"profiles": ["x"]},
                               "c": {"profiles": ["y"]}}, volumes={"data": None})
        for name, text in {".env": "TAG=0", "one": "TAG=1", "sub/.env": "TAG=2", "empty/x": "",
                           "more.yml": "services: {a: {image: more}}"}.items():
            self.project.write(name, text)
        for line, output in {"config --images": "a:0", "-f compose.yaml config --images": "a:0",
                             "--env-file sub/.env --env-file=one config --images": "a:1",
                             "-f compose.yaml -fmore.yml config --images": "more",
                             "-f compose.yaml --project-directory sub config --images": "a:2",
                             "--profile x --profile y config --services": "a b c",
                             "config c --services": "c", "config --profiles": "x y",
                             "config --volumes": "data", "config --images=false -qq": ""}.items():
            self.assertEqual(self.compose(line).split(), output.split(), line)
        self.assertEqual(self.model(cwd=self.project.directory / "empty"), self.model())
        self.assertEqual(self.model("-p mine", COMPOSE_PROJECT_NAME="other")["name"], "mine")
        self.assertEqual(self.compose("config --images", COMPOSE_FILE="more.yml"), "more\n")
        self.eidolon("compose", "--progress", "plain", "version")
        self.assertFalse((self.project.directory / self.directory).exists())

    def test_the_output_of_config_means_the_same_when_it_is_read_again(self):
        texts = ["no", "010", "1.10", "a: b", "a:", "$$HOME", "é\n#", "", "null", "*x"]
        self.project.write("variables", "FROM=file")
        self.project.describe({"a": {"command": texts, "env_file": "variables", "init": True,
                                     "ports": ["22:22", {"target": 80, "published": "81"}]}})
        service = self.model()["services"]["a"]
        self.assertEqual((service["command"], service["environment"]), (texts, {"FROM": "file"}))
        self.assertEqual(self.model("-f -", stdin=self.compose("config")), self.model())

    def test_config_omits_a_dependency_on_a_service_that_it_omits(self):
        optional = {"condition": "service_started", "required": False}
        self.project.describe({"a": {"depends_on": {"b": optional, "c": optional}},
                               "b": {"profiles": ["x"]}, "c": {"depends_on": {"b": optional}}})
        self.assertEqual([list(each.get("depends_on", "-"))
                          for each in self.model()["services"].values()], [["-"], ["c"]])
        self.assertIn("b", self.model("--profile x")["services"]["a"]["depends_on"])

    def test_config_writes_a_file_but_none_of_a_cluster(self):
        self.project.describe({"a": {}})
        printed = self.compose("config")
        self.assertEqual(self.compose("config -o compose.yaml"), "")
        self.assertEqual((self.project.directory / "compose.yaml").read_text(), printed)
        self.compose("config -o none/file", code=FAILED, says=["none/file"])
        self.compose("config -o /dev/full", code=FAILED, says=["No space"])
        self.assertExit(lab.eidolon("create", "c", folder=self.project.directory,
                                    environment=lab.UNBORN), OK)
        self.compose("config -o c/cluster", code=FAILED, says=["own files"])

    def test_what_cannot_be_honoured_is_refused_by_name(self):
        self.project.describe({"a": {}, "b": {}})
        for line, code, text in (
                ("up --scale a=2", USAGE, "--scale is not"), ("up -dw", USAGE, "--watch"),
                ("up -dz", USAGE, "no option -dz"), ("up -dt", USAGE, "needs a value"),
                ("up -dtx", USAGE, "not `x`"), ("up -d=maybe", USAGE, "takes no value"),
                ("up -d --exit-code-from a", USAGE, "incompatible"), ("pause", USAGE, "use `stop`"),
                ("--dry-run up", USAGE, "`config`"), ("kill -s NONE", USAGE, "NONE"),
                ("rm", USAGE, "-f"), ("up c", FAILED, "no such service: c"),
                ("up --exit-code-from b a", FAILED, "no such service")):
            self.compose(line, code=code, says=[text])
        self.compose("-f - config", stdin="a\0", code=FAILED, says=["standard input"])
        self.assertFalse((self.project.directory / self.directory).exists())

    def test_each_subcommand_has_help(self):
        listed = lab.eidolon("help", "compose").stdout.split("subcommands:")[1].split("\n\n")[0]
        names = re.findall(r"^  (\w+)", listed, re.M)
        self.assertIn("restart", names)
        for name in names:
            text = self.compose(f"{name} --help")
            self.assertEqual(lab.eidolon("help", "compose", name).stdout, text)
            self.assertIn(f"eidolon compose shop {name}", text)
            self.assertLessEqual(max(map(len, text.splitlines())), 80, name)


@release
class LifeCycle(Commands):
    """The tests share a node."""

    @classmethod
    def setUpClass(cls):
        cls.directory = os.path.join(cls.enterClassContext(tempfile.TemporaryDirectory()), "c")
        cls.app = lab.Cluster(cls.directory, {})
        cls.app.command("create", "--system", "small", "--nodes", 1, "--size", "1G")
        cls.addClassCleanup(cls.app.command, "destroy")
        cls.app.start()

    def setUp(self):
        super().setUp()
        self.addCleanup(self.compose, "down -vt0", cwd=self.folder())

    def listed(self, key="State", options="-a"):
        lines = self.compose(f"ps {options} --format json").splitlines()
        return {each["Service"]: each[key] for each in map(json.loads, lines)}

    def sh(self, service, line):
        return self.app.command("shell", "--service", service, "--", "sh", "-c", line).strip()

    def await_log(self, service, text, count=1):
        wait_until(lambda: self.compose(f"logs {service}").count(text) == count, text)

    def attach(self, *words):
        """Returns the process, and a function that waits for a text in its output."""
        log = self.project.directory / "output"
        process = self.enterContext(subprocess.Popen(
            [lab.EIDOLON, "compose", self.directory, "up", *words], cwd=self.project.directory,
            env=os.environ | self.project.environment, stdout=self.enterContext(log.open("w")),
            stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, start_new_session=True))
        self.addCleanup(process.kill)
        return process, lambda text: wait_until(lambda: text in log.read_text(), text)

    def test_up_changes_only_the_chosen_services(self):
        services = {"db": {}, "web": {"depends_on": {"db": {"condition": "service_healthy"}}},
                    "tool": {"profiles": ["tools"]}}
        self.project.describe({**services, "broken": {
            "image": "docker-archive:./absent.tar", "volumes": ["absent:/data"]}},
            volumes={"absent": {"external": True}})
        self.compose("up --no-start --no-deps web")
        self.assertEqual((self.listed(), self.compose("ps -q")), ({"web": "created"}, ""))
        self.compose("up -d web tool", says=["db: healthy"])
        self.sh("web", "touch /tmp/mine; wget -qO- db")
        self.sh("db", "touch /tmp/mine")
        self.compose("up -dt0 --force-recreate web")
        self.assertEqual((self.sh("web", "ls /tmp"), self.sh("db", "ls /tmp")), ("", "mine"))
        self.project.describe({"db": {"environment": ["NEW=1"]}, "tool": services["tool"]})
        self.compose("kill")
        self.compose("up -d --no-recreate", says=["web: the file no longer has it"])
        self.assertEqual(self.sh("db", "ls /tmp; echo $NEW"), "mine")
        self.assertEqual(self.listed(), dict.fromkeys(services, "running"))
        self.compose("up --wait --remove-orphans")
        self.assertEqual(self.sh("db", "ls /tmp; echo $NEW"), "1")
        self.compose("down", says=["tool stays"])
        self.assertEqual(self.listed(), {"tool": "running"})

    def test_stop_start_and_restart_keep_the_container(self):
        slow = "trap 'sleep 1; exit 7' TERM; trap 'echo hup' HUP; echo ready; sleep 1000000 & "
        self.project.describe({"deaf": {**DEAF, "restart": "always"}, "slow": {
            "command": ["sh", "-c", slow + "wait; wait"], "stop_grace_period": "1ms",
            "depends_on": ["deaf"]}})
        self.compose("up -d")  # although neither becomes healthy
        self.sh("slow", "touch /tmp/mine")
        self.await_log("slow", "ready")
        self.compose("kill -s HUP slow")
        self.await_log("slow", "hup")
        self.compose("stop -t 1000 slow")
        self.compose("stop -t0")
        self.assertEqual(self.listed("ExitCode", "--status exited"), {"deaf": 137, "slow": 7})
        self.compose("start slow", says=["deaf: starting"])
        self.await_log("slow", "ready", 2)
        self.compose("restart slow")
        self.await_log("slow", "ready", 3)
        self.assertEqual(self.sh("slow", "ls /tmp"), "mine")
        self.compose("stop deaf slwo", code=FAILED, says=["no such service: slwo"])
        self.compose("stop slow")
        self.compose("rm -f")
        self.assertEqual(self.listed(), {"deaf": "running"})
        self.compose("start slow", code=FAILED, says=["no container"])

    def test_rm_and_down_remove_only_what_is_meant(self):
        self.project.describe({"web": {"volumes": ["a:/a", "b:/b"]}}, volumes={"a": {}, "b": {}})
        self.compose("up -d")
        self.addCleanup(self.app.command, "shell", "--", "rm", "-r", f"{STORE}/volumes")
        self.compose("run web true")
        self.compose("rm -f")
        self.assertEqual(self.listed(), {"web": "running"})
        self.project.describe({"web": {"volumes": ["a:/a", "b:/b"]}},
                              volumes={"a": {"external": True}, "b": {}})
        self.compose("down -v")
        self.assertEqual(self.app.command("shell", "--", "ls", f"{STORE}/volumes"), "a\n")

    def test_rm_and_up_delete_only_anonymous_volumes_on_request(self):
        self.project.describe({"web": {"volumes": ["named:/a", "/b", "/bin"]}},
                              volumes={"named": {}})
        for lines, left in (([], "/a/x /b/x"), (["rm -fs"], "/a/x /b/x"), (["rm -fsv"], "/a/x"),
                            (["up -dyV"], "/a/x")):
            self.compose("up -d")
            self.sh("web", "touch /a/x /b/x")
            for line in *lines, "up -d":
                self.compose(line)
            self.assertEqual(self.sh("web", "echo $(find /a /b -type f)"), left, lines)
        self.await_log("web", "web serves")
        self.assertIn("\033[", self.eidolon("compose", "--ansi", "always", "logs"))
        self.assertNotIn("\033[", self.eidolon("compose", "--ansi", "never", "logs"))

    def test_a_changed_job_fails_up_although_its_dependent_runs(self):
        def describe(command, restart):
            self.project.describe({"job": {"command": command}, "web": {"depends_on": {
                "job": {"condition": "service_completed_successfully", "restart": restart}}}})

        describe("true", False)
        self.compose("up -d")
        describe("false", False)
        self.compose("up -d", code=FAILED, says=["job: exited with code 1"])
        describe("true", True)
        self.compose("create")
        wait_until(lambda: self.listed() == {"job": "created", "web": "running"}, "web runs again")

    def test_a_command_for_another_project_changes_nothing(self):
        self.project.describe({"web": {}})
        self.compose("up -d")
        other = Project(self.folder())
        other.describe({"web": {}})
        for line in "down -v", "stop", "restart web", "pull", "ps":
            self.compose(line, cwd=other.directory, code=FAILED, says=["another project"])
        self.compose("-p other down", cwd=self.folder(), code=FAILED, says=["another project"])
        for project in other, self.project:
            project.describe({"web": {"image": "${UNSET:?}"}})
        self.compose("down", cwd=other.directory, code=FAILED, says=["UNSET"])
        self.compose("down -v", code=FAILED, says=["no volume is deleted"])
        self.assertEqual(self.listed(), {"web": "running"})
        self.eidolon("exec", "web", "sh", code=USAGE, says=[f"compose {self.directory} exec"])
        self.eidolon("exec", "web", code=FAILED, says=[f"compose {self.directory} exec web"])

    def test_an_image_changes_by_pull_and_then_needs_no_registry_or_cache(self):
        registry = self.enterContext(Registry())

        def push(text):
            return registry.push("web:1", layers(), Cmd=["serve"], Env=[f"PAGE={text}"],
                                 Healthcheck=HEALTHY)

        def served(**variables):
            self.compose("up --wait", **variables)
            return page(self.compose("port web 80").strip())

        self.project.describe({"web": {"image": push("old"), "ports": ["80"]}})
        self.assertEqual(served(), "old")
        push("new")
        self.assertEqual(served(XDG_CACHE_HOME=self.folder()), "old")
        self.compose("pull", XDG_CACHE_HOME=self.folder())
        self.assertEqual(self.sh("web", "echo $PAGE"), "old")
        registry.stop()
        self.compose("down")
        self.assertEqual(served(), "new")  # although this cache has the old one
        for variables in {}, {"XDG_CACHE_HOME": self.folder()}:
            self.eidolon("up", "--detach", says=["that the world has"], **variables)
            self.assertEqual(self.sh("web", "echo $PAGE"), "new")
        self.compose("pull", code=FAILED, says=["cannot pull"])
        self.compose("down --rmi all", says=["removed the image"])
        self.assertEqual(self.app.command("shell", "--", "ls", f"{STORE}/layers"), "")

    def test_an_attached_up_returns_a_service_s_exit_code(self):
        self.project.describe({"db": {}, "job": {"command": "true"}, "test": {
            "command": "sh -c 'wget -qO- db; exit 127'",
            "depends_on": {"db": {"condition": "service_healthy"},
                           "job": {"condition": "service_completed_successfully"}}}})
        output = self.compose("up --exit-code-from test", code=127)
        self.assertRegex(output, r"(?s)test-1 +\| db\n.*db stops")
        self.assertEqual(self.compose("ps --services"), "")
        self.assertIn("exited with code 0", self.compose("up job"))

    def test_ctrl_c_stops_an_attached_up_and_a_second_one_kills(self):
        self.project.describe({"deaf": DEAF, "web": {"depends_on": ["deaf"]}})
        process, shown = self.attach()
        shown("web serves")
        self.compose("restart web")
        self.await_log("web", "web serves", 2)
        os.killpg(process.pid, signal.SIGINT)
        shown("deaf: stopping")
        os.killpg(process.pid, signal.SIGINT)
        self.assertEqual(process.wait(lab.DEADLINE_S), OK)
        self.assertEqual(self.listed("ExitCode", "--status exited"), {"deaf": 137, "web": 0})
