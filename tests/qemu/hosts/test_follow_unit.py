"""packaging/eidolon-follow@.service under this machine's systemd, beside a confined node."""

import pathlib
import shutil
import time

import lab
import systemd_site
from lab import OK, wait_until
from sets import on_qemu, release


@release
@on_qemu
class FollowUnit(systemd_site.SystemdSite):
    def on_a(self, line):
        result = self.on_host(self.host, line)
        self.assertExit(result, OK)
        return result.stdout.strip()

    def install(self, name):
        """As the package and docs/sites.md do, on a host whose files are read-only."""
        files = self.files(self.host)
        shutil.copy(pathlib.Path(lab.ROOT, "packaging/eidolon-follow@.service"), files / "base")
        self.on_a(f"""set -e
            for top in /etc /root /usr/local; do
                mkdir -p /run/upper$top /run/work$top
                mount -n -t overlay none $top \\
                    -o lowerdir=$top,upperdir=/run/upper$top,workdir=/run/work$top
            done
            mount -n --bind {files}/units /etc/systemd/system
            ln -sf {self.place}/bin/eidolon /usr/local/bin
            env -i HOME=/root rclone config create far alias remote {self.place}/far
            install -D -m 600 {self.place}/words /etc/eidolon/{name}.passphrase
            echo 'OPTIONS=--to far:plant --every 1s' >/etc/eidolon/{name}.follow""")
        return f"eidolon-follow@{name}"

    def write(self, text):
        self.shell("plant", f"echo {text} >/root/text")

    def await_level(self):
        """Until the far end has all up to now. The world need not be at rest."""
        now = time.monotonic()

        def has_arrived():
            asked, lag_ms = time.monotonic(), self.status("plant")["far_copy_behind_ms"]
            return lag_ms is not None and asked - lag_ms / 1000 > now
        try:
            wait_until(has_arrived, "the copy is level", 300, pause_s=1)
        except lab.DeadlineError as error:
            self.fail(f"{error}\n{self.journal(self.host)}")

    def far_text(self):
        return self.done("get", "far/plant", "/root/text", "-", "--passphrase-file", "words")

    def setUp(self):
        super().setUp()
        for file in lab.EIDOLON, lab.QEMU:  # another user may own the build
            (self.place / "bin" / pathlib.Path(file).name).unlink(missing_ok=True)
            shutil.copy(file, self.place / "bin")
        (self.place / "words").write_text("four words of mine\n")
        self.host = self.add_host("a")
        self.create("plant", [self.host])
        self.done("deploy", "plant")

    def test_it_is_restarted_sends_a_last_segment_and_obeys_a_take_over(self):
        self.exercise(self.install(self.on_a("ls /var/lib/eidolon")))

    def test_it_does_the_same_on_another_machine_with_a_follow_key(self):
        self.done("monitor-key", "plant", "key", "--follow")
        self.host = self.add_host("b")
        unit = self.install("plant")
        self.on_a(f"""mkdir -m 700 /var/lib/eidolon-follow &&
            cp -a {self.place}/key /var/lib/eidolon-follow/plant.key &&
            echo DIR=/var/lib/eidolon-follow/plant.key >>/etc/eidolon/plant.follow""")
        self.exercise(unit)

    def exercise(self, unit):
        self.on_a(f"systemctl enable --now {unit}")
        self.await_level()

        self.on_a(f"systemctl kill --kill-who=main --signal=KILL {unit}")
        self.write("restarted")
        self.await_level()
        self.assertEqual(self.far_text(), "restarted\n")
        self.write("last")
        self.on_a(f"systemctl stop {unit}")
        self.assertEqual(self.far_text(), "last\n")

        self.on_a(f"systemctl start {unit}")
        self.assertExit(self.eidolon("restore", "copy", "new", "--from", self.place / "far/plant",
                                     "--take-over", "--passphrase-file", "words"),
                        OK, "nothing is lost")
        self.assertNotRegex(self.journal(self.host), "not permitted|Read-only|denied")
