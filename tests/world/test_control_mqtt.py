"""The module `control` and an MQTT broker: mosquitto, with its own clients."""

from mqtt_broker import Broker
from sets import slow
from world import World, WorldTest, wait_until

SITE = """
import control
def connect(**options): return control.mqtt("10.0.2.2", port=%d, **options)
"""


class MqttTest(WorldTest):
    PASSWORD = None

    def setUp(self):
        self.broker = Broker(self.PASSWORD)
        self.addCleanup(self.broker.remove)
        self.world = World()
        self.addCleanup(self.world.stop)
        self.run_source(SITE % self.broker.port)

    def wait_subscribed(self, topic):
        wait_until(lambda: f"{topic} (QoS 1)" in self.broker.log(), f"{topic} is asked for")

    def wait_retained(self, topic, value):
        wait_until(lambda: self.broker.retained(topic) == value, f"{topic} is {value}")


class TellingTest(MqttTest):
    def test_value_is_retained_and_told_when_it_has_changed(self):
        came = self.broker.subscribe("tank/#")
        self.run_source(
            "site, level, scans = connect(), 41, 0\n@control.task(20)\ndef scan(t):\n"
            "    global scans\n    scans += 1\n    site.report('tank/level', level)"
        )
        self.wait_retained("tank/level", "41")
        self.wait_value("scans > 5", "True")
        self.run_source("level = 42.5")
        self.wait_retained("tank/level", "42.5")
        wait_until(lambda: len(came()) > 1, "both have come")
        self.assertEqual(came(), ["41", "42.5"])

    def test_each_message_of_a_scan_goes_out_once_and_in_order(self):
        came = self.broker.subscribe("tank/events")
        self.run_source(
            "site, told = connect(), 0\n@control.task(20)\ndef scan(t):\n    global told\n"
            "    if told < 900:\n        for told in range(told + 1, told + 301):\n"
            "            site.publish('tank/events', told)"
        )
        wait_until(lambda: len(came()) >= 900, "all have come")
        self.assertEqual(came(), [str(number) for number in range(1, 901)])
        self.assertEqual(self.world.value("site.dropped"), "{}")

    def test_scan_that_raises_tells_what_its_safe_function_says(self):
        came = self.broker.subscribe("tank/#")
        self.run_source(
            "site = connect()\ndef hold(t): site.report('tank/pump', False)\n"
            "@control.task(20, safe=hold)\ndef scan(t):\n"
            "    site.report('tank/pump', True)\n    site.publish('tank/events', 'on')\n    1 // 0"
        )
        wait_until(came, "something comes")
        self.wait_value("control.status()['scan']['failed'] > 3", "True")
        self.assertEqual(came(), ["false"])

    def test_last_will_is_told_when_the_program_ends_and_taken_back_when_it_runs(self):
        program = (
            "site = connect(will=('tank/runs', False))\n"
            "@control.task(20)\ndef scan(t): site.report('tank/runs', True)"
        )
        self.run_source(program)
        self.wait_retained("tank/runs", "true")
        self.run_source("import eidolon; eidolon.interrupt(site._thread)")
        self.wait_retained("tank/runs", "false")
        self.run_source(program)
        self.wait_retained("tank/runs", "true")

    def test_last_will_is_not_told_when_only_the_settings_change(self):
        came = self.broker.subscribe("tank/runs")
        self.run_source(
            "def run(**more): return connect(will=('tank/runs', False), client='tank', **more)\n"
            "site, scans = run(), 0\n@control.task(20)\ndef scan(t):\n"
            "    global scans\n    scans += 1\n    site.report('tank/runs', True)"
        )
        wait_until(came, "it runs")
        for bad_ms in (20000, 30000):
            told = len(came())
            self.run_source(f"run(bad_ms={bad_ms})")
            wait_until(lambda: len(came()) > told, "a new connection reports it again")
        self.assertNotIn("false", came())

    def test_broker_that_starts_again_gets_each_message_in_order(self):
        came = self.broker.subscribe("tank/events")
        self.run_source(
            "site, told = connect(), 0\n@control.task(20)\ndef scan(t):\n    global told\n"
            "    told += 1\n    site.publish('tank/events', told)"
        )
        for _ in range(3):
            before = len(came())
            wait_until(lambda: len(came()) > before, "messages come")
            self.broker.end()
            self.wait_value("site.quality == 'good'", "False")
            self.broker.start()
        self.run_source("scan.stop()")
        told = int(self.world.value("told"))
        wait_until(lambda: str(told) in came(), "the last one has come")
        numbers = [int(number) for number in came()]
        self.assertEqual(sorted(set(numbers)), list(range(1, told + 1)))
        firsts = list(dict.fromkeys(numbers))
        self.assertEqual(firsts, sorted(firsts))
        self.assertEqual(self.world.value("site.dropped"), "{}")


