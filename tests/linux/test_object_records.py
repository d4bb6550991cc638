"""Records go by value to and from an application."""

import json
import subprocess
from pathlib import Path

from sets import slow
from with_objects import ANN, ObjectsTest

INN = """
from __future__ import annotations
import dataclasses, datetime, decimal, eidolon, enum, typing, uuid
eidolon.application()
class Kind(enum.Enum):
    SINGLE, DOUBLE = "single", "double"
@dataclasses.dataclass(frozen=True)
class Guest:
    name: str
    _pin: str = "secret"
    def __post_init__(self):
        if not self.name: raise ValueError("a guest needs a name")
@dataclasses.dataclass(frozen=True, slots=True)
class Booking:
    guests: tuple[Guest, ...]
    kind: Kind = Kind.SINGLE
    date: typing.Optional["datetime.date"] = None
    arrival: datetime.time | None = None
    stay: datetime.timedelta = datetime.timedelta(days=-1, microseconds=5)
    items: dict[int, decimal.Decimal] = dataclasses.field(default_factory=dict)
@dataclasses.dataclass
class Draft:
    name: str = ""
class Row(typing.TypedDict):
    at: Point
class Point(typing.NamedTuple):
    x: float
    key: uuid.UUID
class Hotel:
    kind: Kind = Kind.SINGLE
    def __init__(self):
        self.bookings, self.tags, self.rates = [], {"quiet"}, {"a": [1]}
    def book(self, booking: Booking, nights: int = 1):
        self.bookings.append(booking)
        return booking
    def either(self, *values: Kind | Guest | set[Kind] | Row | typing.Literal[7]):
        return repr(values)
    def draft(self, draft: Draft): pass
    def keep(self, anything):
        return type(anything).__name__
    def guests(self, count):
        return [Guest("ann")] * count + [Guest(str(number)) for number in range(count)]
    def __getitem__(self, kind: Kind):
        return self.rates
"""
BILLS = """
import dataclasses, typing, uuid
eidolon.application()
record, assign = dataclasses.dataclass(frozen=True), object.__setattr__
@record
class Taxed:
    cents: int
    def __post_init__(self): assign(self, "cents", self.cents * 119 // 100)
@record
class Untaxed:
    cents: int
@record
class Keyed:
    key: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4, init=False)
@record
class Logged:
    log: list
    def __post_init__(self): self.log.append("made")
@record
class Outer:
    bill: Taxed
@record
class Tidy:
    name: str
    sizes: typing.Iterable[int]
    weight: float = 0
    rows: typing.Sequence[int] = ()
    letters: int = dataclasses.field(init=False)
    _cache: dict = dataclasses.field(default_factory=dict)
    def __post_init__(self):
        if min(self.sizes) < 0: raise ValueError("sizes must be positive")
        assign(self, "name", self.name.strip().lower()); assign(self, "letters", len(self.name))
        assign(self, "sizes", frozenset(self.sizes)); assign(self, "rows", tuple(self.rows))
@record
class Derived:
    side: int
    _area: int = dataclasses.field(init=False)
    def __post_init__(self): assign(self, "_area", self.side ** 2)
class Book:
    bill = None
    def enter(self, bill: Taxed | Untaxed | Keyed | Logged | Outer | Tidy): self.bill = bill
    def last(self): return self.bill
root.book, book = Book(), eidolon.connect("/book")
"""
IMPORT = "sys.path.append('/app'); from inn import *\n"


