"""The compiler's and the linker's protections, as the built binaries have them."""

import pathlib
import re
import subprocess

import lab

BUILD = pathlib.Path(lab.EIDOLON).parent

# For each library that sees bytes from the network, a function that has a buffer on its stack.
GUARDED = {
    "kernel.elf": {"lwIP": "tcp_input", "raft": "electionVote", "picolibc": "vsnprintf",
                   "libsodium": "_crypto_sign_ed25519_verify_detached",
                   "DPDK": "e1000_check_for_copper_link_generic"},
    "linux.elf.debug": {"lwIP": "tcp_input", "picolibc": "vsnprintf",
                        "libsodium": "_crypto_sign_ed25519_verify_detached",
                        "BearSSL": "br_rsa_pkcs1_sig_unpad", "ML-KEM": "crypto_kem_mlkem768_enc",
                        "HTTP parser": "phr_parse_request", "libvterm": "vterm_input_write",
                        "ssh": "channel_take_data"},
    "eidolon": {"lwIP": "tcp_input", "libsodium": "_crypto_sign_ed25519_verify_detached",
                "agent": "agent_run"},
}


def output(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


class Hardening(lab.TestCase):
    BESIDE_OTHERS = True

    def test_host_programs_have_the_protections_of_debians(self):
        for program in lab.EIDOLON, lab.QEMU:
            text = output("readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", program)
            for name, pattern in {"PIE": r"FLAGS_1.* PIE", "RELRO": r"GNU_RELRO",
                                  "BIND_NOW": r"FLAGS.* BIND_NOW",
                                  "no executable stack": r"GNU_STACK.* RW +0x",
                                  "stack protector": r"UND __stack_chk_fail@",
                                  "fortified calls": r"UND __snprintf_chk@"}.items():
                with self.subTest(program=program, protection=name):
                    self.assertTrue(re.search(pattern, text))

    def test_code_that_reads_the_network_checks_its_stack(self):
        for binary, functions in GUARDED.items():
            for library, function in functions.items():
                with self.subTest(binary=binary, library=library):
                    self.assertIn("<__stack_chk_fail",
                                  output("objdump", f"--disassemble={function}", BUILD / binary))

    def test_no_freestanding_code_expects_the_canary_of_a_thread(self):
        """`#pragma GCC target` makes gcc 12 forget -mstack-protector-guard=global."""
        for binary in "kernel.elf", "linux.elf":
            code = output("objdump", "--disassemble", "--no-show-raw-insn", BUILD / binary)
            self.assertEqual(re.findall(r".*%[fg]s:0x28\b.*", code), [])
