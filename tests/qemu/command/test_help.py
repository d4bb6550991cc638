"""The help and the manual page describe every command and every option that the parser accepts."""

import functools
import os
import re
import shlex
import subprocess

import lab
from lab import NOT_FOUND, OK, ROOT, USAGE, eidolon

OPTION = re.compile(r"(?<![\w-])(--?[a-z][a-z-]*)( [^\s\]]+)?")
ITEM = re.compile(r"^  (\S.*?)(?:  +|\n +)(.*(?:\n   .*)*)", re.M)


@functools.cache
def forms():
    """The form of each command, by its name: the string that the parser reads. Subcommands of
    `compose` are left out."""
    found = re.findall(r"^usage: eidolon (?!compose DIR [a-z])([a-z-]+(?: [a-z-]+)?)(.*(?:\n .*)*)",
                       eidolon("help", "--all").stdout, re.M)
    assert len(found) > 40, found
    return {name: " ".join(form.split()) for name, form in found}


def accepted_options(name):
    """Each with its value, as in "--nodes N"."""
    return ["".join(parts) for parts in OPTION.findall(forms()[name])]


@functools.cache
def help_of(name):
    return eidolon("help", *name.split()).stdout


def block(name, heading):
    return help_of(name).partition(f"\n{heading}:\n")[2].partition("\n\n")[0]


def described_options(name):
    return {option.split(", ")[-1]: " ".join(text.split())
            for option, text in ITEM.findall(block(name, "options"))}


class Help(lab.TestCase):
    BESIDE_OTHERS = True

    def test_overview_fits_one_screen_and_lists_every_command(self):
        text = eidolon("help").stdout
        self.assertLess(len(text.splitlines()), 24)
        self.assertLessEqual(max(map(len, text.splitlines())), 80)
        listed = {word for names, _ in ITEM.findall(text) for word in names.split(", ")}
        self.assertEqual(listed | {"--version"}, {name.split()[0] for name in forms()})

    def test_both_ways_to_ask_give_the_same_help_within_80_columns(self):
        for name in {*forms(), *(name.split()[0] for name in forms())}:
            with self.subTest(name):
                result = eidolon(*name.split(), "--help")
                self.assertExit(result, OK)
                self.assertEqual(result.stdout, help_of(name))
                self.assertLessEqual(max(map(len, result.stdout.splitlines())), 80)

    def test_help_of_a_first_word_lists_its_subcommands(self):
        for name in forms():
            if " " in name:
                self.assertIn(f"\n  {name}  ", help_of(name.split()[0]))

    def test_help_of_an_unknown_or_internal_command_is_a_usage_error(self):
        for words in ["fly"], ["node", "fly"], ["nod"], ["switch"], [""], ["x" * 1000]:
            self.assertExit(eidolon("help", *words), USAGE, "there is no command")

    def test_every_option_is_described_with_its_default(self):
        for name in forms():
            with self.subTest(name):
                described = described_options(name)
                self.assertEqual(list(described), accepted_options(name))
                for option, text in described.items():
                    if " " in option:
                        self.assertRegex(text, r".\((default: .+|required.*)\)$", option)

    def test_default_sizes_are_those_that_create_uses(self):
        directory = os.path.join(self.folder(), "c")
        self.assertExit(eidolon("create", directory, environment=lab.UNBORN), OK)
        with open(os.path.join(directory, "cluster")) as file:
            settings = dict(line.split(maxsplit=1) for line in file.read().splitlines())
        for option, key in {"--nodes N": "nodes", "--memory MIB": "memory_mib",
                            "--world-memory MIB": "world_memory_mib", "--disk MIB": "disk_mib",
                            "--accel tcg|kvm|auto": "accel"}.items():
            self.assertRegex(described_options("create")[option], rf"default: {settings[key]}\b")

    def test_every_example_is_accepted(self):
        empty = self.folder()
        for name, form in forms().items():
            with self.subTest(name):
                example = block(name, "example").strip().partition(" >")[0]
                self.assertTrue(example.startswith(f"eidolon {name}"), example)
                words = shlex.split(example)[1:]
                creates = name in ("create", "up", "admin join", "admin recover")
                if form.startswith("DIR") and not creates:
                    self.assertExit(eidolon(*words, folder=empty), NOT_FOUND, "no cluster in")
                else:  # These would run; --help ends them after the arguments before it are parsed.
                    self.assertExit(eidolon(*words, "--help", folder=empty), OK)

    def test_manual_page_has_every_option_and_example_under_its_command(self):
        page = subprocess.check_output([os.path.join(ROOT, "packaging", "from_help"), "1"],
                                       input=eidolon("help", "--all").stdout, text=True)
        for escape, sign in (r"\-", "-"), (r"\(aq", "'"), (r"\(ga", "`"):
            page = page.replace(escape, sign)
        sections = dict(section.split("\n", 1) for section in page.split("\n.SS ")[1:])
        for name, _ in ITEM.findall(block("compose", "subcommands")):
            section = sections.pop(f"compose DIR {name}")
            for option, text in described_options(f"compose {name}").items():
                self.assertIn(f" {option}\n{text}\n", section)
        self.assertEqual(list(sections), list(forms()))
        for name, section in sections.items():
            for option in accepted_options(name):
                self.assertIn(f" {option}\n{described_options(name)[option]}\n", section)
            self.assertIn(block(name, "example").strip(), section)
        self.assertRegex(page, r"(?s)\.SH EXIT STATUS\n.*\.SH ENVIRONMENT\n.*EIDOLON_QEMU")
