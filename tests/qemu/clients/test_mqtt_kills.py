"""Messages and commands by MQTT, while the machines behind a program die (GATE).

The broker and its clients are mosquitto's. The world's connection must outlive each death.
"""

import subprocess

from lab import wait_until
from mqtt_broker import Broker
from scenario import Scenario
from sets import release

DEATHS = 3
BATCHES_A_DEATH = 6  # of ten commands

PROGRAM = """
import control
taken, told = [], 0
site = control.mqtt("10.77.0.2", client="plant", port=%d)
moves = site.commands("plant/moves")
@control.task(100)
def scan(t):
    global told
    taken.extend(moves.take())
    site.report("plant/taken", len(taken))
    for _ in range(3):
        told += 1
        site.publish("plant/events", told)
"""


@release
class MqttKills(Scenario):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker()
        cls.addClassCleanup(cls.broker.remove)
        super().setUpClass()

    def test_hosts_die_and_each_message_and_command_arrives_once_in_order(self):
        events = self.broker.subscribe("plant/events")
        self.cluster.execute(PROGRAM % self.broker.port)
        # A broker drops what comes for a topic that nobody reads yet.
        wait_until(lambda: "Sending SUBACK to plant\n" in self.broker.log(), "the world reads")
        command = self.broker.command("pub", "-t", "plant/moves", "-l")
        sender = subprocess.Popen(command, stdin=subprocess.PIPE, text=True)
        self.addCleanup(sender.wait)
        self.addCleanup(sender.kill)
        sent = 0

        def send():
            nonlocal sent
            for sent in range(sent + 1, sent + 11):
                sender.stdin.write(f"{sent} step {sent}\n")
            sender.stdin.flush()

        for _ in range(DEATHS):
            host = self.cluster.wait_host()
            for batch in range(BATCHES_A_DEATH):
                send()
                if batch == BATCHES_A_DEATH // 2:
                    self.cluster.kill(host)
                    send()
                heard = len(events())
                wait_until(lambda: len(events()) > heard, "the program speaks")
            self.cluster.start_node(host)
            self.cluster.wait_ok()
        sender.stdin.close()
        wait_until(lambda: self.cluster.evaluate("len(taken)") >= sent, "all are taken")
        self.cluster.execute("scan.stop()")
        told = self.cluster.evaluate("told")
        wait_until(lambda: len(events()) >= told, "all events have come")

        self.assertEqual(
            self.cluster.evaluate("taken"), [f"step {number}" for number in range(1, sent + 1)]
        )
        self.assertEqual(events(), [str(number) for number in range(1, told + 1)])
        wait_until(lambda: self.broker.retained("plant/taken") == str(sent), "that is reported")
        self.assertEqual(self.cluster.evaluate("site.dropped"), {})
        self.assertEqual(self.broker.log().count(" as plant ("), 1, "connections of the world")
        status = self.cluster.evaluate("control.status()['scan']")
        self.assertEqual(status["takeovers"], DEATHS)
        print(f"{told} events and {sent} commands over {DEATHS} deaths; {status}")
