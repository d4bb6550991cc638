"""The pool of worker processes."""

import os
import threading
import unittest

from workers import run_in_workers


def process_of(leaves_thread):
    if leaves_thread:
        threading.Thread(target=threading.Event().wait, daemon=True).start()
    return os.getpid()


class WorkersTest(unittest.TestCase):
    def test_a_process_is_reused_until_an_item_leaves_a_thread(self):
        results = run_in_workers(process_of, [False, True, False], 1)
        first, second, third = (process for _, process in results)
        self.assertEqual(first, second)
        self.assertNotEqual(second, third)
