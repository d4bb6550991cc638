"""A deployment that would lose something is refused, names it, and changes nothing."""

from projects import PROJECT, UNCHANGED, ProjectTest, application

MAIN = "import desk\nif 'desk' not in root: root.desk = desk.Desk()\n"
NOTHING = "Nothing was deployed"
DESK = application("""
    import collections, dataclasses, itertools
    PRICES = {"tea": 2}
    tickets = dict()
    total = 0
    @dataclasses.dataclass
    class Ticket:
        qty: int = 1
        number: int = dataclasses.field(default_factory=itertools.count(1).__next__)
        #field
    class Desk:
        __version__ = 1
        log = list()
        def __init__(self):
            self.name = "desk"
            #attribute
        def open(self, seen=[]):
            global total
            ticket = Ticket(2)
            tickets[ticket.number] = ticket
            total += 1
            self.log.append(1)
            seen.append(1)
            return ticket.number, len(tickets), total, len(self.log), len(seen)
        def _expire(self, number): pass
        #method
    """)


def with_conversion(source, body):
    return source.replace("__version__ = 1", "__version__ = 2").replace(
        "#method", f"def __upgrade__(self): {body}")


class Case(ProjectTest):
    def begin(self, source=DESK):
        self.deploy({"desk.py": source, "main.py": MAIN})
        self.run_source("import desk, eidolon; root.desk.open()")

    def check_second_ticket(self):
        self.check("root.desk.open()", (2,) * 5)


class DataTest(Case):
    def test_refusal_names_each_loss_and_both_ways_on(self):
        self.begin()
        tidy = DESK.replace("dict()", "{}").replace("list()", "[]").replace("l = 0", "l = 0 + 0")
        output = self.refused(
            {"desk.py": tidy}, "desk.tickets holds 1 item, and would be assigned again",
            '__keep__ = ("tickets",)', "--discard desk.tickets", "desk.total holds 1",
            "--discard desk.Desk.log", NOTHING)
        self.assertNotIn("Traceback", output)
        self.refused({}, "desk.total", discard=["tickets", "log"])
        self.check_second_ticket()
        output = self.deploy({"desk.py": tidy + "__keep__ = ('tickets',)"},
                             discard=["desk.total", "log", "typo"])
        self.assertIn("discarded desk.total, desk.Desk.log", output)
        self.assertIn("nothing needed --discard typo", output)
        self.check("root.desk.open()", (3, 3, 1, 1, 3))
        self.refused({"desk.py": tidy.replace("tickets = {}", "")}, "would be deleted")

    def test_edits_that_touch_no_data_need_no_option(self):
        source = DESK + "import logging\nlog = logging.getLogger('a')\nsame = tickets\n"
        self.begin(source)
        for old, new in (('"tea": 2', '"tea": 3'), ('"tea": 3', '"tea": 4'), ("'a'", "'b'"),
                         ("same = tickets", ""), ("l = 0", "l = 1"), ("#field", "note: str = ''"),
                         ("#method", "def more(self): pass")):
            self.deploy({"desk.py": (source := source.replace(old, new))})
        self.check_second_ticket()

    def test_counter_of_a_field_continues_in_a_new_subclass_and_cannot_restart(self):
        self.begin()
        source = DESK.replace("#field", "note: str = ''")
        self.deploy({"desk.py": source})
        source += "@dataclasses.dataclass\nclass Urgent(Ticket): pass\n"
        self.deploy({"desk.py": source})
        self.check("desk.Urgent().number, desk.Ticket().number", (2, 3))
        self.refused({"desk.py": source.replace("count(1)", "count(0)")}, "desk.Ticket.number")

    def test_data_of_the_import_and_of_a_migration_counts(self):
        source = DESK + "Desk().open()\n"
        self.deploy({"desk.py": source, "main.py": MAIN})
        self.refused({"desk.py": source.replace("dict()", "{}")}, "desk.tickets")
        source = source.replace("#field", "note: str = ''")
        self.deploy({"desk.py": source + "copy = {key: 1 for key in tickets}"})
        self.refused({"desk.py": source + "copy = {}"}, "desk.copy")

    def test_name_that_an_old_import_has_left_hides_no_loss(self):
        self.deploy({"desk.py": DESK + "from store import rows", "store.py": "rows = []",
                     "main.py": MAIN + "desk.rows.append(1)"})
        self.refused({"desk.py": DESK + "from store import lines", "store.py": "lines = []"},
                     "store.rows holds 1 item, and would be deleted")

    def test_renamed_field_is_refused_until_it_is_converted_or_discarded(self):
        self.begin()
        renamed = DESK.replace("qty", "quantity")
        self.refused({"desk.py": renamed}, "desk.Ticket.qty holds data in 1", "__upgrade__")
        self.check("vars(desk.tickets[1])", {"qty": 2, "number": 1})
        self.deploy({"desk.py": renamed.replace(
            "#field", "def __upgrade__(self): self.quantity = vars(self).pop('qty')")})
        self.check("desk.tickets[1].quantity", 2)
        self.deploy({"desk.py": DESK}, discard=["Ticket.quantity"])
        self.check("vars(desk.tickets[1])", {"number": 1, "qty": 1})

    def test_renamed_attribute_with_a_default_in_its_class_is_refused(self):
        source = DESK.replace("#method", "sold = 0\n    def sell(self): self.sold += 1")
        self.begin(source)
        self.run_source("root.desk.sell()")
        self.refused({"desk.py": source.replace("sold", "sales").replace("log", "journal")},
                     "desk.Desk.sold holds data in 1", "desk.Desk.log holds 1 item")

    def test_attribute_of_the_new_init_needs_a_default_or_a_conversion(self):
        self.begin()
        source = DESK.replace("#attribute", "self.clear()\n    def clear(self): self.waiting = []")
        self.refused({"desk.py": source}, "desk.Desk.waiting is set by the new __init__", NOTHING)
        self.deploy({"desk.py": with_conversion(source, "self.clear()")})
        self.check("root.desk.waiting", [])


