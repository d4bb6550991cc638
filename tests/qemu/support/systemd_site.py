"""A site (host_site.py) whose hosts are run by this machine's systemd.

Each is process 1 of its own namespaces, in its own control group, and knows only empty targets and
the units that `deploy` installs. It sees this machine's files read-only, except for the test's.
"""

import os
import pathlib
import subprocess
import tempfile

import host_site
import lab

TARGETS = ("default", "sysinit", "basic", "multi-user", "network-online", "shutdown")
DEVICES = ("null", "zero", "random", "urandom", "net/tun")
BOOT = """
    mount -n --bind {place} {place}
    mount -n -o remount,bind,ro /
    mount -n --bind -o ro /proc/sys /proc/sys
    mount -n -o remount,bind,ro /sys
    mount -n -t cgroup2 none /sys/fs/cgroup
    mount -n --bind {files}/units /etc/systemd/system
    mount -n --bind {files}/var /var/lib
    mount -n -t tmpfs -o mode=755 none /run
    mount -n -t tmpfs -o mode=755 none {files}/dev
    (cd /dev && cp -a --parents {devices} {files}/dev && mkdir {files}/dev/shm)
    mount -n --move {files}/dev /dev
    exec setpriv --bounding-set=-sys_boot,-sys_module,-sys_time,-sys_rawio,-syslog \\
        env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system:{files}/base \\
        SYSTEMD_GENERATOR_PATH=/none SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/none \\
        /lib/systemd/systemd --system --log-target=null"""


def own_cgroup():
    with open("/proc/mounts") as mounts, open("/proc/self/cgroup") as groups:
        top = next(line.split()[1] for line in mounts if line.split()[2] == "cgroup2")
        return top + next(line[3:].strip() for line in groups if line.startswith("0::"))


def remove_cgroup(group):
    events = pathlib.Path(group, "cgroup.events")
    lab.wait_until(lambda: "populated 0" in events.read_text(), "the host's processes have ended")
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)


class SystemdSite(host_site.Site):
    def setUp(self):
        super().setUp()
        for name in "systemctl", "journalctl":
            (self.place / "bin" / name).unlink()

    def add_host(self, name):
        host = self.network.host(name)
        files = self.files(host)
        for part in "units", "var", "dev", "base/service.d":
            (files / part).mkdir(parents=True)
        for target in TARGETS:
            (files / "base" / f"{target}.target").write_text("[Unit]\nDefaultDependencies=no\n")
        (files / "base/service.d/log.conf").write_text(
            f"[Service]\nStandardOutput=append:{files}/journal\n")
        host_site.write_script(files / "boot", "set -e" + BOOT.format(
            place=self.place, files=files, devices=" ".join(DEVICES)))
        group = tempfile.mkdtemp(prefix="eidolon-test-", dir=own_cgroup())
        self.addCleanup(remove_cgroup, group)
        process = self.enterContext(subprocess.Popen(
            ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "sh", *host.command(
                "unshare", "--mount-proc", "--pid", "--kill-child", "--uts", "--ipc", "--cgroup",
                files / "boot")], stdin=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        spaces = f"/proc/{process.pid}/ns"
        host_site.write_script(files / "shell", f"""
            exec nsenter --pid={spaces}/pid_for_children --mount={spaces}/mnt --net={spaces}/net \\
                env TMPDIR=/run sh -c "$1" """)
        (files / "on").touch()
        children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")

        def has_booted():
            self.assertIsNone(process.poll(), "systemd has exited")
            return any(os.path.exists(f"/proc/{pid}/root/run/systemd/private")
                       and os.readlink(f"/proc/{pid}/exe").endswith("/systemd")
                       for pid in children.read_text().split())

        lab.wait_until(has_booted, "systemd runs")
        return host

    def journal(self, host):
        return (self.files(host) / "journal").read_text()
