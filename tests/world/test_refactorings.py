"""Random refactorings that keep a program's meaning are refused, or keep every value."""

import ast
import random
import string

import seeds
from projects import ProjectTest

STEPS = 40
# Each statement has a home module. The names and spellings are filled in.
STATEMENTS = {
    "limit": "$limit = $LIMIT",
    "tickets": "$tickets = $DICT",
    "by_user": "$by_user = $INDEX",
    "numbers": "$numbers = $COUNT",
    "Ticket": """\
@dataclasses.dataclass
class $Ticket:
    $qty: int = 1
    $serial: int = dataclasses.field(default_factory=$SERIALS.__next__)
    $FIELDS""",
    "total": "$total = $ZERO",
    "Desk": """\
class $Desk:
    $log = $LIST
    $opened = $NONE_YET
    def __init__(self):
        self.$last = 0
        $ATTRIBUTES
    def open(self, $seen=$SEEN):
        global $total
        number = self.$last = next($numbers)
        $tickets[number] = ticket = $Ticket(2)
        $by_user["ann"].append(ticket)
        $total += 1
        type(self).$opened += 1
        self.$log.append(number)
        $seen.append(number)
        eidolon.call_at(4e9, self.$expire, number)
        return [list($tickets), [one.$serial for one in $by_user["ann"]], self.$log, $seen]
    def counts(self):
        return [$total, self.$opened, self.$last, sum(one.$qty for one in $tickets.values()) // 2,
                sum(isinstance(one, $Ticket) for one in $tickets.values()) * $limit["a"]]
    def $expire(self, number):
        return $tickets[number].$serial
    def extras(self):
        return [$READS]
    $METHODS"""}
SPELLINGS = {
    "LIMIT": ['{"a": 1}', "dict(a=1)"], "DICT": ["dict()", "{}"], "ZERO": ["0", "int()"],
    "INDEX": ["collections.defaultdict(list)", "defaultdict(list)"],
    "COUNT": ["itertools.count(1)", "itertools.count(start=1)"], "NONE_YET": ["0", "1 - 1"],
    "SERIALS": ["itertools.count(1)", "itertools.count(1, 1)"], "LIST": ["[]", "list()"],
    "SEEN": ["[]", "list()"]}
NAMES = [*STATEMENTS, "qty", "serial", "log", "opened", "last", "seen", "expire"]
HEADER = """\
import collections, dataclasses, eidolon, itertools
from collections import defaultdict
"""


class Program:
    """Each refactoring returns whether it touches no data, and so must be deployed."""

    def __init__(self):
        self.words = {name: name for name in NAMES} | {
            key: options[0] for key, options in SPELLINGS.items()}
        self.words |= dict.fromkeys(("FIELDS", "ATTRIBUTES", "METHODS", "READS"), "")
        self.words |= {"desk": "desk", "store": "store"}
        self.stored = set()  # the statements that are in the second module
        self.is_reformatted, self.tail = False, ""

    def copy(self):
        other = Program()
        vars(other).update(vars(self), words=dict(self.words), stored=set(self.stored), tail="")
        return other

    def files(self):
        def text_of(keys):
            return "".join(STATEMENTS[key] + "\n" for key in STATEMENTS if key in keys)

        imports = "".join(f"from $store import ${key}\n" for key in sorted(self.stored))
        texts = {"$store.py": HEADER + text_of(self.stored),
                 "$desk.py": f"{HEADER}{imports}eidolon.application()\n"
                             f"{text_of(STATEMENTS.keys() - self.stored)}{self.tail}",
                 "main.py": "import $desk\nif 'desk' not in root: root.desk = $desk.$Desk()\n"}
        files = {string.Template(name).substitute(self.words):
                 string.Template(text).substitute(self.words) for name, text in texts.items()}
        return {name: ast.unparse(ast.parse(text)) if self.is_reformatted else text
                for name, text in files.items()}

    def rename(self, chance, fresh):
        key = chance.choice([*NAMES, "desk", "store"])
        self.words[key] = fresh
        return key == "limit"

    def rename_with_alias(self, chance, fresh):
        key = chance.choice(["Desk", "Ticket"])
        self.tail, self.words[key] = f"{self.words[key]} = {fresh}\n", fresh
        return key not in self.stored

    def move(self, chance, fresh):
        self.stored ^= {key := chance.choice(["limit", "tickets", "by_user", "numbers", "Ticket"])}
        return key == "limit"

    def respell(self, chance, fresh):
        key = chance.choice(list(SPELLINGS))
        self.words[key], = set(SPELLINGS[key]) - {self.words[key]}
        return key in ("LIMIT", "SEEN", "SERIALS")

    def respell_and_keep(self, chance, fresh):
        self.words["DICT"], = set(SPELLINGS["DICT"]) - {self.words["DICT"]}
        self.tail = "__keep__ = ('$tickets',)\n"
        return "tickets" not in self.stored

    def reformat(self, chance, fresh):
        self.is_reformatted = not self.is_reformatted
        return True

    def add_field(self, chance, fresh):
        self.words["FIELDS"] += f"{fresh}: str = ''\n    "
        return True

    def add_method(self, chance, fresh):
        self.words["METHODS"] += f"def {fresh}(self): pass\n    "
        return True

    def add_attribute(self, chance, fresh):
        self.words["ATTRIBUTES"] += f"self.{fresh} = 0\n        "
        self.words["READS"] += f"self.{fresh}, "
        has_default = chance.random() < 0.5
        self.words["METHODS"] += f"{fresh} = 0\n    " * has_default
        return has_default


REFACTORINGS = [*[Program.rename] * 4, *[Program.move, Program.respell] * 3,
                Program.rename_with_alias, Program.respell_and_keep, Program.reformat,
                Program.add_field, Program.add_method, Program.add_attribute]


class RefactoringTest(ProjectTest):
    def check_values(self, count, context):
        numbers = list(range(1, count + 1))
        seen = self.world.exec(
            "root.desk.open(), root.desk.counts(), any(root.desk.extras()), "
            "[getattr(one.target, one.method)(*one.arguments) for one in eidolon.alarms()]")[0]
        self.assertEqual(seen.strip(), repr(([numbers] * 4, [count] * 5, False, numbers)), context)

    def test_each_is_refused_or_keeps_every_value(self):
        seed = seeds.seed()
        chance, program = random.Random(seed), Program()
        self.deploy(written := program.files())
        self.run_source("import eidolon")
        self.check_values(1, "before any change")
        for step in range(STEPS):
            changed, refactoring = program.copy(), chance.choice(REFACTORINGS)
            is_harmless = refactoring(changed, chance, f"name{step}")
            files = changed.files()
            output, is_refused = self.try_run(dict.fromkeys(written) | files)
            written = files
            context = f"EIDOLON_SEED={seed}, step {step}, {refactoring.__name__}:\n{output}"
            if is_refused:
                self.assertRegex(output, r"(?s)^refused: .*\nNothing was deployed", context)
                self.assertFalse(is_harmless, context)
            else:
                program = changed
            self.check_values(step + 2, context)
