"""No service runs as root by accident (objects/programs/systemctl/user.h, unit.h)."""

from container_images import link, member
from test_services import UNITS, System, unit

ID = "Type=oneshot", "ExecStart=sh -c 'echo $$(id -u) $$(id -G)'"
NOBODY = "65534 65534"
DYNAMIC = range(61184, 65520)
HEAD = "\n".join(("[Service]", *ID, "")).encode()


class Starting(System):
    def said(self, name):
        """What a unit prints when it is started now."""
        return self.sh(f"rm -f /var/log/services/{name}.log; systemctl start {name} 2>/dev/null && "
                       f"journalctl -u {name} | grep -v ^--")

    def assert_refused(self, name, reason):
        with self.subTest(unit=name):
            _, errors, status = self.run_sh(f"systemctl start {name}")
            self.assertIn(reason, errors)
            self.assertEqual(status, 1)
            self.assertEqual(self.run_sh(f"journalctl -u {name} | grep -v ^--")[0], "")


class DynamicUsers(Starting):
    def ids(self, name):
        return [int(word) for word in self.said(name).split()]

    def test_each_name_keeps_an_id_that_nobody_else_has(self):
        spellings = "yes", "true", "on", "1", "y", "T", "Yes"
        self.begin(*(file for word in spellings
                     for file in unit(f"d{word}", *ID, f"DynamicUser={word}")),
                   *unit("a", *ID, "DynamicUser=yes", "User=dyes"),
                   *unit("0", *ID, "DynamicUser=yes"), *unit("off", *ID, "DynamicUser=No"))
        ids = {name: self.ids(name) for name in ("0", *(f"d{word}" for word in spellings))}
        for user, group in ids.values():
            self.assertIn(user, DYNAMIC)
            self.assertEqual(user, group)
        self.assertEqual(len({user for user, _ in ids.values()}), len(ids))
        self.assertEqual([self.ids("dyes"), self.ids("a")], [ids["dyes"]] * 2)
        self.assertEqual(self.ids("off"), [0, 0])
        # An account takes its id, a group the next, and another service's name the third.
        first = ids["dyes"][0]
        self.sh(f"echo x:x:{first}:1::/:/bin/sh >>/etc/passwd; echo x:x:{first + 1}: >>/etc/group;"
                f"ln -s other /run/eidolon/users/{first + 2}")
        self.assertEqual(self.ids("dyes"), [first + 3] * 2)

    def test_accounts_that_exist_are_used_but_never_root(self):
        def dynamic(name, *lines):
            return unit(name, *ID, "DynamicUser=yes", *lines)
        self.begin(*dynamic("old", "User=nobody"), *dynamic("nobody"), *dynamic("root"),
                   *dynamic("mixed", "User=new", "Group=tty"), *dynamic("zero", "User=0"),
                   *dynamic("tty"), *dynamic("half", "Group=nobody"), *dynamic("odd", "User=%q"),
                   *dynamic("huge", "User=4294967296"), *dynamic("unsure", "DynamicUser=ja"))
        self.assertEqual([self.said("old"), self.said("nobody")], [NOBODY] * 2)
        user, group = self.ids("mixed")
        self.assertEqual((user in DYNAMIC, group), (True, 5))
        for name, reason in (("root", "as root"), ("zero", "as root"),
                             ("tty", "group of that name"),
                             ("half", "user of that name"), ("odd", "not a valid name"),
                             ("huge", "not a valid name"), ("unsure", "neither yes nor no")):
            self.assert_refused(name, reason)

    def test_its_directories_are_its_own_with_what_root_left_there(self):
        kinds = "Runtime", "State", "Cache", "Logs"
        self.begin(member("var/lib/d/deep/old", b"of root"), link("var/lib/d/out", "/etc/passwd"),
                   *unit("d", "Type=oneshot", "DynamicUser=yes",
                         *(f"{kind}Directory=d" for kind in kinds),
                         "ExecStart=touch /run/d/a /var/cache/d/a /var/log/d/a /var/lib/d/deep/old",
                         "ExecStart=grep NoNewPrivs /proc/self/status"),
                   *unit("up", *ID, "DynamicUser=yes", "StateDirectory=../../etc"),
                   *unit("led", *ID, "DynamicUser=yes", "StateDirectory=d/out"))
        self.assertEqual(self.said("d"), "NoNewPrivs:\t1")
        self.assertEqual(self.sh("stat -c %a /var/lib/d"), "700")
        self.assert_refused("up", "names no directory below")
        self.assert_refused("led", "symbolic link")
        self.assertEqual(self.sh("stat -c %u /etc /etc/passwd"), "0\n0")


class HostileUsers(Starting):
    def test_a_user_sees_a_service_but_cannot_hold_its_locks(self):
        self.begin(*unit("kept", "ExecStart=sleep 1000"),
                   *unit("look", "Type=oneshot", "User=nobody",
                         "ExecStart=sh -c 'systemctl is-active kept; "
                         "cat /run/eidolon/kept.service.lock 2>/dev/null || echo refused'"))
        self.sh("systemctl start kept")
        self.assertEqual(self.said("look"), "active\nrefused")
        self.sh("systemctl stop kept")
        self.assertEqual(self.said("look"), "inactive\nrefused")

    def test_a_keepers_name_hides_no_process_from_a_stop(self):
        self.begin(member("tmp/service-keeper", b"#!/bin/sh\necho $$ >/tmp/pid; sleep 1000; :"),
                   *unit("hides", "User=nobody",
                         "ExecStart=sh -c 'sh /tmp/service-keeper & exec sleep 1000'"))
        self.sh("sed -i '1a printf service-keeper >/proc/$$/comm' /tmp/service-keeper; "
                "systemctl start hides")
        self.wait_for("cat /proc/$(cat /tmp/pid)/comm", "service-keeper")
        self.sh("systemctl stop hides; ! grep -s State:.S /proc/$(cat /tmp/pid)/status")

    def test_the_working_directory_is_entered_as_the_user(self):
        self.begin(*unit("in", *ID, "User=nobody", "WorkingDirectory=/private/open"))
        self.sh("mkdir -p /private/open; chmod 700 /private")
        self.assertEqual(self.run_sh("systemctl start in")[2], 1)
        self.sh("chmod 755 /private")
        self.assertEqual(self.said("in"), NOBODY)


