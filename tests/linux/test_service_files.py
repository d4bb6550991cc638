"""Files of environment variables (objects/programs/systemctl/variables.h, text_form.h)."""

from container_images import member
from test_service_users import Starting
from test_services import unit
from port_client import Run

COPY = "Type=oneshot", "ExecStart=cp /proc/self/environ /environ"
# What follows the `=`, and the value (systemd.exec(5)).
VALUES = [
    ('{"port":80}', '{"port":80}'), ("it's", "it's"), ("  a  b \t", "a  b"), ("", ""),
    (r"'C:\temp\new'", r"C:\temp\new"), (r'"\d \$X \" \\ \`"', '\\d $X " \\ `'),
    ('"one \\\ntwo"', "one two"), ("one\\\n  two", "one  two"), ("one\\\r\ntwo\r", "onetwo"),
    ("'a\n#b\nC=d'", "a\n#b\nC=d"), (r"a\ b\\c\n\ ", "a b\\cn "), ("a # b ; c", "a # b ; c"),
    ("\"a\" 'b' c\"d\"", 'abc"d"'), ("$HOME ${HOME} %n", "$HOME ${HOME} %n"), ("a=b", "a=b"),
    ('" grün "\r', " grün ")]


class Files(Starting):
    def environment(self, name):
        self.sh(f"systemctl start {name}")
        return dict(text.split("=", 1) for text in self.run_sh("cat /environ")[0].split("\0")[:-1])

    def test_values_arrive_as_systemd_reads_them(self):
        lines = "".join(f"V{at}={written}\n" for at, (written, _) in enumerate(VALUES))
        more = "# it's=no\n ; X=1\nno sign\n  SPACED = 1\rCR=2\rexport E=secret\nOPEN='to the end\n"
        self.begin(member("e", ("\ufeff" + lines + more).encode()),
                   member("d/1.env", b"A=1\nB=1"), member("d/2.env", b"B=2"),
                   *unit("s", *COPY, "Environment=A=0", "EnvironmentFile=/e",
                         "EnvironmentFile=/d/*.env", "EnvironmentFile=-/nowhere/*.env"))
        found = self.environment("s")
        for name in ("PATH", "HOME", "LANG", "USER", "LOGNAME", "SHELL", "INVOCATION_ID",
                     "SYSTEMCTL_SKIP_REDIRECT"):
            del found[name]
        self.assertEqual(found, {**{f"V{at}": value for at, (_, value) in enumerate(VALUES)},
                                 "SPACED": "1", "CR": "2", "OPEN": "to the end\n",
                                 "A": "1", "B": "2"})
        log = self.sh("journalctl -u s")
        self.assertRegex(log, r"/e, line 27: ignored.*\n.*/e, line 28: a quote is not closed")
        self.assertNotIn("secret", log)

    def test_a_file_that_is_not_read_whole_stops_the_start(self):
        cases = {"huge": ("-/huge", "longer than 1 MiB"), "wide": ("-/wide", "UTF-16"),
                 "nul": ("/nul", "NUL byte"), "gone": ("/gone", "No such file"),
                 "unmatched": ("/*.env", "no file matches"), "pipe": ("/pipe", "not a regular")}
        self.begin(member("huge", b"#" * (1 << 20) + b"\nA=1"), member("nul", b"A=1\0\nB=2"),
                   member("wide", "A=1".encode("utf-16")),
                   *(file for name, (path, _) in cases.items()
                     for file in unit(name, "ExecStart=echo ran", f"EnvironmentFile={path}")))
        self.sh("mkfifo /pipe")
        for name, (_, reason) in cases.items():
            self.assert_refused(name, reason)

    def write_system_file(self, content):
        Run(self.world, "/bin/sh", "-c", "mkdir -p /etc/eidolon; cat >/etc/eidolon/environment",
            input=content).end()

    def test_the_systems_variables_lose_cr_and_the_mark_everywhere(self):
        self.begin(*unit("s", "Type=oneshot", "ExecStart=printf '<%%s>\\n' ${A} ${B}"))
        for content in (b"\xef\xbb\xbfA=1\r\n#B=0\r\nB=' 2\r\n", b"A=1\rB=' 2\r"):
            self.write_system_file(content)
            self.assertEqual(self.said("s"), "<1>\n<' 2>")
            self.assertEqual(self.sh('printf "<%s>\\n" "$A" "$B"'), "<1>\n<' 2>")

    def test_unusable_variables_of_the_system_stop_services_and_warn_a_shell(self):
        self.begin(*unit("s", "ExecStart=echo ran"))
        for content, reason in ((b"A=1\n" + b"#" * (1 << 20), "longer than 1 MiB"),
                                ("A=1\n".encode("utf-16"), "UTF-16"),
                                (b"A=1\n" * 4097, "more than 4096"),
                                (b"A=" + b"1" * (128 << 10), "128 KiB")):
            self.write_system_file(content)
            self.assert_refused("s", reason)
            output, errors, status = self.run_sh('echo "<$A>"')
            self.assertEqual((output, status), ("<>\n", 0))
            self.assertRegex(errors, f"/etc/eidolon/environment is ignored: .*{reason}")
