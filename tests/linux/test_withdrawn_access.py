"""What a world does with a carried access record (objects/world/access/record.h).

world_run cannot go back. So a test saves the record, puts the old files back, and has the record
carried. tests/qemu/backup/test_withdrawn_access.py has real rewinds."""

import base64
import hashlib
import os
import struct
import tempfile

from port_client import Run
from system_files import archive
from test_object_servers import SERVER
from test_open_ports import FILE as PORTS, rule, stored
from with_objects import ObjectsTest

KEYS, GRANTS = "/ssh/authorized_keys", "/var/lib/eidolon/links/grants"
FLAGS_AT, PORTS_AT, REVOKED_AT, REVOKED_MAX, PASSES_MAX = 16, 32, 7224, 1024, 256
OUTDATED, GONE = 1, -32002
WORKS = """
def works(reference):
    try:
        return bool(eidolon.connect(eidolon.token(reference)).{})
    except eidolon.CallError as error:
        return error.code
"""


def key(number):
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + number.to_bytes(32, "big")
    return f"ssh-ed25519 {base64.b64encode(blob).decode()} key{number}\n"


def revoke_in(record, *tokens):
    """As a later time would have."""
    for token in tokens:
        (count,) = struct.unpack_from("<Q", record, REVOKED_AT)
        value = int.from_bytes(hashlib.sha256(token.encode()).digest()[:8], "little") | 1 << 63
        struct.pack_into("<Q", record, REVOKED_AT + 8 + count % REVOKED_MAX * 8, value)
        struct.pack_into("<Q", record, REVOKED_AT, count + 1)
    return record


class Withdrawn(ObjectsTest):
    def record(self):
        self.world.rest()
        return bytearray.fromhex(self.world.command("record"))

    def request(self, line):
        client = self.world.connect(first=line)
        self.addCleanup(client.close)
        return client.read_to_end().removeprefix(b"p 1\nx 0\n")

    def carry(self, record):
        """Returns the report's keys, grants, ports, isolation, and whether all references end."""
        with tempfile.NamedTemporaryFile() as file:
            file.write(record)
            file.flush()
            self.assertEqual(self.world.command(f"carry {file.name}"), "ok")
        return struct.unpack("<IIBBB5x", self.request(b"set withdrawals\n"))

    def write(self, path, text):
        self.world.bring(archive({path: text.encode() if isinstance(text, str) else text}))
        self.world.rest()

    def keys(self):
        return self.shell(f"cat {KEYS}") + "\n"

    def token(self, name):
        return self.value(f"print(eidolon.token({name}))")


class Passes(Withdrawn):
    def test_a_removed_key_is_removed_again_and_other_lines_stay(self):
        then = "# staff\n" + key(1) + key(2) + "no key\n" + key(1) + key(3)
        self.write(KEYS, then)
        self.write(KEYS, key(3) + key(2))
        record = self.record()
        self.write(KEYS, then)
        self.assertEqual(self.carry(record)[0], 2)
        self.assertEqual(self.keys(), "# staff\n" + key(2) + "no key\n" + key(3))

    def test_granting_again_clears_the_withdrawal(self):
        for text in key(4), "", key(4):
            self.write(KEYS, text)
        self.assertEqual(self.carry(self.record())[0], 0)

    def test_a_key_that_a_rewind_took_away_returns_when_that_is_undone(self):
        self.write(KEYS, key(5) + key(6))
        record = self.record()
        self.write(KEYS, key(5))
        self.carry(record)
        record = self.record()
        self.write(KEYS, key(5) + key(6))
        self.assertEqual(self.carry(record)[0], 0)

    def test_more_keys_than_the_record_holds_stay_unless_a_rewind_changes_the_file(self):
        many = "".join(map(key, range(100, 110 + PASSES_MAX)))
        self.write(KEYS, many)
        record = self.record()
        self.assertEqual((self.carry(record)[0], self.keys()), (0, many))
        self.write(KEYS, many + key(8))
        self.assertEqual(self.carry(record)[0], 11)

    def test_a_revoked_link_grant_is_deleted_with_its_handles(self):
        self.write(f"{GRANTS}/kept", "{}")
        record = self.record()
        self.write(f"{GRANTS}/revoked", "{}")
        self.write(f"{os.path.dirname(GRANTS)}/handles/revoked/one", "")
        self.assertEqual(self.carry(record)[1], 1)
        self.assertEqual(self.shell(f"cd {GRANTS}; ls . ../handles").split(),
                         [".:", "kept", "../handles:"])
        self.shell(f"rm {GRANTS}/kept")

    def test_an_outdated_record_ends_all_keys_and_references(self):
        self.write(KEYS, "# staff\n" + key(7))
        record = self.record()
        record[FLAGS_AT] = OUTDATED
        self.assertEqual(self.carry(record), (1, 0, 0, 0, 1))
        self.assertEqual(self.keys(), "# staff\n")


