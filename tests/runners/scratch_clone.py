"""A git repository with a copy of the runners, for their own tests."""

import os
import shutil
import subprocess
import tempfile

from processes import wait_for

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
DEADLINE_S = 120
# In the place of tests/qemu/support/native.py, which needs a build.
NATIVE = """
from contextlib import nullcontext as nodes_for


def why_unused():
    return None


def is_used_by(tests):
    return False
"""


class ScratchClone:
    def __init__(self, test):
        folder = tempfile.TemporaryDirectory()
        test.addCleanup(folder.cleanup)
        self.root = folder.name
        # The run that these tests are part of must not reach into the copy.
        self.environment = {name: value for name, value in os.environ.items()
                            if name != "CI" and not name.startswith(("EIDOLON_", "GIT_"))}
        for name in ("runners", "support", "lint"):
            shutil.copytree(os.path.join(TESTS, name), self.path(f"tests/{name}"),
                            ignore=shutil.ignore_patterns("test_*", "__pycache__"))
        for runner in ("qemu", "unit"):
            os.makedirs(self.path(f"tests/{runner}"))
            shutil.copy(os.path.join(TESTS, runner, "run"), self.path(f"tests/{runner}"))
        self.write("tests/qemu/support/native.py", NATIVE)
        self.write(".gitignore", "build/\n__pycache__/\n")
        self.git("init")
        self.commit()

    def path(self, name):
        return os.path.join(self.root, name)

    def write(self, name, text, mode=0o644):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        with open(self.path(name), "w") as file:
            file.write(text)
        os.chmod(self.path(name), mode)

    def lines(self, name):
        with open(self.path(name)) as file:
            return file.read().splitlines()

    def git(self, *arguments):
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org",
                    "-c", "commit.gpgsign=false"]
        return subprocess.run(["git", *identity, *arguments], cwd=self.root, env=self.environment,
                              capture_output=True, text=True, check=True).stdout.strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "Change")
        return self.git("rev-parse", "HEAD")

    def start(self, program, *arguments, **variables):
        return subprocess.Popen([self.path(program), *arguments], cwd=self.root, text=True,
                                env={**self.environment, **variables},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, program, *arguments, **variables):
        """The program's exit status and output."""
        with self.start(program, *arguments, **variables) as process:
            try:
                output = process.communicate(timeout=DEADLINE_S)[0]
            finally:
                process.terminate()
        return process.returncode, output

    def wait_for(self, process, *names):
        wait_for(process, lambda: all(os.path.exists(self.path(name)) for name in names),
                 f"these exist: {names}", DEADLINE_S)
