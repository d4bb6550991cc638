"""One conversation with the world for each kind of client, all on connections that stay open.

Each kind is a function `(test, cluster)` that connects and returns `ask`.
`ask(n)` makes the n-th request. The world counts the requests itself, so an answer other than n
shows that a request was lost or executed twice, or that an answer was repeated. Nothing reconnects.
A cluster takes each kind once.
"""

import http.client
import json
import os
import subprocess
import tempfile
from concurrent import futures

import browser_clients
import programs
import ssh_clients
from faults import ANSWER_S
from lab import EIDOLON, wait_until
from mqtt_broker import Broker

HTTP_PORT = 8080
FILE_BYTES = 8192
PROMPT_COUNTER = "import itertools; n = map('<{}>'.format, itertools.count(1)).__next__"
SHELL_COUNTER = "n=0; while read -r line; do n=$((n + 1)); echo $n $line; done"

# NO-TEAR: a world that resumed with pages of two epochs would show two numbers in them.
PYTHON_COUNTER = """
import struct, sys
pages = bytearray(16 * 4096)
for number, line in enumerate(sys.stdin, 1):
    found = {struct.unpack_from("I", pages, at)[0] for at in range(0, len(pages), 4096)}
    for at in range(0, len(pages), 4096):
        struct.pack_into("I", pages, at, number)
    print(*(before + 1 for before in found), line.strip(), flush=True)
"""

# Run once in a cluster: a web server that counts the requests of each connection.
WEB_SERVER = f"""
import itertools, socket, _thread

def answer_http(connection):
    numbers = itertools.count(1)
    with connection, connection.makefile("rb") as lines:
        for line in lines:
            if line.startswith(b"GET "):
                body = b"%d %s" % (next(numbers), line.split()[1])
            elif line == b"\\r\\n":
                head = b"HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n" % len(body)
                connection.sendall(head + body)

def serve_http(listener):
    while True:
        _thread.start_new_thread(answer_http, (listener.accept()[0],))
{programs.serve("serve_http", HTTP_PORT)}
"""

# MQTT 3.1.1 with QoS 0 and short packets: only TCP keeps a message from being lost or repeated.
MQTT_COUNTER = r"""
import itertools, socket, _thread

def answer_mqtt(port):
    broker = socket.socket()
    broker.connect(("10.77.0.2", port))
    packets, numbers = broker.makefile("rb"), itertools.count(1)

    def send(kind, body):
        broker.sendall(bytes([kind, len(body)]) + body)
    CONNECT, SUBSCRIBE, PUBLISH = 0x10, 0x82, 0x30
    send(CONNECT, b"\0\4MQTT\4\2\0\0\0\5plant")
    send(SUBSCRIBE, b"\0\1\0\3ask\0")
    while head := packets.read(2):
        body = packets.read(head[1])
        if head[0] == PUBLISH:
            send(PUBLISH, b"\0\6answer%d %s" % (next(numbers), body.removeprefix(b"\0\3ask")))
"""


def start(test, *command):
    """A program with pipes to its input and from its output, which ends with the test."""
    errors = tempfile.TemporaryFile()
    test.addCleanup(errors.close)
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=errors, bufsize=0)
    process.error_file = errors
    test.addCleanup(process.communicate)
    test.addCleanup(process.kill)
    return process


def read_line(process):
    line = process.stdout.readline()
    if not line:
        process.error_file.seek(0)
        raise AssertionError(f"{process.args} ended: {process.error_file.read()}")
    return line


def by_lines(test, *command):
    process = start(test, *command)

    def ask(number):
        process.stdin.write(b"request %d\n" % number)
        test.assertEqual(read_line(process), b"%d request %d\n" % (number, number))
    return ask


def ssh_config(cluster):
    path = f"{cluster.directory}.ssh"
    if not os.path.exists(path):  # another client may be reading it
        with open(path, "w") as file:
            file.write(cluster.command("ssh", "--config"))
    return path


def attach(test, cluster):
    """Python's prompt, at a terminal."""
    cluster.execute(PROMPT_COUNTER, "typing")
    terminal = ssh_clients.Terminal([EIDOLON, "attach", cluster.directory, "--session", "typing"])
    test.addCleanup(terminal.close)
    terminal.expect(">>> ")

    def ask(number):
        terminal.send("n()\r")
        test.assertEqual(int(terminal.expect(r"<(\d+)>")[1]), number)
    return ask


