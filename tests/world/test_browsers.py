"""A web page can send its reader's browser to any port of this machine: none of it is run."""

from world import WorldTest

BODY = "\r\nroot.taken = True\r\n"


class BrowserTest(WorldTest):
    def assert_untaken(self):
        self.assertEqual(self.world.value("hasattr(root, 'taken')"), "False")

    def test_request_of_a_browser_runs_nothing(self):
        for line in ("POST / HTTP/1.1", "GET /chat HTTP/1.1", "OPTIONS /" + "x" * 500):
            with self.subTest(line[:10]):
                request = line + "\r\nHost: 127.0.0.1:7000\r\n" + BODY
                client = self.world.connect(first=request.encode())
                self.assertRegex(client.read_to_end(), b"^HTTP/1.1 403 ")
                self.assert_untaken()

    def test_request_that_comes_in_pieces_runs_nothing(self):
        client = self.world.connect(first=b"POST / HTTP/1.1\r\nHost: 127.0.0.1:7000\r\n")
        client.expect("403")
        try:
            client.send(BODY)
        except ConnectionError:
            pass  # it is closed already
        self.world.rest()
        self.assert_untaken()
