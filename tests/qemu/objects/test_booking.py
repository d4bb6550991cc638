"""The booking service of the manual, through deployments, moves and faults."""

import collections
import datetime
import http.client
import itertools
import json
import os
import pathlib
import random
import shutil
import subprocess
import threading
import time
import uuid

import c_objects
import compat
import earlier_releases
import transcript
from lab import FAILED, OK, ROOT, TestCase, wait_until
from scenario import WatchedCluster
from sets import on_qemu, release, slow

EXAMPLES = pathlib.Path(ROOT, "objects", "examples")
CLIENTS, KILLS = 8, 10
PATIENCE_S, ATTEMPTS = 0.2, 2000  # of a client; its patience grows with each attempt
FIRST_NIGHT = datetime.date(2027, 5, 1)
STAY = {"guest": "ann", "room": 1, "arrival": "2027-05-01"}
LISTEN = "eidolon.listen(8080)\n"
WITH_GATEWAY = "8bf6391"  # the last release whose example had gateway.py


def post(address, token, body, path="/", key=None, timeout_s=120):
    """Returns the status, and the JSON of the reply."""
    connection = http.client.HTTPConnection(address, timeout=timeout_s)
    try:
        connection.request("POST", path, body, {"Authorization": f"Bearer {token}",
                                                **({"Idempotency-Key": key} if key else {})})
        reply = connection.getresponse()
        return reply.status, json.loads(reply.read() or "null")
    finally:
        connection.close()


def request(method, *params):
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}, indent=1)


def upgrade_objects(cluster):
    """Without its manifest, the world's Python counts as an earlier one."""
    cluster.command("shell", "--", "rm", "/usr/lib/eidolon/python/manifest")
    assert "eidolon rewind" in cluster.command("object", "upgrade", "--yes", timeout_s=900)


def reboot_cold(cluster):
    cluster.wait_ok()
    cluster.command("world", "reboot", "--cold", timeout_s=900)


class Case(TestCase):
    def setUp(self):
        self.project = pathlib.Path(shutil.copytree(EXAMPLES / "booking",
                                                    os.path.join(self.folder(), "booking")))

    def edit(self, name, old, new):
        text = (self.project / name).read_text()
        self.assertIn(old, text)
        (self.project / name).write_text(text.replace(old, new))

    def take_second_version(self):
        shutil.copy(EXAMPLES / "booking-2" / "rooms.py", self.project)

    def deploy(self, cluster):
        return cluster.try_command("run", self.project / "main.py")

    def serve(self, cluster):
        """Returns the address of its HTTP port, and a token."""
        self.assertExit(self.deploy(cluster), OK)
        return cluster.forward(8080), cluster.command("run", self.project / "grant.py").strip()