class StaticUsers(Starting):
    def test_the_user_is_found_wherever_systemd_finds_it(self):
        user = b"[Service]\nUser=nobody\n"
        texts = {"long": HEAD + b"# a remark\n" * 30000 + b"User=nobody\n",
                 "cr": (HEAD + b"User=nobody\n").replace(b"\n", b"\r"),
                 "crlf": b"\xef\xbb\xbf" + (HEAD + b"User=\\\nnobody\n").replace(b"\n", b"\r\n"),
                 "last": HEAD + b"User=nobody\\",
                 "escaped": HEAD + b"Environment=A=C:\\\\\nUser=nobody\n",
                 "extended": HEAD + b"User=nobody\n[X-Other]\nUser=root\n",
                 "ambient": HEAD.replace(b"=sh", b"=!!sh") + b"User=nobody\n",
                 "number": HEAD + b"User=65534\n"}
        self.begin(*(member(f"{UNITS}{name}.service", text) for name, text in texts.items()),
                   *unit("marked", *ID),
                   member(UNITS + "marked.service.d/a.conf", b"\xef\xbb\xbfUser=nobody"),
                   *unit("web-a-b", *ID), member(UNITS + "web-.service.d/a.conf", user),
                   *unit("real", *ID), link(UNITS + "alias.service", "real.service"),
                   member(UNITS + "alias.service.d/a.conf", user),
                   *unit("t@", *ID), member(UNITS + "t@.service.d/2.conf", user),
                   member(UNITS + "t@x.service.d/1.conf", b"[Service]\nUser=root\n"),
                   member("etc/init.d/script", b"#!/bin/sh\necho $(id -u) $(id -G)", mode=0o755),
                   member(UNITS + "script.service.d/a.conf", user),
                   *unit("unlisted", *ID, "User=1234"), *unit("any", *ID))
        for name in (*texts, "marked", "web-a-b", "real", "t@x", "script"):
            with self.subTest(unit=name):
                self.assertEqual(self.said(name), NOBODY)
        self.assertEqual(self.said("unlisted"), "1234 65534")
        self.sh(f"cp -r /{UNITS}alias.service.d /{UNITS}service.d")
        self.assertEqual(self.said("any"), NOBODY)

    def test_a_unit_that_is_not_read_whole_does_not_start(self):
        faults = {"huge": (b"#" * (1 << 20) + b"\nUser=nobody\n", "longer than 1 MiB"),
                  "nul": (b"\0\nUser=nobody\n", "NUL byte"),
                  "many": (b"A=\n" * 20000 + b"User=nobody\n", "more than 16384 settings"),
                  "header": (b"[Service] User=nobody\n", "must end with")}
        wide = (HEAD.decode() + "User=nobody\n").encode("utf-16")
        self.begin(*(file for name, (text, _) in faults.items() for file in (
            member(f"{UNITS}{name}.service", HEAD + text), *unit(f"{name}_more", *ID),
            member(f"{UNITS}{name}_more.service.d/a.conf", text))),
            member(UNITS + "wide.service", wide), member(UNITS + "empty.service", b""),
            *unit("idle", "User=nobody"), *unit("needs", *ID, "Requires=wide.service"),
            *unit("lost", *ID), link(UNITS + "lost.service.d/a.conf", "/gone"),
            link(UNITS + "hidden.service", "/gone"),
            member("lib/systemd/system/hidden.service", HEAD))
        for name, (_, reason) in faults.items():
            self.assert_refused(name, reason)
            self.assert_refused(f"{name}_more", reason)
        for name, reason in (("wide", "UTF-16"), ("empty", "masked"), ("idle", "no ExecStart="),
                             ("needs", "UTF-16"), ("lost", "a.conf"), ("hidden", "cannot read")):
            self.assert_refused(name, reason)
        self.assertIn("UTF-16", self.run_sh("systemctl status wide")[0])

    def test_a_user_or_group_that_cannot_be_had_stops_the_start(self):
        many = " ".join(map(str, range(100, 140)))
        cases = {"blank": ("User=blank", "no valid id"), "wraps": ("User=wraps", "no valid id"),
                 "group": ("Group=wraps", "no valid id"), "none": ("User=%i", "names nobody"),
                 "minus": ("User=4294967295", "no user or group"),
                 "more": ("SupplementaryGroups=tty strangers", "no user or group `strangers`"),
                 "many": (f"SupplementaryGroups={many}", "more than 32 groups")}
        self.begin(*(file for name, (line, _) in cases.items()
                     for file in unit(name, "ExecStart=id", line)),
                   *unit("typo", *ID, "user=nobody", "User nobody"))
        self.sh("printf 'blank:x::::/:\\nwraps:x:4294967296:1::/:\\n' >>/etc/passwd;"
                "echo wraps:x:4294967296: >>/etc/group")
        for name, (_, reason) in cases.items():
            self.assert_refused(name, reason)
        self.assertRegex(self.run_sh("systemctl start typo")[1], "line 4: ignored.*\n.*line 5: ig")
