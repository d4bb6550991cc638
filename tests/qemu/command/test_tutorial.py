"""The commands of docs/tutorial.md, run as printed."""

import transcript
from lab import TestCase
from sets import on_qemu, release

# Their output depends on the election, on the time, and on whether this machine has KVM.
VARYING = tuple(f"eidolon {command}" for command in (
    "create", "start", "status", "events", "history", "rewind"))


@on_qemu
@release
class Tutorial(TestCase):
    def test_tutorial_as_printed_keeps_the_count_through_all_faults(self):
        steps = transcript.run(self, "docs/tutorial.md", VARYING)
        counts = [step for step in steps if step.command.endswith("count")]
        self.assertGreater(len(counts), 3)
        self.assertEqual([step.output for step in counts], [step.shown for step in counts])
        _, after_kill = (step.output for step in steps if step.command.startswith("eidolon status"))
        self.assertRegex(after_kill, r"(?m)^\d +down ")
        self.assertRegex(after_kill, r"(?m)^\d +up +leader ")