@slow
class Example(Case):
    def test_the_manual_as_printed(self):
        transcript.run(self, "docs/object-applications.md")

    @release
    def test_the_port_admits_only_what_the_token_permits(self):
        cluster = self.cluster(nodes=1, system="small")
        address, token = self.serve(cluster)
        for wrong in "", "x", token[:-32] + "0" * 32:
            self.assertEqual(post(address, wrong, request("confirm", 1))[0], 401)
        for body, code in ((request("rpc.get", "rooms"), -32001), ("{", -32700), ("", -32700),
                           (request("reserve", {**STAY, "nights": 99}), -32602)):
            self.assertEqual(post(address, token, body)[1]["error"]["code"], code)
        notification = json.dumps({"jsonrpc": "2.0", "method": "reserve", "params": [STAY]})
        self.assertEqual(post(address, token, notification), (204, None))
        self.assertEqual(post(address, token, request("confirm", 1))[1]["result"]["number"], 1)
        cluster.execute(f"import eidolon; eidolon.revoke({token!r})")
        self.assertEqual(post(address, token, request("confirm", 1))[0], 401)

    @release
    def test_the_port_and_its_keys_survive_moves_of_the_objects(self):
        def reserve(room):
            return post(address, token, json.dumps([{**STAY, "room": room}]), "/hotel/reserve",
                        f"key {room}")

        cluster = self.cluster(nodes=1, system="small")
        address, token = self.serve(cluster)
        replies = [reserve(1)]
        for move in upgrade_objects, reboot_cold:
            move(cluster)
            self.assertEqual([reserve(room + 1) for room in range(len(replies))], replies)
            replies.append(reserve(len(replies) + 1))
        self.assertEqual([reply["number"] for _, reply in replies], [1, 2, 3])

    @release
    def test_the_port_passes_calls_on_to_a_server_in_c(self):
        cluster = self.cluster(nodes=1, system="small")
        address, _ = self.serve(cluster)
        c_objects.install(cluster, c_objects.COUNTER)
        c_objects.serve(cluster, "counter", "/counter")
        token = json.loads(cluster.command("call", "/counter", "rpc.grant", '["add"]'))["$ref"]
        self.assertEqual([post(address, token, "[5]", "/counter/add", key) for key in "aab"],
                         [(200, 5), (200, 5), (200, 10)])
        self.assertEqual([post(address, token, body, path)[0] for path, body in (
            ("/hotel/add", "[1]"), ("/counter/rpc.get", '["count"]'), ("/counter/add", '["1"]'))],
            [404, 403, 400])

    @release
    @earlier_releases.needs(WITH_GATEWAY)
    def test_the_gateway_of_an_earlier_manual_still_works(self):
        cluster = self.cluster(nodes=1, system="small")
        self.edit("main.py", LISTEN, "")
        address, token = self.serve(cluster)
        for name, place in ("gateway.py", "/srv/"), ("gateway.service", "/etc/systemd/system/"):
            self.project.with_name(name).write_bytes(subprocess.check_output(
                ["git", "-C", ROOT, "show", f"{WITH_GATEWAY}:objects/examples/booking/{name}"]))
            cluster.command("put", self.project.with_name(name), "--to", place)
        cluster.command("shell", "--", "systemctl", "enable", "--now", "gateway")
        wait_until(lambda: ":1F90 " in cluster.command("shell", "--", "cat", "/proc/net/tcp"),
                   "the gateway listens")
        self.assertEqual(post(address, token, request("reserve", STAY))[1]["result"]["number"], 1)

    @release
    def test_only_a_deployment_takes_an_undo_point_which_undoes_it(self):
        cluster = self.cluster(nodes=1, system="small")
        points = len(cluster.moments())
        for _ in range(2):
            self.assertExit(self.deploy(cluster), OK)
        self.assertEqual(len(cluster.moments()), points)
        self.take_second_version()
        deployed = self.deploy(cluster)
        self.assertExit(deployed, OK, "Room: 10 converted")
        cluster.command("rewind", deployed.stderr.splitlines()[0].split()[-1], "--yes")
        self.assertEqual(cluster.execute("root.hotel.rooms[1].price(1)").strip(), "'80 EUR'")
        self.assertExit(self.deploy(cluster), OK, "Room: 10 converted")

    @release
    def test_dry_run_changes_nothing_and_a_loss_needs_its_name(self):
        def run(*options):
            return cluster.try_command("run", *options, self.project / "main.py")

        cluster = self.cluster(nodes=1, system="small")
        self.assertExit(run(), OK)
        cluster.command("call", "/hotel", "reserve", json.dumps(STAY))
        self.take_second_version()
        self.edit("hotel.py", "count(1)", "count(start=1)")
        for options, status, words in (((), FAILED, "hotel.numbers holds count(2)"),
                                       (("--discard", "numbers"), OK, "Room: 10 converted")):
            self.assertExit(trial := run("--dry-run", *options), status)
            self.assertIn(words, trial.stdout)
        self.assertEqual(cluster.execute(
            "root.hotel.rooms[1].price(1), 'cents' in open(__import__('rooms').__file__).read()"
        ).strip(), "('80 EUR', False)")
        self.assertExit(run(), FAILED, "--discard hotel.numbers", "Nothing was deployed")
        self.assertExit(run("--discard", "hotel.numbers"), OK, "Room: 10 converted")

        (self.project / "rooms.py").rename(self.project / "room.py")
        for name in "hotel.py", "main.py":
            self.edit(name, "from rooms", "from room")
        self.assertExit(run(), FAILED, "rooms.Room would be deleted")
        (self.project / "rooms.py").write_text("from room import Room\n")
        self.assertExit(run(), OK, "Room is now room.Room")
        (self.project / "rooms.py").unlink()
        self.assertExit(run(), OK, "rooms.py: deleted")
        self.assertExit(run(), OK, "nothing to deploy")

    @release
    def test_alarms_and_variables_survive_a_crash_and_reach_another_cluster(self):
        source, target = (self.cluster(nodes=1, system="small") for _ in range(2))
        self.assertExit(self.deploy(source), OK)
        source.command("call", "/hotel", "reserve", json.dumps(STAY))
        source.command("shell", "--", "sh", "-c", "kill -9 $(pidof eidolon)")
        point = wait_until(lambda: source.status()["worlds"][0]["objects_restore_point"], "a crash")
        self.assertExit(self.deploy(source), FAILED, "object restore")
        source.command("object", "restore", point)
        file = self.project.with_name("hotel.objects")
        source.command("object", "export", "/hotel", file)
        target.command("object", "import", file, "/hotel")
        self.take_second_version()
        for cluster in source, target:
            self.assertExit(self.deploy(cluster), OK, "Room: 10 converted")
            cluster.execute("import eidolon\nalarm, = eidolon.alarms()\n"
                            "assert alarm is root.hotel._alarms[1] and alarm.target is root.hotel")
            second = json.loads(cluster.command("call", "/hotel", "reserve",
                                                json.dumps({**STAY, "room": 2})))
            self.assertEqual((second["number"], second["price"]), (2, "80.00 EUR"))

    @release
    def test_a_recovered_hotel_continues_its_numbers_and_other_data_needs_a_discard(self):
        def reserve(path, room):
            return json.loads(cluster.command("call", path, "reserve",
                                              json.dumps({**STAY, "room": room})))["number"]

        cluster = self.cluster(nodes=1, system="small")
        self.assertExit(self.deploy(cluster), OK)
        reserve("/hotel", 1)
        cluster.execute("import hotel; hotel.NIGHTS_MAX = 10")
        file = self.project.with_name("hotel.objects")
        cluster.command("object", "export", "/hotel", file)
        cluster.command("history", "keep", "then")
        cluster.execute("hotel.NIGHTS_MAX = 20")
        reserve("/hotel", 2)
        for words, path, name, number, limit in (
                (["get", "/hotel", "--at", "then", "--to"], "/a", "NIGHTS_MAX", 3, 20),
                (["object", "import", file], "/b", "deployed:hotel.NIGHTS_MAX", 4, 10)):
            self.assertExit(cluster.try_command(*words, path), FAILED, "nothing was",
                            "--discard hotel.NIGHTS_MAX", "--discard deployed:hotel.NIGHTS_MAX")
            self.assertExit(cluster.try_command(*words, path, "--discard", name), OK,
                            "Hotel: 1 taken over")
            self.assertEqual((reserve(path, 2), int(cluster.execute("hotel.NIGHTS_MAX"))),
                             (number, limit))


