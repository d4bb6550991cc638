"""What the tests of a directory from `monitor-key --follow` share."""

import os
import pathlib
import re
import socket

from lab import FAILED

SECRETS = {"sealing key": slice(56, 88), "identity seed": slice(88, 120)}  # in struct boot_config
REFUSED_COMMANDS = (
    "exec DIR 1", "shell DIR -- true", "rewind DIR last --yes", "upgrade DIR", "stop DIR",
    "node remove DIR 1 --yes", "keys rotate DIR", "admin list DIR", "monitor-key DIR --follow",
    "world resume DIR --yes", "history keep DIR mine", "backup DIR all.save")
REFUSED_REQUESTS = (
    "agent stop", "agent kill", "agent lose-disk", "agent follow-key none", "agent monitor none",
    "agent configure AAAA", "agent kernel 0", "agent bundle take", "agent raw AAAA", "move 2",
    "rewind 1 1", "moments drop 1", "reset", "resume", "suspend now", "roster submit 1 1")


def ask_agent(directory, line):
    """Past the command, which would refuse sooner. The background process must run."""
    with socket.socket(socket.AF_UNIX) as control:
        control.connect(os.path.join(directory, "control.sock"))
        control.sendall(f"manage 1 20000 {line}\n".encode())
        return next(reply for reply in control.makefile() if re.match("ok|error ", reply))


def assert_refusals(test, eidolon, directory):
    for line in REFUSED_COMMANDS:
        words = [directory if word == "DIR" else word for word in line.split()]
        test.assertExit(eidolon(*words), FAILED, "has a follow key")
    test.assertEqual(ask_agent(directory, "status"), "ok\n")
    for line in REFUSED_REQUESTS:
        test.assertRegex(ask_agent(directory, line), "^error REFUSED .*follow the log", line)


def assert_stores_no_key_of_the_cluster(test, directory, administrators):
    stored = b"".join(path.read_bytes() for path in pathlib.Path(directory).rglob("*")
                      if path.is_file())
    test.assertNotIn(b"PRIVATE KEY", stored)
    boot = pathlib.Path(administrators, "node1/boot.conf").read_bytes()
    for name, place in SECRETS.items():
        test.assertFalse(boot[place] in stored or boot[place].hex().encode() in stored, name)
