"""The examples of the pages about Python and objects, typed as they stand."""
import doctest
import os
import unittest

from world import TOP, World


class ManualTest(unittest.TestCase):
    def test_examples_print_what_the_manual_says(self):
        examples = []
        for name in "python.md", "objects.md", "object-applications.md":
            with open(os.path.join(TOP, "docs", name)) as page:
                examples += doctest.DocTestParser().get_examples(page.read())
        self.assertGreater(len(examples), 15)
        world = World()
        self.addCleanup(world.stop)
        client = world.session()
        for example in examples:
            before = client.taken
            client.send(example.source)
            if "\n" in example.source.strip():
                client.send("\n")  # ends a block
            client.expect(">>> $")
            said = client.received[before:client.taken].decode().removesuffix(">>> ")
            while said.startswith("... "):
                said = said[4:]
            checker = doctest.OutputChecker()
            if not checker.check_output(example.want, said, doctest.ELLIPSIS):
                difference = checker.output_difference(example, said, doctest.ELLIPSIS)
                self.fail(f">>> {example.source}{difference}")
