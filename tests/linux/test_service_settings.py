"""Settings of units act as in systemd, or are reported (objects/programs/systemctl)."""

from container_images import link, member
from test_service_users import ID, NOBODY, Starting
from test_services import LOG_BYTES, UNITS, packaged, unit

ONCE = "Type=oneshot"
SLEEPS = "ExecStart=sleep 100000"
NOTIFIER = b"""import os, signal, socket, sys
def tell(text):
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(text, os.environ["NOTIFY_SOCKET"])
if sys.argv[1] == "slow":
    tell(b"EXTEND_TIMEOUT_USEC=9000000000000")
    open("/asked", "w").close()
    open("/go").read()
    tell(b"READY=1")
elif sys.argv[1] == "child":
    os.wait() if os.fork() else tell(b"READY=1")
    os._exit(0)
elif heir := os.fork():
    tell(b"READY=1\\nMAINPID=%d" % heir)
    sys.exit(print(heir))
signal.pause()
"""


class Settings(Starting):
    def test_commands_are_split_unescaped_and_expanded(self):
        self.begin(*unit("a-b@", ONCE, r"ExecStart=echo 1 \; ';' ; -false ; echo \101\u00e4",
                         "ExecStart=echo %j %P %f %m ${SYSTEMCTL_SKIP_REDIRECT}"),
                   *unit("two", "ExecStart=true ; true"))
        self.assertEqual(self.said("a-b@c-d").split("\n"),
                         ["1 ; ;", "Aä", f"b a/b /c/d {self.sh('cat /etc/machine-id')} 1"])
        self.assert_refused("two", "several ExecStart=")

    def test_a_start_ends_with_systemds_result(self):
        cases = {
            "skipped": (0, "inactive exec-condition", "ExecCondition=false", SLEEPS),
            "broken": (1, "failed exit-code", "ExecCondition=sh -c 'exit 255'", SLEEPS),
            "met": (0, "active success", "ExecCondition=true", "Type=exec", SLEEPS),
            "missing": (1, "failed exit-code", "Type=exec", "ExecStart=/nothing"),
            "named": (0, "inactive success", ONCE, "ExecStart=sh -c 'exit 75' ; sh -c 'kill $$$$'",
                      "SuccessExitStatus=TEMPFAIL SIGTERM"),
            "prevented": (1, "failed exit-code", ONCE, "ExecStart=false", "Restart=on-failure",
                          "RestartPreventExitStatus=1"),
            "needs": (5, "inactive success", "Requires=nothing.service", SLEEPS),
            "link": (0, "inactive success", "ConditionPathIsSymbolicLink=/etc", SLEEPS),
            "reset": (0, "active success", "ConditionPathExists=/no", "ConditionFileNotEmpty=",
                      "ConditionPathIsMountPoint=/proc", SLEEPS)}
        self.begin(*(file for name, case in cases.items() for file in unit(name, *case[2:])))
        for name, (code, result, *_) in cases.items():
            with self.subTest(name):
                self.assertEqual(self.run_sh(f"systemctl start {name}")[2], code)
                self.assertEqual(self.show(name, "ActiveState,Result").split(), result.split())

    def test_a_stop_uses_its_signal_and_removes_runtime_files(self):
        self.begin(member("kept/file"), *unit(
            "s", "Type=exec", SLEEPS, "KillSignal=SIGRTMIN+3", "RuntimeDirectory=a/b c",
            "PIDFile=s.pid", "ExecStopPost=echo $RUNTIME_DIRECTORY $EXIT_CODE $EXIT_STATUS"),
            *unit("r", SLEEPS, "RuntimeDirectory=r", "RuntimeDirectoryPreserve=restart"))
        self.sh("systemctl start s r; cd /run; mkdir c/d; touch s.pid r/f; ln -s /kept c/d/out")
        self.assertIn("/run/a/b:/run/c killed RTMIN+3",
                      self.sh("systemctl stop s; journalctl -u s"))
        self.assertEqual(self.run_sh("cd /run; ls -d a a/b c s.pid /kept/*")[0], "/kept/file\na\n")
        self.sh("systemctl restart r && test -e /run/r/f && systemctl stop r && test ! -e /run/r")

    def test_limits_and_outputs_apply(self):
        self.begin(*unit("s", ONCE, "LimitNOFILE=500:900", "StandardOutput=null",
                         "StandardError=journal",
                         "ExecStart=sh -c 'echo lost; echo $$(ulimit -n; ulimit -Hn) >&2'"))
        self.assertEqual(self.said("s"), "500 900")

    def test_scheduling_and_its_limits_apply(self):
        script = (b"echo $(cut -d' ' -f40,41 /proc/$$/stat /proc/self/stat; "
                  b"grep -E 'locked|realtime' /proc/$$/limits | cut -c27-66)")
        report = ONCE, "ExecStart=sh /report"
        bad = ("CPUSchedulingPolicy=deadline", "CPUSchedulingPriority=100", "LimitMEMLOCK=99E",
               "LimitRTPRIO=2:1", "LimitRTTIME=soon")
        self.begin(
            member("report", script), *unit("bad", *report, *bad),
            *unit("fifo", *report, "User=nobody", "CPUSchedulingPolicy=fifo", "LimitRTPRIO=60",
                  "CPUSchedulingPriority=40", "LimitMEMLOCK=1K:infinity", "LimitRTTIME=900000:2s"),
            *unit("rr", *report, "CPUSchedulingPolicy=rr", "CPUSchedulingResetOnFork=yes"))
        self.assertEqual(self.said("fifo"), "40 1 40 1 1024 unlimited 60 60 900000 2000000")
        self.assertRegex(self.said("rr"), "^1 2 0 0 ")
        self.assertIn("ignored: " + ", ".join(bad), self.sh("systemctl start bad 2>&1"))

    def test_notifications_count_if_their_sender_may_send_them(self):
        self.begin(member("notifier", NOTIFIER), *unit(
            "n@", "Type=notify", "Restart=no", "TimeoutStartSec=1h",
            "ExecStart=python3 /notifier %i"))
        self.world.bring_python()
        self.assert_refused("n@child", "before it was ready")
        self.sh("mkfifo /go; systemctl start n@heir && systemctl start --no-block n@slow")
        self.world.rest()
        self.assertEqual(self.show("n@heir", "MainPID"),
                         self.sh("test -e /asked && journalctl -u n@heir | grep -v ^--"))
        self.world.command(f"forward {2 * 3600 * 1000}")
        self.world.rest()
        self.assertEqual(self.show("n@slow", "ActiveState"), "activating")
        self.sh(": >/go; systemctl start n@slow")

    def test_every_other_line_gives_a_warning(self):
        self.begin(*unit("plain", *ID, "Documentation=man:id", "X-Own=1"), *unit(
            "s", *ID, "WatchdogSec=3", "SetCredential=a:secret", "ConditionHost=x", "KillMode=odd",
            "Environment=A=%z", "Wants=s.socket"))
        self.assertEqual(self.run_sh("systemctl start plain")[1:], ("", 0))
        for command in "systemctl start s 2>&1", "systemctl status -n0 s; :", "journalctl -u s":
            self.assertIn("ignored: WatchdogSec=, SetCredential=, ConditionHost=, KillMode=odd, "
                          "%z in Environment=, Wants=s.socket", self.sh(command))

    def test_a_restriction_of_identity_is_applied_or_stops_the_start(self):
        lines = "RootDirectory=/srv", "PAMName=login", "SecureBits=noroot", "PrivateUsers=yes"
        self.begin(*(file for at, line in enumerate(lines) for file in unit(f"u{at}", *ID, line)),
                   packaged("redis", *ID, "User=nobody", "PrivateUsers=true",
                            "CapabilityBoundingSet="),
                   *unit("bound", ONCE, "ExecStart=grep CapEff /proc/self/status",
                         "CapabilityBoundingSet=CAP_KILL CAP_CHOWN",
                         "CapabilityBoundingSet=~CAP_CHOWN"),
                   *unit("main", *ID, "User=nobody", "Group=7"))
        for at, line in enumerate(lines):
            self.assert_refused(f"u{at}", line.split("=")[0] + "= is not supported")
        self.assertEqual(self.said("redis"), NOBODY)
        self.assertEqual(self.said("bound"), f"CapEff:\t{1 << 5:016x}")
        self.sh("echo more:x:9:nobody >>/etc/group")
        self.assertEqual(self.said("main"), "65534 7")

    def test_a_question_gets_its_own_answer_or_an_error(self):
        self.begin(*unit("runs", SLEEPS, enabled=True), *unit("rests", SLEEPS),
                   *unit("fails", ONCE, "ExecStart=sh -c 'exit 7'", enabled=True),
                   member(UNITS + "own.target", b"[Unit]\n"))
        for question, answer, code in (
                ("list-units 'r*'", "runs.service", 0), ("list-units -t timer", "", 0),
                ("list-units --all 'r*'", "runs.service rests.service", 0),
                ("--state=failed,running", "fails.service runs.service", 0),
                ("list-unit-files --state disabled", "rests.service", 0),
                ("list-unit-files none.service", "", 1), ("is-active 'ru*'", "active", 0),
                ("is-active 'x*'", "", 3), ("is-active own.target", "inactive", 3),
                ("start own.target", "", 0), ("is-active own.target", "active", 0),
                ("start none.target", "", 5), ("show -P ExecMainStatus fails", "7", 0),
                ("show -p MemoryPeak runs", "", 1), ("list-units -o json", "", 1),
                ("start rests", "", 0), ("stop rests", "", 0), ("is-active 'r*'", "active", 0),
                ("start --wait rests", "", 1), ("log -n 0 runs", "", 0), ("log -q runs", "--", 0)):
            output, _, status = self.run_sh("systemctl " + question)
            self.assertEqual(([line.split()[0] for line in output.splitlines()], status),
                             (answer.split(), code), question)
        self.assertEqual(self.run_sh("journalctl -u runs -p err")[::2], ("", 1))

    def test_cron_gets_the_enabled_timers_of_packages(self):
        events = {"daily": "0 0 * * *", "*-*-* 00,12:00:00": "0 0,12 * * *",
                  "*:09/30": "9,39 * * * *", "Sat..Sun *-*-* 03:10": "10 3 * * 6,7",
                  "*-02-01": "0 0 1 2 *", "25:00": None, "Mon *-*-1..7": None}
        timer = "".join(f"OnCalendar={event}\n" for event in events) + "WantedBy=timers.target"
        self.begin(member("etc/cron.d/"), member("lib/systemd/system/job.timer", timer.encode()),
                   link(UNITS + "timers.target.wants/job.timer", "/lib/systemd/system/job.timer"),
                   *unit("job", ONCE, "ExecStart=touch /ran"))
        jobs = [line.split(" root ") for line in self.sh("grep -v ^# /etc/cron.d/*").split("\n")]
        self.assertEqual([when for when, _ in jobs], list(filter(None, events.values())))
        self.sh(jobs[0][1] + "; test -e /ran")
        self.assertIn("cannot express OnCalendar=25:00", self.sh("systemctl daemon-reload 2>&1"))
        self.assertEqual(self.sh("systemctl disable job.timer; ls /etc/cron.d"), "")


