"""A unit's restrictions are enforced, or it does not start (objects/programs/systemctl/sandbox)."""

import os
import re

import world
from container_images import link, member
from test_service_users import Starting
from test_services import UNITS, packaged, unit

ONCE = "Type=oneshot"
SLEEPS = "ExecStart=sleep 100000"
PROGRAM = "/usr/lib/eidolon/systemctl"
# Makes a system call for each argument, and prints its error.
CALL = b"""import ctypes, sys
libc = ctypes.CDLL(None, use_errno=True)
for call in sys.argv[1:]:
    words = [w.encode() if w[0] == "/" else ctypes.c_long(int(w, 0)) for w in call.split(",")]
    print(ctypes.get_errno() if libc.syscall(*words) == -1 else 0, flush=True)
"""
# Listens on a port of TCP and of UDP, and prints each peer.
SERVER = b"""import os, select, socket
tcp = socket.create_server(("", 80), family=socket.AF_INET6, dualstack_ipv6=True)
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 80))
os.mknod("/listens")
while True:
    for ready in select.select([tcp, udp], [], [])[0]:
        peer = ready.accept()[1] if ready is tcp else ready.recvfrom(9)[1]
        print("tcp" if ready is tcp else "udp", peer[0].removeprefix("::ffff:"), flush=True)
"""
CLIENT = b"""import socket, sys
for source, target in (pair.split(">") for pair in sys.argv[1:]):
    for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
        with socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET, kind) as own:
            own.setblocking(False)
            own.bind((source, 0))
            try:
                own.sendto(b"x", (target, 80)) if kind == socket.SOCK_DGRAM else own.connect(
                    (target, 80))
            except BlockingIOError:
                pass
            except PermissionError:
                print("refused", target)
"""


class Sandbox(Starting):
    def begin(self, *members):
        super().begin(member(UNITS), *members)

    def install(self, name, *lines):
        text = "\n".join(("[Service]", *lines))
        self.sh(f"cat >/{UNITS}{name}.service <<'E'\n{text}\nE")

    def succeeds(self, script, *lines):
        self.sh(f"cat >/try <<'E'\n{script}\nE")
        self.install("try", ONCE, "ExecStartPre=true", "ExecStart=sh -c '. /try; echo result $$?'",
                     *lines)
        output = self.run_sh("rm -f /var/log/services/try.log; systemctl start try; "
                             "journalctl -u try")
        self.assertIn("result ", output[0], output)
        return "result 0" in output[0]


