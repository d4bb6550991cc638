"""The built-in `journalctl -f` (objects/programs/systemctl/follow.h, log_reader.h)."""

from port_client import Run
from test_services import System, unit

LOG = "/var/log/services/s.log"


def numbers(first, last):
    return "".join(f"{number}\n" for number in range(first, last + 1)).encode()


class Follow(System):
    def setUp(self):
        self.begin(*unit("s", "ExecStart=sh -c 'exec cat <>/say'"))
        self.sh("mkfifo /say; mkdir -p /var/log/services")

    def follow(self, options):
        run = Run(self.world, "/bin/sh", "-c", f"echo $$ >/pid; exec journalctl -f {options} 2>&1")
        self.addCleanup(run.client.close)
        return run

    def unseen(self, line):
        self.sh(f"kill -STOP $(cat /pid); {line}; kill -CONT $(cat /pid)")

    def test_each_line_comes_once_across_rotations_and_an_update(self):
        self.sh("systemctl start s; echo begin >/say")
        run = self.follow("-u s")
        run.until(b"begin\n")
        for first in range(100000, 250000, 30000):
            self.sh(f"seq {first} {first + 29999} >/say")
            run.until(b"%d\n" % (first + 29999))
            if first == 130000:
                self.world.renew()
        self.assertEqual(run.output.partition(b"begin\n")[2], numbers(100000, 249999))
        self.world.rest()

    def test_the_tail_spans_both_files_and_a_removed_log_repeats_nothing(self):
        self.sh(f"seq 20 >{LOG}.1; seq 21 23 >{LOG}")
        run = self.follow("-u s")
        run.until(b"23\n")
        self.unseen(f"echo 24 >>{LOG}; rm {LOG}; echo 25 >{LOG}")
        run.until(b"25\n")
        self.assertEqual(run.output, numbers(14, 25))

    def test_a_gap_is_reported(self):
        self.sh(f"echo 1 >{LOG}")
        run = self.follow("-u s")
        run.until(b"1\n")
        self.unseen(f"for n in 2 3 444; do mv {LOG} {LOG}.1; echo $n >{LOG}; done")
        run.until(b"444\n")
        self.unseen(f"echo 5 >{LOG}")
        run.until(b"5\n")
        self.assertRegex(run.output, rb"^1\n.*rotated.*missing\]\n3\n444\n.*truncated.*\n5\n$")

    def test_without_a_unit_it_follows_new_logs_too(self):
        self.sh(f"seq 3 >{LOG}")
        run = self.follow("-n1")
        run.until(b"s: 3\n")
        for word in "first", "second":
            self.sh(f"logger {word}")
            run.until(f"{word}\n".encode())
        self.assertRegex(run.output, rb"^s: 3\nmessages: .*first\nmessages: .*second\n$")

    def test_it_ends_with_its_reader_and_refuses_what_it_cannot_follow(self):
        self.assertEqual(self.sh(f"umask 77; seq 3 >{LOG}; journalctl -fu s | head -n1"), "1")
        for line, words in (("journalctl -fu other", "no service"),
                            ("su -s /bin/sh nobody -c 'journalctl -fu s'", "Permission denied"),
                            ("systemctl --follow status s", "only with journalctl")):
            _, errors, status = self.run_sh(line)
            self.assertIn(words, errors)
            self.assertNotEqual(status, 0)
