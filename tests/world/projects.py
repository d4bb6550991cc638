"""A world in which the files of a project are run, as by `eidolon run`."""

import itertools
import textwrap

from world import WorldTest

PROJECT = "/programs/shop-1a2b"
APPLICATION = "import eidolon\neidolon.application()\n"
WRITE = """
import os
for path, text in %r.items():
    if text is None:
        os.remove(path)
        continue
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)
"""
UNCHANGED = "nothing to deploy: the application has this code\n"
numbers = itertools.count()


class ProjectTest(WorldTest):
    def write(self, files, project=PROJECT):
        """None deletes a file."""
        self.run_source(WRITE % {f"{project}/{name}": text and textwrap.dedent(text)
                                 for name, text in files.items()}, "files")

    def try_run(self, files, main="main.py", project=PROJECT, discard=()):
        """Returns the output, and whether it has failed. Its session has ended then."""
        self.write(files, project)
        name = f"run{next(numbers)}"
        options = f", discard={discard}" if discard else ""
        result = self.world.exec(f"__import__('eidolon').run('{project}/{main}'{options})", name)
        self.run_source(f"__import__('eidolon').stop('{name}')", "files")
        return result

    def deploy(self, files, **options):
        output, has_failed = self.try_run(files, **options)
        self.assertFalse(has_failed, output)
        return output

    def refused(self, files, *phrases, **options):
        output, has_failed = self.try_run(files, **options)
        self.assertTrue(has_failed, output)
        for words in phrases:
            self.assertIn(words, output)
        return output

    def check(self, expression, expected=True):
        self.assertEqual(self.world.value(expression), repr(expected))

    def call(self, path, method, *arguments):
        """As another process would."""
        return self.world.value(f"__import__('eidolon').connect({path!r}).{method}(*{arguments})")


def application(source):
    return APPLICATION + textwrap.dedent(source)