class Files(Sandbox):
    def test_each_setting_forbids_what_works_without_it(self):
        self.begin(member("srv/private/text", b"text"), member("home/ann/text", b"text"),
                   member("tmp/shared"), link("srv/link", "private"),
                   member("srv/program", b"#!/bin/sh\n"))
        self.sh("mkdir '/srv/a b'; mount -t tmpfs tmpfs '/srv/a b'; chmod +x /srv/program")
        for setting, script in (
                ("InaccessiblePaths=/srv/private -/missing", "cat /srv/private/text"),
                ("InaccessiblePaths=/srv/link/text", "grep text /srv/private/text"),
                ("ReadOnlyPaths=/srv", "touch '/srv/a b/new'"),
                ("ProtectSystem=yes", "touch /bin/new"), ("ProtectSystem=full", "touch /etc/new"),
                ("ProtectSystem=strict", "touch /tmp/new"), ("DynamicUser=yes", "ls /tmp/shared"),
                ("ProtectHome=yes", "ls /home/ann"), ("ProtectHome=tmpfs", "ls /home/ann"),
                ("ProtectHome=read-only", "touch /home/ann/text"),
                ("PrivateTmp=yes", "ls /tmp/shared"), ("PrivateDevices=yes", "ls /dev/kmsg"),
                ("PrivateDevices=yes", "mknod /tmp/null$$ c 1 3"),
                ("TemporaryFileSystem=/srv:ro", "touch /srv/new"),
                ("BindReadOnlyPaths=/srv/private:/home", "touch /home/text"),
                ("NoExecPaths=/srv", "/srv/program"),
                ("ProtectKernelTunables=yes", "echo 1 >/proc/sys/fs/protected_regular"),
                ("ProtectControlGroups=yes", "mkdir /sys/fs/cgroup/g$$"),
                ("ProtectKernelLogs=yes", "dmesg"), ("ProtectHostname=yes", "hostname box"),
                ("PrivateNetwork=yes", "ip address | grep eth0"),
                ("PrivateIPC=yes", "[ $(readlink /proc/1/ns/ipc) = $(readlink /proc/$$/ns/ipc) ]"),
                ("RestrictSUIDSGID=yes", "chmod u+s /srv/private/text"),
                ("RestrictNamespaces=~net", "unshare -n true"),
                ("SystemCallFilter=~@mount", "chroot / true"), ("LimitFSIZE=1", "seq 999 >/big"),
                ("TasksMax=2", "sh -c 'sleep 0; :'"),
                ("MemoryMax=4M", "dd if=/dev/zero of=/dev/null bs=16M count=1")):
            with self.subTest(setting=setting):
                self.assertTrue(self.succeeds(script))
                self.assertFalse(self.succeeds(script, setting))
        self.assertEqual(self.sh("touch /new; ls -d /sys/fs/cgroup/try* /run/eidolon/*.private "
                                 "/run/eidolon/*.requests 2>/dev/null; :"), "")

    def test_a_sandbox_leaves_what_the_unit_allows(self):
        self.begin(member("srv/data/own/text", b"text"), member("srv/other"))
        strict = ("ProtectSystem=strict", "PrivateTmp=yes", "PrivateDevices=yes", "NoExecPaths=/",
                  "ExecPaths=/bin -/usr -/lib", "StateDirectory=s", "ReadWritePaths=/etc -/missing",
                  "ReadOnlyPaths=/etc/passwd", "SystemCallFilter=@system-service")
        self.assertTrue(self.succeeds(
            "touch /var/lib/s/a /etc/a /tmp/a /var/tmp/a /dev/shm/a && head -c1 /dev/urandom "
            ">/dev/null && logger hello && ! touch /etc/passwd && ! touch /srv/a", *strict))
        self.assertIn(": hello", self.sh("journalctl -u try"))
        self.assertTrue(self.succeeds("touch /srv/data/own/text && [ $(ls /srv) = data ]",
                                      "TemporaryFileSystem=/srv:ro", "BindPaths=/srv/data/own"))
        self.install("plus", ONCE, "ProtectSystem=strict", "ExecStart=+touch /srv/plus")
        self.sh("systemctl start plus; test -e /srv/plus")

    def test_the_commands_of_a_run_share_its_private_files_and_network(self):
        where = "sh -c 'readlink /proc/self/ns/net >>/tmp/seen; sort -u /tmp/seen >/seen'"
        self.begin(*unit("s", "PrivateTmp=yes", "PrivateNetwork=yes", f"ExecStartPre={where}",
                         "ExecStartPre=ping -c1 127.0.0.1", SLEEPS, f"ExecReload={where}",
                         "ExecStop=cp /tmp/seen /all"))
        first, second = self.sh("systemctl start s; systemctl reload s; systemctl stop s; "
                                "test ! -e /tmp/seen && cat /all").split()
        self.assertEqual(first, second)
        self.assertNotEqual(first, self.sh("readlink /proc/self/ns/net"))

    def test_a_service_that_another_starts_or_reloads_is_outside_that_ones_sandbox(self):
        self.begin(*unit("server", SLEEPS, "PrivateTmp=yes", "ExecReload=touch /etc/reloaded",
                         "ExecStartPre=sh -c 'ip address | grep eth0 >/etc/started'"))
        self.assertTrue(self.succeeds(
            "systemctl start server && systemctl reload server && ! systemctl start missing",
            "ProtectSystem=strict", "RestrictNamespaces=yes", "PrivateNetwork=yes"))
        self.assertIn("there is no unit missing", self.sh("journalctl -u try"))
        self.sh("test -s /etc/started && test -e /etc/reloaded && systemctl is-active server")


class Calls(Sandbox):
    def test_filters_refuse_these_calls_and_no_others(self):
        self.begin(member("call", CALL))
        self.world.bring_python()
        for lines, errors in (
                (["MemoryDenyWriteExecute=yes"],
                 {"9,0,4096,7,0x22,-1,0": 1, "9,0,4096,3,0x22,-1,0": 0, "10,0,0,4": 1}),
                (["RestrictAddressFamilies=AF_UNIX AF_INET", "RestrictAddressFamilies=~AF_INET"],
                 {"41,1,1,0": 0, "41,2,1,0": 97, "41,10,1,0": 97}),
                (["RestrictRealtime=yes", "LockPersonality=yes"],
                 {"144,0,0x40000001,0": 1, "135,0x40000": 1, "135,0xffffffff": 0, "135,0": 0}),
                (["RestrictSUIDSGID=yes", "RestrictNamespaces=uts"],
                 {"2,/tmp/a,0o101,0o4755": 1, "2,/call,0,0o4755": 0, "2,/tmp/a,0o101,0o755": 0,
                  "272,0x4000000": 0, "272,0x20000": 1, "435,0,0": 38}),
                (["User=nobody", "SystemCallFilter=@system-service", "SystemCallErrorNumber=EPERM",
                  "SystemCallFilter=~@privileged umask:EIO"],
                 {"95,0": 5, "105,65534": 1, "101,0": 1, "39": 0, "462": 38, "600": 1})):
            with self.subTest(lines=lines):
                self.install("c", ONCE, *lines, "ExecStart=python3 /call " + " ".join(errors))
                self.assertEqual(self.said("c").split(), [str(e) for e in errors.values()])

    def test_its_names_are_those_of_the_linux_layer(self):
        def source(path):
            with open(os.path.join(world.BUILD, "..", "objects", path)) as file:
                return file.read()
        names = source("programs/systemctl/sandbox/call_names.c").split("earlier[]")[1]
        known, groups = (" ".join(re.findall('"(.*?)"', part)).split()
                         for part in names.split("static int")[0].split("groups[]"))
        self.assertEqual(known, re.findall(r"^    [A-Z_]+\((\w+)",
                                           source("linux/syscalls/table.c"), re.MULTILINE))
        self.assertLessEqual({name for name in groups if name[0] != "@"}, set(known))