class Client(threading.Thread):
    """Competes for the same nights as the others, and confirms two of three reservations."""

    def __init__(self, number, address, token, clients):
        super().__init__(daemon=True)
        self.address, self.token, self.random = address, token, random.Random(number)
        self.confirmed, self.reserved, self.faults = [], [], []
        self.clients, self.counts = clients, collections.Counter()
        self.ends = threading.Event()

    def call(self, method, argument):
        """It gives up when a reply is late, drops some replies, and repeats with the same key."""
        key, replies = str(uuid.uuid4()), []
        for attempt in range(ATTEMPTS):
            try:
                reply = post(self.address, self.token, json.dumps([argument]), f"/hotel/{method}",
                             key, PATIENCE_S * self.random.random() * (attempt + 1))
            except (OSError, http.client.HTTPException) as error:
                self.counts["late" if isinstance(error, TimeoutError) else "cut off"] += 1
                time.sleep(PATIENCE_S * (not isinstance(error, TimeoutError)))
                continue
            replies.append(reply)
            if self.random.randrange(4):
                break
            self.counts["dropped"] += 1
        status, reply = replies[-1] if replies else (0, "no reply")
        if status not in (200, 422) or replies.count(replies[0]) < len(replies):
            self.faults.append(replies)
        self.counts["refused"] += status == 422
        return reply if status == 200 else None

    def run(self):
        while not self.ends.is_set():
            night = sum(len(one.confirmed) for one in self.clients) // 3 + self.random.randrange(3)
            reservation = self.call("reserve", {
                "guest": self.name, "room": self.random.randint(1, 10),
                "arrival": str(FIRST_NIGHT + datetime.timedelta(night)),
                "nights": self.random.randint(1, 2)})
            if reservation:
                self.reserved.append(reservation["number"])
                if self.random.randrange(3) and self.call("confirm", reservation["number"]):
                    self.confirmed.append(reservation)


