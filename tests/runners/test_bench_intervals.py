"""The benchmarks' intervals enclose a known truth in about 95 % of simulated runs."""

import pathlib
import random
import runpy
import statistics
import types
import unittest

PATH = pathlib.Path(__file__).resolve().parents[1] / "bench/intervals.py"
intervals = types.SimpleNamespace(**runpy.run_path(str(PATH)))


class Intervals(unittest.TestCase):
    def assert_coverage(self, encloses):
        source = random.Random(1)
        share = statistics.fmean(encloses(source) for _ in range(1000))
        self.assertTrue(0.935 <= share <= 0.985, share)

    def test_the_median_of_skewed_ratios(self):
        def encloses(source):
            low, high = intervals.median_interval([source.lognormvariate(0, 1) for _ in range(20)])
            return low <= 1 <= high
        self.assert_coverage(encloses)

    def test_the_mean_of_measurements_that_differ_in_level_and_noise(self):
        def encloses(source):
            groups = [[source.gauss(level, 0.1 + abs(level) / 10) for _ in range(3)]
                      for level in range(-4, 5)]
            mean = statistics.fmean(map(statistics.fmean, groups))
            return abs(mean) <= intervals.mean_margin(groups)
        self.assert_coverage(encloses)

    def test_more_rounds_give_a_measurement_no_more_weight(self):
        self.assertEqual(intervals.describe_mean([[2] * 9, [0.5] * 2]),
                         "geometric mean 1.000 (1.000 to 1.000)")

    def test_one_round_has_no_interval(self):
        self.assertEqual(intervals.describe_mean([[4], [1, 1]]), "geometric mean 2.000")
