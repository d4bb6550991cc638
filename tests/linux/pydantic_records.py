"""pydantic's models are records. test_object_records.py runs this program with Debian's Python.

It needs no world, so it also runs with any Python that has pydantic 2."""

import datetime
import decimal
import enum
import json
import sys
import types
import unittest
import uuid
from pathlib import Path
from typing import Any, Optional, Union

import pydantic

package = sys.modules["_rpc"] = types.ModuleType("_rpc")
package.__path__ = [str(Path(__file__).resolve().parents[2] / "objects/python/rpc")]
from _rpc import building, codec, openapi, records  # noqa: E402

IS_2 = pydantic.VERSION.startswith("2")
validator = pydantic.field_validator if IS_2 else pydantic.validator


class Kind(enum.Enum):
    SINGLE, DOUBLE = "single", "double"


class Guest(pydantic.BaseModel):
    name: str = pydantic.Field(min_length=1, alias="fullName")
    key: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)
    _notes: list = pydantic.PrivateAttr(default_factory=list)


class Stay(pydantic.BaseModel):
    guests: list[Guest]
    arrival: Optional[datetime.date] = None
    kind: Kind = Kind.SINGLE
    nights: pydantic.conint(gt=0) = 1
    prices: dict[int, decimal.Decimal] = {}
    tags: set[str] = set()


class Bill(pydantic.BaseModel):
    cents: int

    @validator("cents")
    def add_tax(cls, cents):
        return cents * 119 // 100


class Open(pydantic.BaseModel, extra="allow", validate_assignment=True):
    anything: Any = None


class Cat(pydantic.BaseModel):
    name: str


class Dog(pydantic.BaseModel):
    name: str


class Owner(pydantic.BaseModel):
    pet: Union[Cat, Dog]


def send(value, of_record):
    encoder = codec.Encoder(None, has_records=True, names_classes=True)
    return codec.decode(json.loads(json.dumps(encoder.encode(value))), None, of_record)


def as_argument(value, cls):
    return building.Builder().build(send(value, lambda record: record), cls, {}, "it")


def as_result(value):
    return send(value, building.of_result)


def set_fields(model):
    return (model.model_dump if IS_2 else model.dict)(exclude_unset=True)


def stay():
    return Stay(guests=[Guest(fullName="ann")], arrival="2027-05-01", kind="double",
                prices={1: "1.10"}, tags={"a", "b"})


class Models(unittest.TestCase):
    def refuses(self, words, value, cls):
        with self.assertRaises(building.Mismatch) as refusal:
            as_argument(value, cls)
        self.assertIn(words, str(refusal.exception))

    def test_a_model_arrives_equal_and_knows_which_fields_were_set(self):
        for sent in stay(), Open(more=[1]):
            for got in as_argument(sent, type(sent)), as_result(sent):
                self.assertEqual((type(got), got, set_fields(got)),
                                 (type(sent), sent, set_fields(sent)))
        self.assertEqual(as_result(stay()).guests[0]._notes, [])

    def test_openapi_has_the_aliases_of_an_argument_and_the_names_of_a_result(self):
        schemas = openapi.Schemas()
        for schemas.has_records, schemas.is_built in (True, True), (True, False):
            schemas.of(Stay, {})
        self.assertEqual([schemas.components[name]["required"]
                          for name in ("Stay-Input", "Guest-Input", "Guest-Output")],
                         [["guests"], ["fullName"], ["name", "key"]])
        stay = schemas.components["Stay-Output"]["properties"]
        self.assertIn({"type": "null"}, stay["arrival"]["anyOf"])
        self.assertEqual(stay["nights"], {"type": "integer"})

    def test_a_caller_without_the_class_can_pass_a_result_on(self):
        sent = stay()
        got = as_argument(send(sent, records.plain), Stay)
        self.assertEqual((got, set_fields(got)), (sent, set_fields(sent)))

    def test_json_goes_by_names_or_aliases_and_comes_back_plain(self):
        got = as_argument({"guests": [{"fullName": "ann", "key": "0" * 32}], "nights": "2"}, Stay)
        plain = codec.Encoder(None, has_records=True).encode(got.guests[0])
        self.assertEqual((got.nights, plain), (2, {"name": "ann", "key": str(uuid.UUID(int=0))}))
        self.assertEqual(as_argument(plain, Guest), got.guests[0])

    def test_its_checks_hold_for_every_caller(self):
        forged = stay()
        forged.nights = 0
        self.refuses("it.nights: ", forged, Stay)
        self.refuses("it.guests.0.fullName: ", {"guests": [{"fullName": ""}]}, Stay)
        self.refuses("it._notes: Guest has no such field", {"name": "a", "_notes": []}, Guest)
        self.refuses("no annotation names a class for this Cat", Open(anything=Cat(name="")), Open)

    def test_a_validator_changes_json_but_no_model(self):
        self.assertEqual(as_argument({"cents": 100}, Bill).cents, 119)
        self.refuses("it.cents: the constructor of Bill changes", Bill(cents=100), Bill)
        self.assertEqual(as_result(Bill(cents=100)).cents, 119)

    def test_no_model_becomes_another_in_a_union(self):
        sent = Owner(pet=Cat(name="rex"))
        sent.pet = Dog(name="rex")
        if IS_2:
            self.assertIs(type(as_argument(sent, Owner).pet), Dog)
        else:  # its constructor takes the first alternative that fits
            self.refuses("it.pet: the constructor of Owner changes", sent, Owner)

    def test_one_that_was_read_from_an_object_refuses_changes(self):
        sent = stay()
        got, other = records.read_only(as_result([sent, Open()]), {})
        for change in (lambda: setattr(got, "nights", 2), lambda: got.guests.clear(),
                       lambda: setattr(got.guests[0], "name", "bob"),
                       lambda: setattr(other, "anything", 1), lambda: setattr(other, "more", 1)):
            with self.assertRaisesRegex((TypeError, AttributeError), "is a copy"):
                change()
        self.assertEqual((got, as_argument(got, Stay)), (sent, sent))
        self.assertEqual((got.model_copy if IS_2 else got.copy)(update={"nights": 3}).nights, 3)


if __name__ == "__main__":
    unittest.main()