@on_qemu
@release
class Proof(Case):
    LONG = True

    def await_bookings(self):
        counts = [len(client.confirmed) for client in self.clients]
        wait_until(lambda: all(len(client.confirmed) > count or client.faults
                               for client, count in zip(self.clients, counts)),
                   "each client books", 300)

    def kill_leader(self):
        self.cluster.wait_ok()
        leader = self.cluster.wait_host()
        self.cluster.kill(leader)
        self.await_bookings()
        self.cluster.start_node(leader)

    def deploy_new_alarm(self):
        self.edit("hotel.py", "self.expired.append(number)", "self.expired.append(-number)")
        self.assertExit(self.deploy(self.cluster), OK, "Hotel._expire changed")

    def deploy_conversion(self):
        self.take_second_version()
        self.assertExit(self.deploy(self.cluster), OK, "Room: 10 converted")

    def fail_to_deploy(self):
        files = {name: (self.project / name).read_text() for name in ("hotel.py", "rooms.py")}
        self.edit("hotel.py", "room.taken & dates:", "False:")
        self.edit("rooms.py", "__version__ = 2", "__version__ = 3")
        self.edit("rooms.py", "self.cents = 100 *", "self.taken.clear(); self.cents = 100 *")
        self.assertExit(self.deploy(self.cluster), FAILED, "KeyError", "Nothing was deployed")
        for name, text in files.items():
            (self.project / name).write_text(text)

    def test_eight_clients_book_through_kills_deployments_and_a_cold_reboot(self):
        self.cluster = cluster = self.enterContext(WatchedCluster(3, system="small"))
        cluster.start()
        address, token = self.serve(cluster)
        cluster.execute("root.hotel.hold_s = 10")
        self.clients = []
        self.clients += [Client(number, address, token, self.clients) for number in range(CLIENTS)]
        for client in self.clients:
            client.start()
            self.addCleanup(client.ends.set)
        self.await_bookings()
        events = {1: self.deploy_conversion, 3: self.fail_to_deploy,
                  5: lambda: reboot_cold(cluster), 7: self.deploy_new_alarm,
                  8: lambda: upgrade_objects(cluster)}
        for number in range(KILLS):
            self.kill_leader()
            events.get(number, lambda: None)()
            self.await_bookings()
        for client in self.clients:
            client.ends.set()
        for client in self.clients:
            client.join()
        wait_until(lambda: not cluster.evaluate("len(__import__('eidolon').alarms())"),
                   "all alarms have fired")

        self.assertEqual([fault for client in self.clients for fault in client.faults], [])
        confirmed = [one for client in self.clients for one in client.confirmed]
        nights = collections.Counter(
            (one["stay"]["room"], datetime.date.fromisoformat(one["stay"]["arrival"]["$date"])
             + datetime.timedelta(days))
            for one in confirmed for days in range(one["stay"]["nights"]))
        self.assertEqual(set(nights.values()), {1})
        stored = dict(cluster.evaluate(
            "[(number, one.stay.guest) for number, one in root.hotel.reservations.items()]"))
        self.assertLessEqual({(one["number"], one["stay"]["guest"]) for one in confirmed},
                             set(stored.items()))
        expired = cluster.evaluate("root.hotel.expired")
        numbers = sorted([*stored, *map(abs, expired)])
        self.assertEqual(numbers, list(range(1, cluster.evaluate(
            "next(__import__('hotel').numbers)"))))
        # A reservation that was made twice, or whose client never learnt of it, would be missing.
        self.assertEqual(sorted(number for client in self.clients for number in client.reserved),
                         numbers)
        self.assertEqual([sign for sign, _ in itertools.groupby(one > 0 for one in expired)],
                         [True, False])
        self.assertEqual(cluster.evaluate("list({one.cents for one in root.hotel.rooms.values()})"),
                         [8000])
        counts = sum((client.counts for client in self.clients), collections.Counter())
        self.assertEqual(set(counts), {"late", "cut off", "dropped", "refused"})
        print(f"{len(confirmed)} confirmed, {len(expired)} expired; requests: {dict(counts)}")


