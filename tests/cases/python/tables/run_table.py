"""run_table.py NAME.table: prints each expression of a table with its value or its exception.

A table has set-up statements, a line `===`, and then one expression a line. It runs in an empty
temporary directory.
"""

import contextlib
import sys
import tempfile
from pathlib import Path

VALUE_LENGTH_MAX = 300


def run_table(path):
    setup, expressions = Path(path).read_text(encoding="utf-8").split("\n===\n")
    names = {"__name__": "probe"}
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        exec(setup, names)
        for expression in expressions.splitlines():
            try:
                value = repr(eval(expression, names))
            except Exception as error:
                value = "!" + type(error).__name__
            print(expression, "=>", value[:VALUE_LENGTH_MAX])


if __name__ == "__main__":
    run_table(sys.argv.pop())  # a table may look at the arguments