class ReadingTest(MqttTest):
    def setUp(self):
        super().setUp()
        self.run_source(
            "site, taken = connect(client='tank', bad_ms=600000), []\n"
            "level = site.value('tank/set', 500, low=0, high=1000)\n"
            "moves = site.commands('tank/moves')\n"
            "@control.task(20)\ndef scan(t): taken.extend(moves.take())"
        )
        self.wait_value("site.quality", "'good'")

    def test_value_changes_within_its_bounds_alone(self):
        self.assertEqual(self.world.value("level.value"), "500")
        self.broker.publish("tank/set", 600)
        self.wait_value("level.value", "600")
        self.broker.publish("tank/set", 1001, -1, "warm", "nan", "1e999", "5" * 100)
        self.wait_value("site.dropped.get('tank/set', [0])[0]", "6")
        self.broker.publish("tank/set", "1001")
        self.wait_value("site.dropped.get('tank/set')", "(7, '1001 is above 1000')")
        self.assertEqual(self.world.value("level.value"), "600")
        self.broker.publish("tank/set", "700.5")
        self.wait_value("level.value", "700.5")

    def test_first_value_says_what_is_taken(self):
        self.run_source("on, name = site.value('tank/on', False), site.value('tank/name', 'none')")
        self.broker.publish("tank/name", "größer")
        self.wait_value("name.value", "'größer'")
        self.broker.publish("tank/on", "ON")
        self.wait_value("on.value", "True")
        self.broker.publish("tank/on", "perhaps")
        self.wait_value("site.dropped.get('tank/on', [0])[0], on.value", "(1, True)")

    def test_numbered_command_is_taken_once_and_an_older_one_is_refused(self):
        self.broker.publish("tank/moves", "1 open", "2 close", "2 close", "1 open", "open", "3 up")
        self.wait_value("taken[-1:]", "['up']")
        self.assertEqual(self.world.value("taken, moves.number"), "(['open', 'close', 'up'], 3)")
        self.assertEqual(self.world.value("site.dropped['tank/moves'][0]"), "2")

    def test_command_at_which_scans_raise_is_dropped_and_told(self):
        self.run_source(
            "import json\nrecipes, cooked = site.commands('tank/recipes'), []\n"
            "@control.task(20)\ndef cook(t):\n"
            "    for text in recipes.take(): cooked.append(json.loads(text)['a'])"
        )
        self.wait_subscribed("tank/recipes")
        self.broker.publish("tank/recipes", '1 {"a": 4', '2 {"a": 5}')
        self.wait_value("cooked", "[5]")
        self.assertEqual(
            self.world.value("control.status()['! DROPPED'], site.dropped['tank/recipes'][0]"),
            "({'tank/recipes': '{\"a\": 4'}, 1)",
        )

    def test_retained_command_is_not_taken_later(self):
        self.broker.publish("tank/pump", "1 on", options=["-r"])
        self.run_source("pump = site.commands('tank/pump')")
        self.wait_value("site.dropped.get('tank/pump', [0])[0]", "1")
        self.assertEqual(self.world.value("pump.take()"), "[]")

    def test_commands_without_a_number_are_all_taken(self):
        self.run_source(
            "pump = site.commands('tank/pump', numbered=False)\n"
            "@control.task(20)\ndef scan(t): taken.extend(pump.take())"
        )
        self.wait_subscribed("tank/pump")
        self.broker.publish("tank/pump", "on", "on", "off")
        self.wait_value("taken", "['on', 'on', 'off']")

    def test_commands_wait_at_the_broker_for_a_client_that_is_away(self):
        self.run_source("control.outage.OUTAGE_MS = 600000")  # a busy machine makes no outage
        self.broker.end()
        self.wait_value("site.quality == 'good'", "False")
        self.world.command("hold")
        self.broker.start()
        commands = [f"{number} step {number}" for number in range(300)]
        self.broker.publish("tank/moves", *commands)
        self.world.command("release")
        self.wait_value("len(taken)", "300")
        self.assertEqual(self.world.value("taken[::100]"), "['step 0', 'step 100', 'step 200']")


class LoginTest(MqttTest):
    PASSWORD = "secret"

    @slow
    def test_wrong_password_is_told_and_another_one_tried_at_once(self):
        self.run_source("site = connect(user='tank', password='secrets')")
        self.wait_value("site.error", "'OSError: the broker refuses: not authorized'")
        self.run_source("assert connect(user='tank', password='secret') is site")
        self.run_source("@control.task(20)\ndef scan(t): pass")
        self.wait_value("site.quality, site.error", "('good', None)")
