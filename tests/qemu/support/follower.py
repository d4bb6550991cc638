"""A command that runs beside its test, such as `log -f`."""

import os
import pathlib
import signal
import subprocess
import tempfile

import lab


class Follower:
    def __init__(self, test, *words, program=(lab.EIDOLON,), **options):
        self.path = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()), "output")
        with open(self.path, "wb") as output:
            self.process = test.enterContext(subprocess.Popen(
                [*program, *map(str, words)], stdin=subprocess.DEVNULL, stderr=output,
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
                **{"stdout": output, **options}))
        test.addCleanup(self.process.kill)

    def text(self):
        """With its errors."""
        return os.fsdecode(self.path.read_bytes())

    def expect(self, text):
        lab.wait_until(lambda: self.process.poll() is not None or text in self.text(), repr(text))
        assert text in self.text(), self.text()[-2000:]

    def end(self, number=None):
        if number is not None:
            self.process.send_signal(number)
        return self.process.wait(lab.DEADLINE_S)