@release
@earlier_releases.needs(earlier_releases.previous().commit)
class PreviousApplication(Case):
    def test_it_keeps_its_objects_and_alarms_and_can_be_deployed(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=earlier_releases.previous().commit)
        self.edit("hotel.py", 'application("hotel")', "application()")
        self.edit("main.py", LISTEN, "")
        cluster.old.command("run", self.project / "main.py")
        cluster.old.command("call", "/hotel", "reserve", json.dumps(STAY))
        cluster.command("upgrade", timeout_s=600)
        self.assertExit(self.deploy(cluster), OK)
        self.assertExit(cluster.try_command("run", "--discard", "x", self.project / "main.py"),
                        FAILED, "object upgrade")
        cluster.command("object", "upgrade", "--yes", timeout_s=600)
        self.edit("hotel.py", "count(1)", "count(start=1)")
        self.assertExit(self.deploy(cluster), FAILED, "hotel.numbers holds count(2)")
        self.edit("hotel.py", "count(start=1)", "count(1)")
        self.edit("hotel.py", "application()", 'application("hotel")')
        self.edit("hotel.py", "NIGHTS_MAX = 30", "NIGHTS_MAX = 40")
        self.take_second_version()
        self.assertExit(self.deploy(cluster), OK, "NIGHTS_MAX assigned again", "Room: 10 converted")
        second = json.loads(cluster.command("call", "/hotel", "reserve",
                                            json.dumps({**STAY, "room": 2})))
        self.assertEqual((second["number"], second["price"]), (2, "80.00 EUR"))
        self.assertEqual(cluster.execute("len(__import__('eidolon').alarms(root.hotel))").strip(),
                         "2")


EARLIER = {
    "settings.py": "rate = 80\ndef set_rate(new):\n    global rate\n    rate = new\n",
    "inn.py": """\
import dataclasses, eidolon, enum, itertools, settings
numbers = itertools.count(1)
class State(enum.Enum):
    OPEN = 1
@eidolon.update
@dataclasses.dataclass
class Wallet:
    amount: int = 5
@dataclasses.dataclass(frozen=True)
class Door:
    number: int
    def is_open(self): return self in OPEN
OPEN = {Door(1)}
@eidolon.update
class Inn:
    extras = {"tea": 2}
    def __init__(self):
        self.door, self.bookings, self.wallet = Door(1), {}, Wallet()
    def book(self, guest):
        assert self.door.is_open()
        self.bookings[next(numbers)] = guest, State.OPEN
        self.extras["tea"] += 1
        settings.set_rate(settings.rate + 1)
        return (sorted(self.bookings), sum(one[1] is State.OPEN for one in self.bookings.values()),
                self.extras["tea"], settings.rate, self.wallet.amount)
""",
    "main.py": "import inn\nif 'inn' not in root: root.inn = inn.Inn()\n"}


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class EarlierApplication(Case):
    def test_it_keeps_its_objects_and_is_then_deployed_in_the_new_way(self):
        def book():
            return json.loads(cluster.command("call", "/inn", "book", "ann"))

        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_14_1)
        for name, text in EARLIER.items():
            (self.project / name).write_text(text)
        for name in "hotel.py", "grant.py":
            (self.project / name).unlink()
        cluster.old.command("run", self.project / "main.py")
        self.edit("inn.py", "int = 5", "int = 5\n    def __upgrade__(self): self.amount *= 100")
        cluster.old.command("run", self.project / "main.py")
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(book(), [[1], 1, 3, 81, 500])
        cluster.command("object", "upgrade", "--python", "3.11", "--yes", timeout_s=600)
        self.assertEqual(book(), [[1, 2], 2, 4, 82, 500])

        self.edit("inn.py", "numbers =", "eidolon.application()\nnumbers =")
        self.edit("inn.py", "@eidolon.update\n", "")
        self.edit("inn.py", "int = 5", "int = 5\n    __version__ = 1")
        self.assertExit(self.deploy(cluster), OK, "eidolon rewind", "Inn: 1 taken over")
        self.assertEqual(book(), [[1, 2, 3], 3, 5, 83, 500])
        self.edit("inn.py", "__version__ = 1", "__version__ = 2")
        self.assertExit(self.deploy(cluster), OK, "Wallet: 1 converted")
        self.assertEqual(book(), [[1, 2, 3, 4], 4, 6, 84, 50000])
        self.assertExit(cluster.try_command("status"), OK)
