"""mosquitto, for tests of the world's MQTT client: the broker, and its own two clients.

The broker is unpacked and not installed, as Debian starts one that is. Its clients are installed.
"""

import os
import random
import subprocess
import tempfile

import unpacked
from processes import Process, wait_for

DEADLINE_S = float(os.environ.get("WORLD_TEST_DEADLINE_S", "300"))
PORTS = range(20000, 32000)  # Linux gives none of them to a client by itself

CONFIGURATION = """user root
log_type all
log_dest file {folder}/log
log_dest stderr
persistence true
persistence_location {folder}/
listener {port} 127.0.0.1
"""


class Broker:
    """On a port of 127.0.0.1, which it keeps when it is started again. `password`: of the user
    `tank`, who alone may connect; None: everybody may."""

    def __init__(self, password=None):
        self.usr, self.begin = unpacked.programs("mosquitto")
        self.folder = tempfile.TemporaryDirectory(prefix="mosquitto.")
        self.settings = "allow_anonymous true\n"
        if password is not None:
            self.settings = f"password_file {self.path('users')}\n"
            self.write("users", f"tank:{password}\n")
            os.chmod(self.path("users"), 0o600)
            encrypt = [*self.begin, os.path.join(self.usr, "bin", "mosquitto_passwd"), "-U"]
            subprocess.run([*encrypt, self.path("users")], check=True)
        self.process, self.clients = None, []
        while self.process is None:
            self.port = random.SystemRandom().choice(PORTS)
            try:
                self.start()
            except AssertionError as error:
                if "Address already in use" not in str(error):  # by another program
                    raise

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def write(self, name, text):
        with open(self.path(name), "w") as file:
            file.write(text)

    def log(self):
        if not os.path.exists(self.path("log")):
            return ""
        with open(self.path("log")) as file:
            return file.read()

    def start(self):
        begin = CONFIGURATION.format(folder=self.folder.name, port=self.port)
        self.write("configuration", begin + self.settings)
        starts = self.log().count(" running")
        command = [*self.begin, os.path.join(self.usr, "sbin", "mosquitto")]
        process = Process([*command, "-c", self.path("configuration")])
        wait_for(process, lambda: self.log().count(" running") > starts, "mosquitto runs",
                 DEADLINE_S)
        self.process = process

    def end(self):
        """In order: it keeps what it promised."""
        process, self.process = self.process, None
        if process is not None:
            process.terminate()
            process.wait(DEADLINE_S)

    def remove(self):
        for client in self.clients:
            client.kill()
            client.wait()
        self.end()
        self.folder.cleanup()

    # --- its clients

    def command(self, name, *options):
        return [f"mosquitto_{name}", "-h", "127.0.0.1", "-p", str(self.port), "-q", "1", *options]

    def publish(self, topic, *messages, options=()):
        """Returns when the broker has them all."""
        command = self.command("pub", "-t", topic, "-l", *options)
        lines = "".join(f"{message}\n" for message in messages)
        subprocess.run(command, input=lines, text=True, check=True, timeout=DEADLINE_S)

    def retained(self, topic):
        """What the broker keeps of a topic; None: nothing."""
        command = self.command("sub", "-t", topic, "-C", "1", "-W", "1")
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
        return done.stdout.rstrip("\n") if done.returncode == 0 else None

    def subscribe(self, topic):
        """A function that tells which messages have come from now on. The broker keeps them while
        it is ended."""
        name = f"reader-{len(self.clients)}"
        with open(self.path(name), "w") as file:
            command = ["stdbuf", "-oL", *self.command("sub", "-t", topic, "-i", name, "-c")]
            self.clients.append(Process(command, stdout=file))
        wait_for(self.clients[-1], lambda: f"Sending SUBACK to {name}" in self.log(),
                 f"{name} reads {topic}", DEADLINE_S)

        def messages():
            with open(self.path(name)) as file:
                return file.read().splitlines()

        return messages