class Syslog(Starting):
    def test_a_message_reaches_the_log_of_its_service_also_after_an_update(self):
        self.begin(*unit("s", ONCE, "User=nobody",
                         r"ExecStart=sh -c 'logger -t tag \"a\nb\"; id -u'"))
        self.assertRegex(self.said("s"), r"^\w{3} [ \d:]+ tag: a b\n65534$")
        self.world.renew()
        self.assertIn("tag: a b", self.said("s"))

    def test_a_message_of_an_images_program_reaches_its_log(self):
        self.begin(main=b"[Service]\nExecStart=sh -c 'logger hello; exec sleep 100000'\n")
        self.world.rest()
        self.assertIn(": hello", self.sh("journalctl -u main"))

    def test_other_messages_reach_a_bounded_log_of_roots(self):
        self.begin()
        self.sh("su -s /bin/sh nobody -c 'printf \"%0500d\\n\" $(seq 1500) | logger'")
        self.assertRegex(self.sh("journalctl -u messages -n 1"), "01500$")
        logs = self.sh("stat -c '%u %a %s' /var/log/services/*").split("\n")
        self.assertEqual([log.split()[:2] for log in logs], [["0", "640"]] * 2)
        self.assertLessEqual(max(int(log.split()[2]) for log in logs), LOG_BYTES)
