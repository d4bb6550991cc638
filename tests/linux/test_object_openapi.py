"""The OpenAPI document of an object agrees with what its calls take and return."""

import json
import subprocess

import jsonschema

import unpacked
from sets import release
from with_objects import ObjectsTest

SHOP = '''
import dataclasses, datetime, decimal, enum, json, socket, typing
from _rpc import openapi
eidolon.application()
Json = typing.Union[int, list["Json"], dict[str, "Json"]]
class Size(enum.Enum):
    SMALL, LARGE = "s", "l"
@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    parts: "tuple[Part, ...]" = ()
    code: str = "secret"
    _cost: int = 0
class Point(typing.NamedTuple):
    x: float
    y: float = 0
class Row(typing.TypedDict, total=False):
    at: Point
class Counter:
    def add(self, amount: int) -> int: return amount
    def reset(self) -> None: pass
class Gauge:
    def add(self, amount: str) -> str: return amount
class Counters(dict[str, Counter]): pass
class Gauges:
    def __getitem__(self, key) -> "Gauge | None": pass
class Shop:
    def part(self, part: Part) -> Part:
        """Returns it."""
        return part
    def size(self, size: Size | typing.Literal[7] | None) -> Size | int | None: return size
    def day(self, day: datetime.date) -> datetime.date: return day
    def price(self, price: decimal.Decimal, data: bytes = b"") -> tuple[decimal.Decimal, bytes]:
        return price, data
    def rows(self, rows: dict[int, Row]) -> dict[int, Row]: return rows
    def tree(self, tree: Json) -> Json: return tree
    def note(self, text: str = None, pin="secret") -> None: pass
    def places(self, first: int, /, *rest: str) -> set[str]: return set(rest)
    def named(self, *, flag: bool, **rest: float) -> bool: return flag
    async def counter(self) -> Counter: return Counter()
    def _hidden(self): pass
root.shop = Shop()
def call(method, params):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect("/shop")
        request = dict(jsonrpc="2.0", id=1, method=method, params=params)
        connection.sendall(json.dumps(request).encode() + b"\\n")
        return json.loads(connection.makefile().readline())
'''
# For each method, bodies that it takes and bodies that it refuses.
BODIES = {
    "part": ([[{"name": "a"}], {"part": {"name": "a", "parts": [{"name": "b"}]}}],
             [[], [{}], [{"name": "a", "_cost": 1}], [{"name": "a", "parts": [{"name": 1}]}]]),
    "size": ([["s"], [7], [None]], [["m"], [8], {"other": "s"}, ["s", "s"]]),
    "day": ([["2027-05-01"], [{"$date": "2027-05-01"}]], [[1], [{"$time": "10:00"}]]),
    "price": ([[1.5], ["1.50", {"$bytes": "AAE="}]], [[True], [1, "AAE="]]),
    "rows": ([[{}], [{"1": {"at": [1]}}], [{"$map": [[1, {}]]}]],
             [[{"one": {}}], [{"1": {"at": []}}], [{"1": {"at": [1, 2, 3]}}], [{"1": {"to": 1}}]]),
    "tree": ([[[1, {"a": [2]}]]], [["a"]]),
    "note": ([[], {}, [None], {"pin": 1}], [[1]]),
    "places": ([[1], [1, "a", "b"]], [{"first": 1}, [1, 2]]),
    "named": ([{"flag": True, "more": 1}], [[True], {"flag": 1}, {"flag": True, "more": "a"}]),
    "counter": ([[]], [[1]])}


def fits(document, part, value):
    schema = {**part["content"]["application/json"]["schema"], "components": document["components"]}
    jsonschema.Draft202012Validator.check_schema(schema)
    return jsonschema.Draft202012Validator(schema).is_valid(value)


class OpenApi(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.value(SHOP)

    def evaluate(self, source):
        return json.loads(self.value(f"print(json.dumps({source}))"))

    def document(self, target, permitted=None, sampled="()"):
        return self.evaluate(f"openapi.document('it', {target}, {permitted}, {sampled})")

    def test_a_body_fits_if_the_method_takes_it_and_so_does_the_result(self):
        document = self.document("root.shop")
        self.assertEqual(set(document["paths"]), {f"/it/{method}" for method in BODIES})
        for method, (good, bad) in BODIES.items():
            post = document["paths"][f"/it/{method}"]["post"]
            replies = self.evaluate(f"[call({method!r}, body) for body in {good + bad!r}]")
            for index, (body, reply) in enumerate(zip(good + bad, replies, strict=True)):
                with self.subTest(method=method, body=body):
                    self.assertEqual(("result" in reply, fits(document, post["requestBody"], body)),
                                     (index < len(good),) * 2, reply)
                    status, value = ("200", reply["result"]) if "result" in reply else (
                        "4XX", reply)
                    self.assertTrue(fits(document, post["responses"][status], value), value)
                    self.assertFalse(fits(document, post["responses"][status], 1.5))

    def test_it_has_docstrings_but_no_defaults_and_nothing_private(self):
        document = self.document("root.shop")
        self.assertEqual(document["paths"]["/it/part"]["post"]["description"], "Returns it.")
        for word in "secret", "_cost", "_hidden":
            self.assertNotIn(word, json.dumps(document))

    def test_it_shows_only_the_permitted_methods_and_their_records(self):
        document = self.document("root.shop", ["day", "_hidden", "unknown"])
        self.assertEqual((list(document["paths"]), list(document["components"]["schemas"])),
                         (["/it/day"], ["Error"]))

    def test_a_mapping_has_the_methods_of_its_declared_or_present_items(self):
        self.assertEqual(list(self.document("Counters()", ["add", "clear"])["paths"]),
                         ["/it/clear", "/it/{key}/add"])
        self.assertEqual(list(self.document("Gauges()")["paths"]), ["/it/{key}/add"])
        document = self.document("{}", ["add", "append"], "[Counter, Gauge, list]")
        (path, item), = document["paths"].items()
        self.assertEqual((path, [fits(document, item["post"]["requestBody"], [value])
                                 for value in (1, "a", None)]),
                         ("/it/{key}/add", [True, True, False]))

    def test_the_object_of_a_proxy_has_its_methods(self):
        self.assertEqual(list(self.document("eidolon.connect('/acct')", ["echo"])["paths"]),
                         ["/it/echo"])

    @release
    def test_a_standard_validator_accepts_it(self):
        def validate(document):
            command = [*begin, f"{usr}/bin/python3", "-m", "openapi_spec_validator", "-"]
            return subprocess.run(command, input=json.dumps(document), env={"PYTHONHOME": usr},
                                  capture_output=True, text=True)

        usr, begin = unpacked.programs("python3-openapi-spec-validator")
        for target in "root.shop", "Counters()":
            done = validate(document := self.document(target))
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        del document["paths"]["/it/{key}/add"]["post"]["parameters"][0]
        self.assertIn("'key'", validate(document).stdout)