class Settings(Withdrawn):
    def allow(self, *rules, **more):
        self.write(f"{PORTS}.next", stored(*rules, **more))
        self.request(b"set open-ports-next\n")

    def test_the_list_of_ports_is_the_carried_one_also_in_its_file(self):
        self.allow(rule(6, 443))
        record = self.record()
        self.allow(filters=False)
        self.assertEqual(self.carry(record)[2], 1)
        self.assertEqual(self.request(b"set open-ports\n"), stored(rule(6, 443)))
        self.prints(f"print(open({PORTS!r}, 'rb').read().hex())", stored(rule(6, 443)).hex())

    def test_an_invalid_list_opens_nothing(self):
        record = self.record()
        record[PORTS_AT + 6:PORTS_AT + 8] = b"\xff\xff"
        self.carry(record)
        self.assertEqual(self.request(b"set open-ports\n"), stored())

    def test_isolation_is_only_switched_on(self):
        isolated = self.record()
        self.request(b"set isolation-off\n")
        exposed = self.record()
        self.assertEqual([self.carry(one)[3] for one in (exposed, isolated, exposed, isolated)],
                         [0, 1, 0, 0])


class References(Withdrawn):
    def setUp(self):
        super().setUp()
        self.value(WORKS.format("deposit(1)"))
        self.value("one, other = (eidolon.grant(root.acct) for _ in 'ab')")

    def assert_is_recorded(self, name, source):
        expected = revoke_in(self.record(), self.token(name))
        self.value(source)
        self.assertEqual(self.record()[REVOKED_AT:], expected[REVOKED_AT:])

    def test_a_revocation_is_recorded_once_in_the_server_and_from_another_process(self):
        self.assert_is_recorded("one", "eidolon.revoke(one)")
        expected = revoke_in(self.record(), self.token("other"))
        self.gives(f"eidolon.revoke({self.token('other')!r})", "")
        self.assertEqual(self.record()[REVOKED_AT:], expected[REVOKED_AT:])

    def test_a_holder_that_gives_up_a_returned_reference_withdraws_nothing(self):
        before = self.record()
        self.gives("raw = Raw('/acct'); raw('rpc.open', raw('rpc.reference')['$ref'])\n"
                   "print(raw('rpc.release'))", "None")
        self.assertEqual(self.record(), before)

    def test_a_revoked_one_ends_with_those_granted_through_it(self):
        self.value("child = eidolon.grant(one)")
        self.assertEqual(self.carry(revoke_in(self.record(), self.token("one")))[4], 0)
        self.prints("works(child), works(one), works(other)", f"({GONE}, {GONE}, True)")

    def test_later_revocations_change_nothing_for_a_server_that_slept(self):
        self.carry(revoke_in(self.record(), self.token("one")))
        self.gives(f"for _ in range({REVOKED_MAX + 1}): eidolon.revoke(eidolon.grant([]))", "")
        self.prints("works(one), works(other)", f"({GONE}, True)")

    def test_beyond_the_bound_all_of_that_time_end_and_new_ones_work(self):
        self.assertEqual(self.carry(revoke_in(self.record(), *map(str, range(REVOKED_MAX))))[4], 0)
        self.prints("works(one)", "True")
        record = revoke_in(self.record(), *map(str, range(REVOKED_MAX + 1)))
        self.assertEqual(self.carry(record)[4], 1)
        self.prints("works(eidolon.grant(root.acct)), works(one)", f"(True, {GONE})")

    def test_a_server_on_libeidolon_does_the_same(self):
        self.write("/usr/bin/server", SERVER.read_bytes())
        self.shell("chmod +x /usr/bin/server")
        server = Run(self.world, "/usr/bin/server", "/tmp/counter", "", input=None)
        self.addCleanup(server.client.close)
        server.until(b"ready\n")
        self.value(WORKS.format("add()"))
        self.value("counter = eidolon.connect('/tmp/counter'); part = counter.spawn()\n"
                   "one, other = (eidolon.grant(counter) for _ in 'ab')\n"
                   "child = eidolon.grant(one)")
        self.carry(revoke_in(self.record(), self.token("one"), self.token("part")))
        self.prints("[works(each) for each in (child, one, part, other)]",
                    f"[{GONE}, {GONE}, {GONE}, True]")
        self.assert_is_recorded("other", "eidolon.revoke(counter)")
        self.value("other = eidolon.grant(counter)")
        self.carry(revoke_in(self.record(), *map(str, range(REVOKED_MAX + 1))))
        self.prints("works(eidolon.grant(counter)), works(other)", f"(True, {GONE})")