def shell(test, cluster):
    return by_lines(test, EIDOLON, "shell", cluster.directory, "--", "sh", "-c", SHELL_COUNTER)


def python(test, cluster):
    return by_lines(test, EIDOLON, "exec", cluster.directory, "--session", "lines", PYTHON_COUNTER)


def ssh(test, cluster):
    return by_lines(test, "ssh", "-F", ssh_config(cluster), "root@eidolon", SHELL_COUNTER)


def sftp(test, cluster):
    """Each request copies a new file to the world and back."""
    process = start(test, "sftp", "-q", "-b", "-", "-F", ssh_config(cluster), "root@eidolon")
    sent, back = f"{cluster.directory}.sent", f"{cluster.directory}.back"

    def ask(_number):
        data = os.urandom(FILE_BYTES)
        with open(sent, "wb") as file:
            file.write(data)
        process.stdin.write(f"@put {sent} /tmp/copy\n@get /tmp/copy {back}\n@pwd\n".encode())
        test.assertIn(b"Remote working directory", read_line(process))
        with open(back, "rb") as file:
            test.assertEqual(file.read(), data)
    return ask


def one_http_connection(test, address):
    """It does not connect again."""
    connection = http.client.HTTPConnection(*address)
    connection.connect()
    connection.auto_open = False
    test.addCleanup(connection.close)
    return connection


def web(test, cluster):
    """HTTP through a port forward."""
    connection = one_http_connection(test, cluster.address(HTTP_PORT))

    def ask(number):
        connection.request("GET", f"/{number}")
        test.assertEqual(connection.getresponse().read(), b"%d /%d" % (number, number))
    return ask


def desktop(test, cluster):
    """The desktop's WebSocket, as its page uses it."""
    cluster.execute("import itertools\nroot.count = lambda n=itertools.count(1): next(n)")
    socket = browser_clients.admitted(cluster.command("desktop")).open("/ws")
    test.addCleanup(socket.close)

    def ask(number):
        request = {"id": number, "op": "call", "path": ["count"], "arguments": []}
        socket.send(browser_clients.TEXT, json.dumps(request).encode())
        answer = json.loads(socket.receive()[1])
        test.assertEqual((answer["id"], int(answer["value"])), (number, number))
    return ask


def mqtt(test, cluster):
    """Here the world is the client: it connects to a Mosquitto on this machine."""
    broker = Broker()
    test.addCleanup(broker.remove)
    answers = broker.subscribe("answer")
    cluster.execute(f"{MQTT_COUNTER}\n_thread.start_new_thread(answer_mqtt, ({broker.port},))")
    wait_until(lambda: "Sending SUBACK to plant\n" in broker.log(), "the world subscribes")
    sender = start(test, *broker.command("pub", "-t", "ask", "-l"))

    def ask(number):
        sender.stdin.write(b"request %d\n" % number)
        wait_until(lambda: len(answers()) >= number, "the answer", ssh_clients.DEADLINE_S)
        test.assertEqual(answers()[number - 1:], [f"{number} request {number}"])
        test.assertEqual(broker.log().count(" as plant ("), 1, "connections of the world")
    return ask


ALL = (attach, shell, python, ssh, sftp, web, desktop, mqtt)


class Conversations:
    """All kinds, each in a thread. They ask only in the rounds that a test begins, so a slow
    machine gets no more work than a fast one."""

    def __init__(self, test, cluster):
        self.rounds = 0
        self.pending = {}
        self.clients = [(kind.__name__, kind(test, cluster), futures.ThreadPoolExecutor(1))
                        for kind in ALL]

    def begin_round(self):
        """Each makes one more request when its earlier ones are answered. Returns their futures."""
        self.rounds += 1
        begun = {thread.submit(ask, self.rounds): f"request {self.rounds} of {name}"
                 for name, ask, thread in self.clients}
        self.pending.update(begun)
        return begun

    def wait_answers(self):
        done, late = futures.wait(self.pending, ANSWER_S, futures.FIRST_EXCEPTION)
        for future, what in self.pending.items():
            if future in done and future.exception():
                raise AssertionError(f"{what} failed") from future.exception()
        if late:
            raise AssertionError(f"no answer to {sorted(self.pending[each] for each in late)}")
        self.pending.clear()
