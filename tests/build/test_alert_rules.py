"""The alert rules that the package ships, under `promtool test rules`."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import unpacked
from sets import slow

ROOT = Path(__file__).resolve().parents[2]
RULES = ROOT / "docs/examples/prometheus/eidolon.rules.yml"
CLUSTER = 'cluster="plant",cluster_id="1"'

# A sample a minute, in promtool's notation: `1x9` is ten times 1, and `_` is none.
HEALTHY = {
    "status_timestamp_seconds": "0+60x1600",
    'state state="ok"': "1x1600",
    'state state="degraded"': "0x1600",
    'state state="no-quorum"': "0x1600",
    'condition node="1",kind="two-leaders"': "0x1600",
    "operation_running": "0x1600",
    "world_failed_services": "0x1600",
    "world_failed_alarms": "0x1600",
    'task_failing task="fill"': "0x1600",
    'task_overdue task="fill"': "0x1600",
    'task_failures_total task="fill"': "7x1600",
    "control_alarms": "0x1600",
    "last_backup_age_seconds": "3600x1600",
    "oldest_restore_point_age_seconds": "90000x1600",
    'host_free_bytes node="1"': "20000000000x1600",
}
# Forty minutes of restarts, with a sample in the switchover, and a last node that catches up.
UPGRADE = {
    "operation_running": "0x4 1x39 0x30",
    'state state="ok"': "1x4 0x41 1x30",
    'state state="degraded"': "0x4 1x29 0 1x10 0x30",
    'state state="no-quorum"': "0x34 1 0x40",
    'condition node="1",kind="kernel-trial"': "0x9 1x9 0x50",
    'condition node="1",kind="link-flapping"': "0x9 1x29 0x30",
    'condition node="1",kind="task-overdue"': "0x35 1 0x40",
    'task_overdue task="fill"': "0x34 stale 1 0x40",
    "last_backup_age_seconds": "3600x9 stale _x9 3600x60",
}


@slow
class Alerts(unittest.TestCase):
    def assertFires(self, alerts, changes, minutes=(20,), others=()):
        """With these series instead of the healthy ones, exactly `alerts` fire at each time."""
        series = []
        for key, values in {**HEALTHY, **changes}.items():
            name, _, labels = key.partition(" ")
            series.append({"series": f"eidolon_{name}{{{CLUSTER},{labels}}}", "values": values})
        expected = [{"labels": f'{{alertname="Eidolon{name}"}}', "value": 1} for name in alerts]
        checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                   "eval_time": f"{minute}m", "exp_samples": expected} for minute in minutes]
        test = {"interval": "1m", "input_series": [*series, *others], "promql_expr_test": checks}
        usr, begin = unpacked.programs("promtool")
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump({"rule_files": [str(RULES)], "tests": [test]}, file)
            file.flush()
            result = subprocess.run([*begin, f"{usr}/bin/promtool", "test", "rules", file.name],
                                    text=True, capture_output=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_alerts_healthy_cluster_fires_none(self):
        self.assertFires([], {}, (20, 1550))

    def test_alerts_rolling_upgrade_fires_none(self):
        self.assertFires([], UPGRADE, range(70))

    def test_alerts_same_faults_without_an_upgrade_fire(self):
        self.assertFires(["Degraded", "Condition"], {**UPGRADE, "operation_running": "0x70"}, [30])

    def test_alerts_upgrade_hides_no_outage_and_no_danger_to_data(self):
        self.assertFires(["Down"], {**UPGRADE, 'state state="no-quorum"': "0x9 1x30"})
        self.assertFires(["Condition"],
                         {**UPGRADE, 'condition node="1",kind="two-leaders"': "0x9 1x30"})

    def test_alerts_upgrade_of_a_namesake_hides_nothing(self):
        namesake = {"series": 'eidolon_operation_running{cluster="plant",cluster_id="2"}',
                    "values": "1x30"}
        self.assertFires(["Degraded"], {'state state="degraded"': "1x30"}, others=[namesake])

    def test_alerts_each_fault_fires_its_own(self):
        faults = [
            ("OperationStuck", "operation_running", "1x130", 125),
            ("ServiceFailed", "world_failed_services", "_x9 1x20", 20),
            ("TaskFailing", 'task_failing task="fill"', "0x9 1x20", 20),
            ("TaskFailing", 'task_failures_total task="fill"', "7x14 8x20", 20),
            ("AlarmFailed", "world_failed_alarms", "0x9 1x20", 20),
            ("TaskOverdue", 'task_overdue task="fill"', "0x9 1x20", 20),
            ("ControlAlarm", "control_alarms", "0x9 2x20", 20),
            ("BackupOld", "last_backup_age_seconds", "90000+60x70", 65),
            ("BackupOld", "last_backup_age_seconds", "_x70", 65),
            ("HistoryShort", "oldest_restore_point_age_seconds", "600x1600", 1550),
            ("HostSpaceLow", 'host_free_bytes node="1"', "1000x30", 20),
            ("MetricsStale", "status_timestamp_seconds", "0x30", 20),
            ("MetricsAbsent", "status_timestamp_seconds", "_x30", 20),
        ]
        for alert, key, values, minute in faults:
            with self.subTest(alert, series=key):
                self.assertFires([alert], {key: values}, [minute])

    def test_alerts_name_only_metrics_and_conditions_that_the_command_has(self):
        sources = [*ROOT.glob("cluster-sim/command/status/*.c"), ROOT / "include/condition.h"]
        known = set(re.findall(r'"([a-z_-]+)"', "".join(path.read_text() for path in sources)))
        rules = RULES.read_text()
        kinds = "|".join(re.findall(r'kind[=!]~"(.*?)"', rules)).split("|")
        for pattern in re.findall(r"eidolon_\w+", rules) + kinds:
            self.assertTrue(any(re.fullmatch(pattern, name) for name in known), pattern)
