"""Slips of the hand: `destroy` and `put` ask at a terminal, and DIR/cluster survives an editor."""

import os
import re
from pathlib import Path

import fakes
import lab
from at_terminal import type_at_terminal
from lab import FAILED, OK

QUESTION = b"[y/N] "


class WithoutWorld(fakes.FakeTestCase):
    def on_hosts(self):
        """Its host is never contacted."""
        plant = lab.Cluster(f"{self.folder()}/plant", lab.UNBORN)
        plant.command("create", "--hosts", "127.0.0.1", "--world-address", "192.0.2.100/24",
                      "--gateway", "none")
        return plant

    def test_destroy_asks_at_a_terminal_unless_yes_is_given(self):
        for options, answers in ([], [(QUESTION, "y")]), (["--yes"], []):
            directory = self.cluster(1, start=False, environment=lab.UNBORN).directory
            for answer in "", "no", "\x04":
                shown, code = type_at_terminal(["destroy", directory], [(QUESTION, answer)])
                self.assertEqual(code, FAILED, shown)
                self.assertTrue(os.path.exists(f"{directory}/node1/disk.img"))
            self.assertEqual(type_at_terminal(["destroy", directory, *options], answers)[1], OK)
            self.assertFalse(os.path.exists(directory))

    def test_destroy_names_the_hosts_that_it_would_erase(self):
        plant = self.on_hosts()
        for options in [], ["--leave-hosts"]:
            shown, code = type_at_terminal(["destroy", plant.directory, *options],
                                           [(QUESTION, "n")])
            self.assertIn("node 1 is erased on 127.0.0.1", shown)
            self.assertEqual(code, FAILED)

    def test_cluster_file_is_read_as_editors_save_it(self):
        cluster = self.fake_cluster(nodes=1, start=False)
        path = Path(cluster.directory, "cluster")
        plain = re.sub(r"accel .*\n", "", path.read_text())
        text = f"# größer → 1\n\n{plain}  # accel tcg\n\tAccel \t KVM  # since Monday".replace(
            "\nid", " \nid")
        for encoding, mark, end in (("utf-8", "", "\n"), ("utf-8", "\ufeff", "\r\n"),
                                    ("utf-8", "", "\r"), ("utf-16-le", "\ufeff", "\r\n"),
                                    ("utf-16-be", "\ufeff", "\n")):
            with self.subTest(encoding=encoding, end=end):
                path.write_bytes(f"{mark}{text}\nacel\x1b[2J auto".replace("\n", end)
                                 .encode(encoding))
                self.assertExit(cluster.try_command("stop"), FAILED,
                                f"line {len(text.splitlines()) + 1}, `acel auto`")
                path.write_bytes((mark + text).replace("\n", end).encode(encoding))
                cluster.stop()
        cluster.start()
        self.assertIn("-accel\0kvm\0", Path(f"/proc/{cluster.node(1)['pid']}/cmdline").read_text())


class Put(lab.TestCase):
    def test_put_typed_like_cp_asks_at_a_terminal_and_warns_elsewhere(self):
        cluster, place = self.cluster(1, system="small"), self.folder()
        os.mkdir(f"{place}/srv")
        for name in "app.conf", "srv/data":
            Path(place, name).write_text("workstation")
        paths = f"{place}/app.conf", f"{place}/srv/"

        def data_after(command):
            cluster.command("shell", "--", "sh", "-c", "printf world >/srv/data")
            return command(), cluster.command("get", "/srv/data", "-")
        for answer, expected in ("", (FAILED, "world")), ("y", (OK, "workstation")):
            (shown, code), data = data_after(lambda: type_at_terminal(
                ["put", cluster.directory, *paths], [(QUESTION, answer)]))
            self.assertEqual((code, data), expected, shown)
        self.assertEqual(type_at_terminal(["put", cluster.directory, *paths, "--yes"], [])[1], OK)
        result, data = data_after(lambda: cluster.try_command("put", *paths))
        self.assertExit(result, OK, f"--to {place}/srv/")
        self.assertEqual(data, "workstation")
        self.assertExit(cluster.try_command("put", paths[0], f"{place}/absent/"), FAILED, "--to")
        for meant in (*paths, "--to", "/"), paths[1:], paths[::-1]:
            self.assertEqual(cluster.try_command("put", *meant).stderr, "")
