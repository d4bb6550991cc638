"""Scans that do not return: what ends them, and that nobody has to do more for it."""

from sets import slow
from test_control import COPIES, TANK, ControlTest

SAFE = "def hold(t): tank.outputs[0] = 7\n"
HANGS = {
    "a loop": "while True: pass",
    "a loop that catches everything": "while True:\n        try: 1 // 0\n        except: pass",
    "a wait": "lock.acquire()",
    "a sleep": "__import__('time').sleep(1e9)",
}
LOCK = "lock = __import__('_thread').allocate_lock(); lock.acquire()\n"


class HangTest(ControlTest):
    def hang(self, how, options=""):
        """Let a scan hang amid its work, and another task wait for its turn."""
        self.run_source(
            TANK + SAFE + LOCK + "begun, others = [], []\n"
            f"@control.task(20{options})\ndef scan(t):\n"
            f"    tank.outputs[0] = 1\n    begun.append(1)\n    {how}\n"
            "@control.task(20)\ndef other(t): others.append(1)"
        )
        self.wait_value("len(begun) > 0")

    @slow
    def test_scan_that_does_not_return_is_ended_by_its_limit_and_safe_runs(self):
        for name, how in HANGS.items():
            with self.subTest(name):
                self.hang(how, ", safe=hold, limit_ms=50")
                self.wait_value("len(begun) > 1 and len(others) > 1")
                self.assertEqual(self.modbus().read_input_registers(0, 1).registers, [7])
                status = self.status()
                self.assertEqual((status["state"], status["runs"]), ("safe", 0))
                self.assertRegex(status["error"], r"line \d+, in scan\n(.|\n)*TimeoutError: it had")
                self.run_source("scan.stop()")
                self.setUp()

    def test_good_program_that_is_sent_ends_it_and_all_goes_on(self):
        for name, how in HANGS.items():
            with self.subTest(name):
                self.hang(how)
                self.run_source(
                    "@control.task(20)\ndef scan(t): tank.outputs[0] = 3\n"
                    "@control.task(20)\ndef other(t): others.append(1)"
                )
                self.world.command("forward 3000")  # what a scan may take at such a moment
                self.wait_value("tank.outputs[0], len(others) > 1", "(3, True)")
                self.assertEqual(self.status()["state"], "runs")
                self.setUp()

    @slow
    def test_good_program_under_another_name_ends_it_too(self):
        # It hangs in its first scan or in a later one, just now or for longer than it may.
        for scans, hung_ms in ((1, 0), (4, 0), (4, 4000)):
            with self.subTest(scans=scans, hung_ms=hung_ms):
                begin = TANK + "@control.task(20)\n"
                end = "(t):\n    tank.outputs[0] = 3\n    "
                self.run_source(
                    f"begun, others = 0, []\n{begin}def scan{end}global begun; begun += 1\n"
                    f"    while begun >= {scans}: pass"
                )
                self.wait_value("begun", str(scans))
                self.world.command(f"forward {hung_ms}")
                good = f"{begin}def control_loop{end}others.append(1)\nprint('defined')"
                client = self.world.start_exec(good)
                self.addCleanup(client.close)
                client.expect("defined")
                self.world.command("forward 3000")  # what a scan may take at such a moment
                self.assertIn(b"task scan has ended", client.read_to_end())
                self.world.command("forward 3000")  # it may have begun another meanwhile
                self.wait_value("len(others) > 9")
                self.assertEqual(self.status()["state"], "stopped")
                self.setUp()

    def test_task_that_hangs_can_be_stopped(self):
        self.hang("while True: pass")
        self.run_source("scan.stop()")
        self.world.command("forward 3000")
        self.wait_value("len(others) > 1")

    def test_scan_that_begins_just_after_its_task_was_stopped_is_ended_too(self):
        self.run_source(
            TANK + "hangs, others = False, []\n"
            "@control.task(20)\ndef scan(t):\n    while hangs: pass\n"
            "@control.task(20)\ndef other(t): others.append(hangs)\n"
            "def stop_late(account=scan._account):\n"
            "    global hangs; account(); scan.stop(); hangs = True\n"
            "scan._account = stop_late"
        )
        self.wait_value("hangs")
        self.world.command("forward 3000")
        self.wait_value("others.count(True) > 1")
        self.assertIn("TimeoutError", self.status()["error"])

    def test_time_in_which_the_world_stood_is_not_the_scans(self):
        self.run_source(
            TANK + LOCK + "begun = []\n@control.task(60000, limit_ms=50000)\n"
            "def scan(t):\n    begun.append(1)\n    lock.acquire()"
        )
        self.wait_value("len(begun) > 0")
        self.world.rest()
        self.world.command("stand 100000")
        self.world.rest()
        self.run_source("lock.release()")
        self.wait_value("scan.runs, scan.failed", "(1, 0)")

    def test_threads_have_names_by_which_people_find_them(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source("import eidolon")
        names = "sorted([t['runs'] for t in eidolon.threads() if t['kind'] == 'thread'])"
        self.assertEqual(self.world.value(names), "['modbus server 502', 'task scan']")
