"""Runs the commands of a manual page as printed, and compares their output with the page.

In a block fenced as `console`, a line that starts with "$ " is a command, and the lines below it
are its output. Any number matches any other, and `...` matches any text. A fenced block after
"Save this as `NAME`:" is a file. One bash runs all commands, in an empty directory in which
`build`, `docs` and `objects` are this repository's, with `eidolon` in PATH.
"""
import collections
import contextlib
import glob
import os
import re
import signal
import subprocess

from lab import DEGRADED, EIDOLON, OK, ROOT, Cluster

DEADLINE_S = 900  # for a whole page
END = "end of a command, exit status "

Step = collections.namedtuple("Step", "command shown output status")


def commands(text):
    """Each command of the page, with the output that the page shows for it."""
    for block in re.findall(r"^```console\n(.*?)^```$", text, re.M | re.S):
        for part in re.split(r"^\$ ", block, flags=re.M)[1:]:
            command, _, shown = part.partition("\n")
            yield command, shown


def files(text):
    """The name and the content of each file of the page."""
    return re.findall(r"Save this as `(.*?)`:\n\n```\w*\n(.*?)^```$", text, re.M | re.S)


def matches(shown, output):
    pattern = ".*".join(re.sub(r"\d+", r"\\d+", re.escape(part))
                        for part in re.split(r"\.\.\.\n?", shown))
    return re.fullmatch(pattern, re.sub(r" +$", "", output, flags=re.M), re.S) is not None


def run_script(script, directory):
    """All that the script printed. It stops at the deadline."""
    path = os.path.dirname(EIDOLON) + os.pathsep + os.environ["PATH"]
    # A file, as background processes would hold a pipe open.
    with open(os.path.join(directory, "output"), "w+", errors="replace") as output:
        shell = subprocess.Popen(["bash", "-c", script], cwd=directory, stdin=subprocess.DEVNULL,
                                 stdout=output, stderr=output, start_new_session=True,
                                 env={**os.environ, "PATH": path, "no_proxy": "127.0.0.1"})
        try:
            shell.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            pass  # the caller names the command that did not end
        finally:
            with contextlib.suppress(ProcessLookupError):  # background jobs, too
                os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()
        output.seek(0)
        return output.read()


def run(test, page, varying=()):
    """Run `page`, a path in the repository, for the lab.TestCase `test`, and return its Steps.

    Each command must succeed; `eidolon status` may report a degraded cluster. The output of
    commands that start with one of `varying` is not compared."""
    with open(os.path.join(ROOT, page)) as file:
        text = file.read()
    directory = test.folder()
    for name in "build", "docs", "objects":
        os.symlink(os.path.join(ROOT, name), os.path.join(directory, name))
    for name, content in files(text):
        with open(os.path.join(directory, name), "w") as file:
            file.write(content)

    def remove_clusters():
        for found in glob.glob(os.path.join(directory, "*", "cluster")):
            test.remove_cluster(Cluster(os.path.dirname(found)))
    test.addCleanup(remove_clusters)

    wanted = list(commands(text))
    script = "".join(f'{command}\ns=$?; echo "{END}$s"; [ $s = {OK} -o $s = {DEGRADED} ] || exit\n'
                     for command, _ in wanted)
    *parts, rest = re.split(END + r"(\d+)\n", run_script(script, directory))
    steps = [Step(command, shown, output, int(status))
             for (command, shown), output, status in zip(wanted, parts[::2], parts[1::2])]
    for step in steps:
        told = f"{page}: $ {step.command}\n{step.output}the page shows:\n{step.shown}"
        allowed = (OK, DEGRADED) if step.command.startswith("eidolon status") else (OK,)
        test.assertIn(step.status, allowed, told)
        test.assertTrue(step.command.startswith(varying) or matches(step.shown, step.output), told)
    if len(steps) < len(wanted):
        test.fail(f"{page}: $ {wanted[len(steps)][0]}\n{rest}did not end")
    return steps