class Records(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.value(f"os.makedirs('/app/inn'); root.app.inn['__init__.py'] = {INN!r}\n{IMPORT}"
                   "root.hotel = Hotel(); os.chmod('/hotel', 0o666)\n"
                   "from _rpc import client\nhotel = eidolon.connect('/hotel')")

    def call(self, method, *params):
        """As a client in another language."""
        return json.loads(self.value(f"""
            import json
            try: print(json.dumps(client.call(hotel, {method!r}, {params!r})))
            except eidolon.CallError as error: print(json.dumps(f"{{error.code}} {{error}}"))"""))

    def test_a_caller_with_the_classes_gets_its_values_back(self):
        self.gives(f"""
            {IMPORT.strip()}
            sent = Booking((Guest("ann"),), Kind.DOUBLE, datetime.date(2027, 1, 2),
                           datetime.time(14), items={{1: decimal.Decimal("1.10")}})
            root.hotel.kind = Kind.DOUBLE
            print(root.hotel.book(sent) == sent, root.hotel.kind is Kind.DOUBLE,
                  root.hotel.either(Kind.SINGLE, {{Kind.DOUBLE}}))
            """, "True True (<Kind.SINGLE: 'single'>, {<Kind.DOUBLE: 'double'>})")
        self.prints("print(root.hotel.bookings[0].guests[0], root.hotel.kind)",
                    "Guest(name='ann', _pin='secret') Kind.DOUBLE")

    def test_a_caller_without_them_gets_attributes_and_needs_no_reference(self):
        self.gives("""
            got = root.hotel.book({"guests": [{"name": "ann"}]})
            print(got.guests, got.kind, got.items, got["stay"].days, root.hotel.book(got) == got,
                  len(root.hotel.guests(10)))""", "[Guest(name='ann')] single {} -1 True 20", ANN)
        self.prints(f"print(client.references.counts[{ANN}])", "0")

    def test_other_languages_use_plain_json(self):
        self.assertEqual(
            self.call("book", {"guests": [{"name": "ann"}], "kind": "double", "date": "2027-01-02",
                               "arrival": "14:00", "stay": 90.5, "items": {"1": "1.10"}}),
            {"guests": [{"name": "ann"}], "kind": "double", "date": {"$date": "2027-01-02"},
             "arrival": {"$time": "14:00:00"}, "stay": {"$timedelta": "90.5"},
             "items": {"$map": [[1, {"$decimal": "1.10"}]]}})
        self.assertRegex(self.call("either", 7, ["single"] * 20, {"at": [1, "0" * 32]}),
                         r"\(7, {<Kind.SINGLE: 'single'>}, {'at': Point\(x=1.0, key=UUID")

    def test_bad_input_is_named_and_changes_nothing(self):
        guest = {"$record": ["inn:Guest", {"name": "ann"}]}
        for words, *request in [
                ("parameter booking.guests: this field of Booking is missing", "book", {}),
                ("guests[0].name: expected str, got int", "book", {"guests": [{"name": 1}]}),
                ("guests[0]: a guest needs a name", "book", {"guests": [{"name": ""}]}),
                ("_pin: Guest has no such field", "book", {"guests": [{"name": "a", "_pin": ""}]}),
                ("date: 'soon' is not a valid date", "book", {"guests": [], "date": "soon"}),
                ("parameter nights: expected int, got bool", "book", {"guests": []}, True),
                ("attribute kind: expected a value of Kind: 'single'", "rpc.set", "kind", "suite"),
                ("parameter values.name: expected str", "either", {"name": None}),
                ("it is not frozen", "draft", {}),
                ("no annotation names a class for this Guest", "keep", [guest])]:
            with self.subTest(words):
                self.assertRegex(answer := self.call(*request), "^-32602 ")
                self.assertIn(words, answer)
        self.prints("print(root.hotel.bookings, root.hotel.kind)", "[] Kind.SINGLE")

    def test_an_argument_that_its_constructor_would_change_is_refused(self):
        self.value(BILLS)
        for field, sent in [("cents", "Taxed(100)"), ("key", "Keyed()"), ("log", "Logged([])"),
                            ("bill.cents", "Outer(Taxed(100))")]:
            self.raises(f"parameter bill.{field}: the constructor of", f"book.enter({sent})")
        self.prints("print(root.book.bill)", "None")

    def test_an_argument_passes_its_constructor_for_every_caller(self):
        self.value(BILLS)
        self.raises("must be positive", "forged = Tidy('a', {1}); assign(forged, 'sizes', {-1}); "
                                        "book.enter(forged)")
        self.prints("""
            sent = Tidy(" A ", {8, 0, 16}, float("nan"))
            book.enter(sent); print(root.book.bill.name, root.book.bill.sizes == sent.sizes)
            book.enter({"cents": 100}); print(root.book.bill)""", "a True\nTaxed(cents=119)")

    def test_a_result_skips_its_constructor(self):
        self.value(BILLS)
        self.prints("""
            for kept in Outer(Taxed(100)), Keyed(), Logged([]), Tidy("a", {1}, rows=[2]):
                root.book.bill = kept
                print(book.last() == kept == book.bill)
            root.book.bill = Derived(2); print(type(book.last()).__name__, book.last().side)
            """, "True\n" * 4 + "Record 2")

    @slow
    def test_pydantic_models_are_records(self):
        program = Path(__file__).with_name("pydantic_records.py")
        done = subprocess.run(["/usr/bin/python3", "-IB", program], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_no_argument_ends_with_its_caller_unless_it_is_a_grant(self):
        self.gives("""
            class Local: pass
            for value in Local(), eidolon.connect(eidolon.token(Local())):
                try: root.hotel.keep(value)
                except TypeError as error: print("eidolon.grant" in str(error))
            print(*map(root.hotel.keep, [eidolon.grant(Local()), root.acct, root.acct.itself()]),
                  type(root.acct.echo(Local())).__name__)
            """, "True\nTrue\nProxy Account Account Local")

    def test_a_copy_refuses_changes_and_is_otherwise_natural(self):
        self.value("hotel.book(Booking((), items={1: 2}))")
        for change in ("bookings.append(1)", "tags.add(1)", "rates['a'].sort()", "rates['b'] = 1",
                       "bookings[0].items.clear()", "__getitem__(Kind.SINGLE).clear()"):
            self.raises("is a copy", f"hotel.{change}")
        self.prints("""
            import copy, json, pickle
            rates = hotel.rates
            copy.deepcopy(rates)["a"].append(1), pickle.loads(pickle.dumps(rates)).clear()
            copy.copy(rates).clear(), hotel.guests(1).clear()
            hotel.rates = rates
            print(rates == {"a": [1]}, isinstance(rates, dict), json.dumps(rates), hotel.tags)
            """, "True True {\"a\": [1]} {'quiet'}")

    def test_a_caller_follows_when_the_code_becomes_an_application(self):
        self.prints("""
            @dataclasses.dataclass(frozen=True)
            class Pair: left: int
            def pair(self, pair: Pair): return [type(pair).__name__, Pair(2)]
            Account.pair, account = pair, eidolon.connect("/acct")
            print(type(client.call(account, "pair", [0])[1]["$ref"]), account.pair(0)[0])
            eidolon.application()
            print(account.pair(Pair(1)))
            """, "<class 'str'> int\n['Pair', Pair(left=2)]")

    @slow
    def test_a_full_table_of_references_names_the_remedy(self):
        self.value("os.chmod('/acct', 0o666)")
        self.assertIn("eidolon.application()", self.finish(self.start("""
            try: root.acct.spawn(10_001)
            except eidolon.CallError as error: print(error)""", ANN)))

    @slow
    def test_a_process_of_its_own_serves_them(self):
        server = self.start(f"{IMPORT}Hotel.leave = lambda self: os._exit(0)\n"
                            "eidolon.serve('/served', Hotel())")
        self.until("'served' in root")
        self.prints("print(root.served.book(Booking((Guest('ann'),))).guests[0].name, "
                    "root.served.keep(root.acct))", "ann Proxy")
        self.raises("eidolon.Lost", "root.served.leave()")
        self.finish(server)
