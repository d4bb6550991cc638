"""Real clients at the HTTP port of the booking example, also through the manual's proxy for TLS."""

import json
import pathlib
import re
import socket
import subprocess

import unpacked
from lab import ROOT, Shared, TestCase, wait_until
from sets import release

BOOKING = pathlib.Path(ROOT, "objects", "examples", "booking")
LONG_NAME_BYTES = 1_500_000  # from 1 MiB on, curl sends `Expect`

# Each of these books, books the same again, and books with a body in chunks.
REQUESTS = """
import json, requests, sys
url, token = sys.argv[1:]
session = requests.Session()
session.trust_env, session.headers["Authorization"] = False, f"Bearer {token}"
def stay(room): return {"stay": {"guest": "zo\\xeb", "room": room, "arrival": "2027-05-01"}}
replies = [session.post(url, json=stay(1)), session.post(url, json=stay(1)),
           session.post(url, data=(one.encode() for one in json.dumps(stay(2))))]
print(json.dumps([[one.status_code, one.json()] for one in replies]))
assert replies[0].raw._pool.num_connections == 1
"""
FETCH = """
const [url, token] = process.argv.slice(1), replies = [], sockets = new Set();
(await import("node:diagnostics_channel")).subscribe(
  "undici:client:sendHeaders", ({ socket }) => sockets.add(socket));
const stay = room => JSON.stringify([{ guest: "zo\\xeb", room, arrival: "2027-05-01" }]);
for (const body of [stay(3), stay(3), new Blob([stay(4)]).stream()]) {
  const reply = await fetch(url, {
    method: "POST", headers: { Authorization: `Bearer ${token}` }, body, duplex: "half" });
  replies.push([reply.status, await reply.json()]);
  await new Promise(setImmediate); // the connection returns to its pool
}
console.log(JSON.stringify(replies));
if (sockets.size !== 1) throw new Error(`${sockets.size} connections`);
"""


def output(*command, stdin=""):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=120)
    if done.returncode != 0:
        raise AssertionError(f"{command[0]}: {done.stdout[-500:]}{done.stderr}")
    return done


def stay(room, guest="ann"):
    return json.dumps([{"guest": guest, "room": room, "arrival": "2027-05-01"}])


class Hotel(TestCase):
    def setUp(self):
        subprocess.run([f"{ROOT}/third-party/setup.sh", "packages-http-clients"], check=True)
        cluster = self.cluster(nodes=1, system="small")
        cluster.command("run", BOOKING / "main.py")
        self.address = cluster.forward(8080)
        self.token = cluster.command("run", BOOKING / "grant.py").strip()
        self.url = f"http://{self.address}/hotel/reserve"


@release
class Clients(Shared, Hotel):
    def curl(self, body, *options, token=None):
        """Returns the reply's JSON, and the lines of the statuses."""
        done = output("curl", "-sv", "--noproxy", "*", "--expect100-timeout", "100", "--json", "@-",
                      "--oauth2-bearer", token or self.token, *options, stdin=body)
        return json.loads(done.stdout), re.findall(r"^< HTTP/\S+ (\d+)", done.stderr, re.M)

    def check_program(self, *command):
        replies = json.loads(output(*command, self.url, self.token).stdout)
        self.assertEqual([(status, one.get("stay", {}).get("guest")) for status, one in replies],
                         [(200, "zo\xeb"), (422, None), (200, "zo\xeb")])

    def test_requests_keeps_its_connection_and_sends_chunks(self):
        self.check_program("/usr/bin/python3", "-Ic", REQUESTS)

    def test_fetch_keeps_its_connection_and_sends_chunks(self):
        self.check_program("node", "--input-type=module", "-e", FETCH)

    def test_curl_sends_a_long_body_only_with_a_valid_token(self):
        name = "n" * LONG_NAME_BYTES
        for room, options in (5, ()), (6, ("-H", "Transfer-Encoding: chunked")):
            self.assertEqual(self.curl(stay(room, name), self.url, *options, token="x")[1], ["401"])
            reply, statuses = self.curl(stay(room, name), self.url, *options)
            self.assertEqual((statuses, reply["stay"]["guest"] == name), (["100", "200"], True))

    def test_the_manuals_proxy_gives_tls(self):
        def is_listening():
            self.assertIsNone(proxy.poll(), (place / "log").read_text())
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        place, (usr, begin) = pathlib.Path(self.folder()), unpacked.programs("caddy")
        recipe, = re.findall(r"```caddyfile\n(.*?)```",
                             pathlib.Path(ROOT, "docs/object-applications.md").read_text(), re.S)
        host = recipe.split()[0]
        with socket.create_server(("127.0.0.1", 0)) as reserved:
            port = reserved.getsockname()[1]
        output("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", f"/CN={host}",
               "-addext", f"subjectAltName=DNS:{host}", "-keyout", place / "key.pem",
               "-out", place / "cert.pem")
        # These options only keep it on loopback, and away from other ports and hosts.
        (place / "Caddyfile").write_text(
            f"{{\nadmin off\nauto_https off\ndefault_bind 127.0.0.1\nhttps_port {port}\n}}\n"
            + recipe.replace("/etc/caddy", str(place)).replace("127.0.0.1:8080", self.address))
        proxy = self.enterContext(subprocess.Popen(
            [*begin, f"{usr}/bin/caddy", "run"], cwd=place, env={"HOME": str(place)},
            stderr=self.enterContext(open(place / "log", "w"))))
        self.addCleanup(proxy.kill)
        wait_until(is_listening, "Caddy listens")
        way = (f"https://{host}/hotel/reserve", "--cacert", place / "cert.pem",
               "--connect-to", f"::127.0.0.1:{port}", "-H", "Idempotency-Key: 1")
        first = self.curl(stay(7), *way)
        self.assertEqual((first[0]["stay"]["room"], first[1]), (7, ["200"]))
        self.assertEqual(self.curl(stay(7), *way), first)
        self.assertEqual(self.curl(stay(8), *way, token="x")[1], ["401"])
