"""The result of a kernel call cannot be dropped (objects/core/abi_calls.h)."""

import subprocess
import unittest

from test_state_form import TOP


def compile_statement(statement):
    source = f'#include "objects/core/abi_calls.h"\nvoid f(void) {{ {statement} }}\n'
    return subprocess.run(["gcc", "-std=c17", "-Werror", "-I", TOP, "-S", "-o", "-", "-xc", "-"],
                          input=source, capture_output=True, text=True)


class DroppedResults(unittest.TestCase):
    def test_call_whose_result_is_checked_compiles(self):
        result = compile_statement("abi_require(ABI_CALL_COMMIT, 0, 0, 0);")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_call_whose_result_is_dropped_does_not_compile(self):
        for cast in "", "(void)":
            result = compile_statement(f"{cast}abi_call(ABI_CALL_COMMIT, 0, 0, 0);")
            self.assertIn("-Werror=unused-result", result.stderr)