class PendingTest(Case):
    def test_alarm_needs_a_method_that_takes_its_arguments(self):
        self.begin(DESK + "def sweep(): pass")
        self.run_source("eidolon.call_at(4e9, root.desk._expire, 1)\n"
                        "eidolon.call_at(4e9, desk.sweep)")
        self.refused({"desk.py": DESK}, "desk.sweep has 1 pending alarm")
        source = DESK + "def clean(): pass\nsweep = clean"
        self.refused({"desk.py": source.replace("self, number", "self, number, why")},
                     "would not take their arguments")
        self.refused({"desk.py": source.replace("_expire", "_end")}, "--discard desk.Desk._expire")
        self.check("len(eidolon.alarms())", 2)
        self.deploy({}, discard=["_expire"])
        self.check("[one.target for one in eidolon.alarms()] == [desk.clean]")

    def begin_to_pay(self):
        source = DESK + """\
    async def pay(self, euros):
        import asyncio
        self.approved = asyncio.Event()
        await self.approved.wait()
        self.name += str(euros)
"""
        self.begin(source)
        caller = self.world.start_exec("__import__('eidolon').connect('/desk').pay(30)", "caller")
        self.wait_value("hasattr(root.desk, 'approved')")
        return with_conversion(source, "self.name += '!'"), caller

    def test_conversion_waits_for_a_call_that_awaits(self):
        source, caller = self.begin_to_pay()
        self.write({"desk.py": source})
        run = self.world.start_exec(f"__import__('eidolon').run('{PROJECT}/main.py')", "run")
        self.run_source("import _rpc.scheduler")
        self.wait_value("bool(_rpc.scheduler.pool.pauses)")
        self.run_source("root.desk.approved.set()")
        self.assertIn(b"1 converted", run.read_to_end())
        caller.read_to_end()
        self.check("root.desk.name", "desk30!")

    def test_conversion_is_refused_while_a_call_continues_to_await(self):
        source, caller = self.begin_to_pay()
        self.run_source("import _rpc.limits; _rpc.limits.PAUSE_S = 0.1")
        self.refused({"desk.py": source}, "desk.Desk.pay has not returned", NOTHING)
        self.check("root.desk.name", "desk")
        self.deploy({}, discard=["pay"])
        self.assertIn(b"Cancelled", caller.read_to_end())
        self.check("root.desk.name", "desk!")


