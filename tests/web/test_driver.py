"""The start of chromedriver."""

import contextlib
import resource
import shutil
import socket
import unittest
from unittest import mock

import chromium
from sets import slow

BOUND_PORTS = 4000
STARTS = 20  # with --port=0, one start in four fails beside so many ports


@slow
class Start(unittest.TestCase):
    @unittest.skipUnless(all(chromium.find_browser()), "no chromium and chromedriver here")
    def test_it_starts_beside_many_ports_that_are_bound_for_ipv4_only(self):
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        with contextlib.ExitStack() as sockets:
            for _ in range(min(BOUND_PORTS, limits[1] - 100)):
                sockets.enter_context(socket.socket()).bind(("127.0.0.1", 0))
            for _ in range(STARTS):
                driver, port = chromium.start_driver()
                with driver:
                    socket.create_connection(("127.0.0.1", port)).close()

    def test_a_driver_that_exits_is_reported_with_its_output(self):
        with mock.patch("chromium.find_browser", return_value=(None, shutil.which("sleep"))):
            with self.assertRaisesRegex(AssertionError, r"exited with status 1\n.*--port="):
                chromium.start_driver()