class Addresses(Sandbox):
    def setUp(self):
        self.begin(member("server", SERVER), member("client", CLIENT))
        self.world.bring_python()

    def test_a_server_hears_only_allowed_peers(self):
        self.install("s", "ExecStart=python3 /server", "IPAddressDeny=any",
                     "IPAddressAllow=127.0.0.4/31")
        self.sh("systemctl start s")
        self.wait_for("ls /listens", "/listens")
        self.sh("python3 /client '127.0.0.3>127.0.0.1' '::1>::1' '127.0.0.6>127.0.0.1' "
                "'127.0.0.5>127.0.0.1'")
        self.world.rest()
        self.assertEqual(self.sh("journalctl -u s | grep -v ^-- | sort"),
                         "tcp 127.0.0.5\nudp 127.0.0.5")

    def test_a_client_reaches_only_allowed_peers_also_by_the_lists_of_its_slices(self):
        self.sh(f"cd /{UNITS}; echo IPAddressDeny=127.0.0.0/8 >a.slice; "
                "echo IPAddressDeny=::1 >./-.slice")
        self.install("c", ONCE, "Slice=a-b.slice", "IPAddressAllow=127.0.0.2",
                     "ExecStart=python3 /client 127.0.0.1>127.0.0.1 127.0.0.1>127.0.0.2 ::1>::1 "
                     "::>::ffff:127.0.0.3")
        self.assertEqual(self.said("c").split()[1::2],
                         ["127.0.0.1"] * 2 + ["::1"] * 2 + ["::ffff:127.0.0.3"] * 2)


class Refusals(Sandbox):
    def test_a_restriction_that_cannot_be_enforced_refuses_the_start(self):
        self.begin()
        for line in ("ProtectProc=invisible", "DevicePolicy=closed", "SocketBindDeny=any",
                     "BPFProgram=egress:/a", "ProtectSystem=stric", "SystemCallFilter=~@mout",
                     "IPAddressDeny=10.0.0.0/33", "RestrictAddressFamilies=~AF_INT", "MemoryMax=a",
                     "InaccessiblePaths=/%z", "NetworkNamespacePath=/a"):
            self.install("u", ONCE, "ExecStart=echo runs", line)
            self.assert_refused("u", line.split("=")[0] + "=")
        for line, reason in (("ReadOnlyPaths=/missing", "cannot find /missing"),
                             ("ReadOnlyPaths=etc", "not an absolute path"),
                             ("TemporaryFileSystem=/", "root directory")):
            self.install("u", "Type=exec", "ExecStart=touch /ran", line)
            self.assertIn(reason, self.sh("! systemctl start u 2>&1 && test ! -e /ran"))

    def test_only_a_package_may_have_them_and_its_unit_is_marked(self):
        self.begin(packaged("p", SLEEPS, "ProtectProc=invisible", "DeviceAllow=/dev/null rw"))
        self.assertIn("cannot enforce: ProtectProc=, DeviceAllow=",
                      self.sh("systemctl start p; systemctl status -n0 p"))
        self.assertEqual(self.sh(f"{PROGRAM} list-refused"), "")
        self.sh(f"mkdir /{UNITS}p.service.d; echo ProcSubset=pid >/{UNITS}p.service.d/a.conf")
        self.assertRegex(self.sh(f"{PROGRAM} list-refused"), "^p.service: .* enforce ProcSubset=,")
        self.sh("systemctl is-active p && systemctl stop p")
        self.assert_refused("p", "cannot enforce ProcSubset=,")