class ProjectIdentityTest(Case):
    def test_unchanged_files_say_so(self):
        self.assertEqual(self.deploy({"desk.py": DESK, "main.py": MAIN}), "")
        self.assertEqual(self.deploy({}), UNCHANGED)

    def test_another_directory_needs_the_name(self):
        self.begin()
        files = {"desk.py": DESK.replace("#method", "def new(self): pass"), "main.py": MAIN}
        release = "/programs/shop_1_1-77aa"
        self.refused(files, 'write eidolon.application("shop")', "objects of Desk", project=release)
        files["desk.py"] = files["desk.py"].replace("application()", "application('shop')")
        self.assertIn("Desk.new added", self.deploy(files, project=release))
        files["desk.py"] = files["desk.py"].replace("def new", "def newer")
        self.assertIn("Desk.newer added", self.deploy(files, project="/programs/other-1234"))
        self.check_second_ticket()

    def test_two_names_are_two_applications(self):
        self.begin(DESK.replace("application()", "application('a')"))
        files = {"desk.py": DESK.replace("application()", "application('b')"),
                 "main.py": "import desk\nroot.other = desk.Desk()"}
        self.refused(files, 'now names the application "b"')
        self.deploy(files, project="/programs/shop-9999")
        self.deploy({}, project="/programs/shop-9999")
        self.check("root.other.open(), type(root.other) is type(root.desk)", ((1,) * 5, False))
        self.check_second_ticket()

    def test_name_must_be_a_literal(self):
        self.refused({"desk.py": DESK.replace("application()", "application(__name__)"),
                      "main.py": MAIN}, "must be a string literal")

    def test_renamed_file_is_refused_until_its_classes_have_moved(self):
        self.begin()
        files = {"office.py": DESK, "main.py": MAIN.replace("desk\n", "office as desk\n")}
        self.refused(files | {"desk.py": None}, "desk.Desk would be deleted, but it has instances",
                     "from NEW_MODULE import Desk` in desk.py")
        self.deploy({"desk.py": "from office import Desk, Ticket"})
        self.refused({"desk.py": None, "main.py": MAIN}, "but the program imports it")
        self.assertIn("desk.py: deleted", self.deploy(files))
        self.assertEqual(self.deploy({}), UNCHANGED)
        self.check_second_ticket()


class FailureTest(Case):
    def test_failed_conversion_restores_data_of_any_size_and_names_the_rest(self):
        source = DESK + """\
import array
numbers, rows = itertools.count(), dict.fromkeys(range(20_000), 1)
users, samples = collections.UserDict(a=[1]), array.array("i", [1])
def convert():
    rows.update(dict.fromkeys(rows, 10))
    users["a"].append(2)
    users["b"] = samples[0] = next(numbers) + 10
    root.plain.append(1)
    root.second.name = root.flag = 5
    root.text = "new"
    1 / 0
"""
        self.begin(source)
        self.run_source("root.plain, root.second = [], desk.Desk()")
        output = self.refused({"desk.py": with_conversion(source, "convert()")}, NOTHING,
                              "ZeroDivisionError", "have written: Desk.__upgrade__.")
        self.assertIn("Not restored: root.text, root.plain, desk.numbers.", output)
        self.check("set(desk.rows.values()), desk.users.data, list(desk.samples), "
                   "root.second.name, 'flag' in root", ({1}, {"a": [1]}, [1], "desk", False))

    def test_refusal_undoes_what_statements_have_done(self):
        self.begin()
        effects = "tickets[1].qty = 9\nroot.desk = 0"
        self.refused({"desk.py": DESK.replace("list()", "[]") + effects}, "desk.Desk.log")
        self.check("desk.tickets[1].qty", 2)
        self.check_second_ticket()

    def test_objects_of_another_application_are_not_restored(self):
        self.begin()
        self.deploy({"main.py": application("class Bank: cents = 0\nroot.bank = Bank()")},
                    project="/programs/bank-0000")
        self.run_source("root.desk.bank = root.bank")
        self.refused({"desk.py": with_conversion(DESK, "self.bank.cents = 5; 1 / 0")},
                     "Not restored: an object of Bank.")
        self.check("root.bank.cents", 5)
