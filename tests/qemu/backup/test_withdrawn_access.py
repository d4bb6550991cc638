"""No rewind, cold reboot or reset gives withdrawn access back.

tests/linux/test_withdrawn_access.py has the rules and the bounds."""

import os

import compat
import earlier_releases
import lab
import programs
from lab import OK, wait_until
from sets import release, slow

KEYS, GRANTS = "/ssh/authorized_keys", "/var/lib/eidolon/links/grants"
KEPT, REMOVED = (f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA{letter * 42}\n" for letter in "BC")
THEN = f"""
mkdir -p /ssh /home/ann/.ssh /home/bob/.ssh
printf %s '{REMOVED}{KEPT}' >{KEYS}
for name in ann bob; do
    echo "$name:x:1000:1000::/home/$name:/bin/sh" >>/etc/passwd
    echo "$name:old:1::::::" >>/etc/shadow
    printf %s '{KEPT}' >/home/$name/.ssh/authorized_keys
done
"""
NOW = f"""
printf %s '{KEPT}' >{KEYS}
rm /home/ann/.ssh/authorized_keys
sed -i s/ann:old/ann:new/ /etc/shadow
"""
GRANT = """
import eidolon
root.log = []
print(*(eidolon.token(eidolon.grant(root.log)) for _ in "ab"))
"""


class Withdrawn(lab.TestCase):
    def ports(self, cluster, *rules):
        result = lab.eidolon("network", "ports", cluster.directory, *rules,
                             environment=cluster.environment)
        self.assertExit(result, OK)
        return result.stdout

    def withdraw(self, cluster):
        cluster.command("shell", "--", "sh", "-ec", NOW)
        self.ports(cluster, "443")
        cluster.command("world", "isolation", "on")

    def assert_is_withdrawn(self, cluster):
        self.assertEqual(self.ports(cluster), "443/tcp\n")
        self.assertEqual(cluster.command("shell", "--", "cat", KEYS), KEPT)

    def works(self, cluster, *tokens):
        return [cluster.try_command("call", one, "append", 1).returncode == OK for one in tokens]


class Today(Withdrawn):
    def prepare(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.command("shell", "--", "sh", "-ec", THEN)
        cluster.command("world", "isolation", "off")
        self.tokens = cluster.execute(GRANT).split()
        cluster.command("history", "keep", "then")
        self.withdraw(cluster)
        cluster.execute(f"eidolon.revoke({self.tokens[0]!r})")
        return cluster

    def crash(self, cluster):
        cluster.command("world", "isolation", "off")
        cluster.try_command("exec", programs.CORRUPT)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "it is stopped")

    @slow
    def test_a_rewind_keeps_it_withdrawn_and_names_the_logins_that_are_back(self):
        cluster = self.prepare()
        rewound = cluster.try_command("rewind", "then", "--yes")
        self.assertExit(rewound, OK, "isolation stays on", f"again from {KEYS}: 1",
                        "back the password of ann", "back keys in /home/ann/.ssh/authorized_keys")
        self.assertNotRegex(rewound.stderr, "brought back.*bob")
        self.assert_is_withdrawn(cluster)
        self.assertEqual(self.works(cluster, *self.tokens), [False, True])

    @release
    def test_so_do_a_rewind_from_a_crash_one_that_keeps_files_and_a_reset(self):
        cluster = self.prepare()
        self.crash(cluster)
        self.assertExit(cluster.try_command("rewind", "then", "--yes"), OK, "password of ann")
        self.assertEqual(self.works(cluster, *self.tokens), [False, True])
        cluster.command("shell", "--", "sed", "-i", "s/bob:old/bob:new/", "/etc/shadow")
        kept = cluster.try_command("rewind", "then", "--keep", "/home", "--yes", timeout_s=600)
        self.assertExit(kept, OK, "password of bob", f"again from {KEYS}: 1")
        self.assert_is_withdrawn(cluster)
        self.crash(cluster)
        cluster.command("world", "reset")
        self.assertEqual(self.ports(cluster), "443/tcp\n")
        cluster.command("world", "reboot")
        self.assertEqual(self.ports(cluster), "443/tcp\n")
        cluster.command("rewind", "then", "--yes")
        self.assert_is_withdrawn(cluster)


@release
@earlier_releases.needs(earlier_releases.previous().commit)
class OfThePreviousRelease(Withdrawn):
    def test_its_restore_points_get_the_record_before_any_command_reaches_them(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=earlier_releases.previous().commit)
        cluster.old.command("shell", "--", "sh", "-ec", THEN)
        cluster.old.execute("root.log = []")
        for _ in "ab":
            cluster.old.command("object", "grant", "/log")
        revoked, kept = cluster.old.command("shell", "--", "ls", GRANTS).split()
        cluster.old.command("history", "keep", "then")
        cluster.old.command("object", "revoke", revoked)
        os.remove(os.path.join(cluster.directory, "revoked-grants"))  # as in another directory
        cluster.command("upgrade", timeout_s=600)
        self.withdraw(cluster)
        then, undo = (one["number"] for one in cluster.moments()
                      if one.get("name") == "then" or one["kind"] == "upgrade")

        self.assertExit(cluster.try_command("rewind", then, "--yes"), OK, "revoked again: 1",
                        "know of no later revocation")
        self.assert_is_withdrawn(cluster)
        listed = cluster.command("object", "links")
        self.assertEqual((revoked in listed, kept in listed), (False, True))
        # The command leaves the code of an upgrade's undo point alone.
        self.assertExit(cluster.try_command("rewind", undo, "--yes"), OK, f"again from {KEYS}: 1")
        self.assert_is_withdrawn(cluster)
        compat.assert_code_is_current(self, cluster)
