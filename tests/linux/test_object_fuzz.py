"""Mutated requests against objects/python/rpc, in this process; EIDOLON_FUZZ_RUNS of them."""

import dataclasses
import datetime
import importlib
import json
import os
import random
import sys
import types
import unittest
from http import HTTPStatus
from pathlib import Path
from unittest import mock

import seeds

RUNS = int(os.environ.get("EIDOLON_FUZZ_RUNS", 5000))
SECRET = "the private value"
METHODS = ("echo typed itself _hidden __class__ rpc.get rpc.set rpc.getitem rpc.setitem rpc.iter "
           "rpc.len rpc.call rpc.describe rpc.grant rpc.reference rpc.open rpc.release "
           "rpc.revoke rpc.handover rpc.retire").split()
KEYS = ("$ref $bytes $text $int $float $decimal $date $datetime $map $ value _key $record $enum "
        "$set $time $timedelta").split()
SCALARS = [None, True, 0, -1, 2**64, 1e308, "", "AAE=", "nan", "sNaN", "1e99999", "2027-01-31",
           "\ud800", "\0", '\\"[', "_secret", "__dict__", "frame", "child", "public", "echo"]
PIECES = [b"[" * 70, b'{"a":' * 70, b'"', b"\\", b"\xff", b"NaN", b"1e999", b"9" * 5000, b"]", b","]
# Its result cannot be sent. Random lines reach that error too rarely for every seed to do so.
FIRST_LINE = b'{"jsonrpc": "2.0", "id": 1, "method": "rpc.get", "params": ["frame"]}'


@dataclasses.dataclass(frozen=True)
class Record:
    value: HTTPStatus | set[int] | dict[int, datetime.timedelta] | list["Record"] | None = None
    _key: str = SECRET


class Target:
    def __init__(self, child=None):
        self._secret, self.public, self.child, self.frame = SECRET, 1, child, sys._getframe()

    def __repr__(self):
        return SECRET

    def echo(self, value):
        return value

    def typed(self, value: Record | list[Record] | datetime.time = Record()):
        return value

    def itself(self):
        return self

    def _hidden(self):
        return SECRET


def random_value(choose, tokens, depth=0):
    kind = choose.randrange(6 if depth < 4 else 3)
    if kind == 3:
        return [random_value(choose, tokens, depth + 1) for _ in range(choose.randrange(3))]
    if kind > 3:
        return {choose.choice(KEYS): random_value(choose, tokens, depth + 1)}
    return choose.choice(SCALARS + tokens + [{"$ref": token} for token in tokens])


def random_line(choose, tokens):
    batch = [{"jsonrpc": "2.0", "id": 1, "method": choose.choice(METHODS),
              "params": [random_value(choose, tokens) for _ in range(choose.randrange(3))]}
             for _ in range(choose.choice((1, 1, 1, 3)))]
    if choose.random() < 0.2:
        batch[0][choose.choice(list(batch[0]))] = random_value(choose, tokens)
    line = json.dumps(batch if batch[1:] else batch[0]).encode()
    while choose.random() < 0.3:
        at = choose.randrange(len(line))
        line = line[:at] + choose.choice(PIECES) + line[at + choose.randrange(4):]
    return line


class Decoder(unittest.TestCase):
    def test_every_line_gets_a_valid_reply_without_anything_private(self):
        package = types.ModuleType("_rpc")
        package.__path__ = [str(Path(__file__).resolve().parents[2] / "objects/python/rpc")]
        self.enterContext(mock.patch.dict(sys.modules, _rpc=package))
        requests = importlib.import_module("_rpc.requests")
        references = requests.references
        requests.failures.write = lambda text: None
        references.server_names.append("0-" + "0" * 16)  # so that it listens nowhere
        choose, outcomes = random.Random(seed := seeds.seed()), set()
        for run in range(RUNS):
            if run % 20 == 0:
                references.release(list(references.table))
                requests.turns.declared.clear()
                if run % 80 >= 40:
                    requests.turns.declare(globals())
                target = Target(Target())
                caller = requests.Caller(os.geteuid() + run // 20 % 2, lambda: target)
            line = random_line(choose, list(references.table)) if run else FIRST_LINE
            context = f"EIDOLON_SEED={seed}: {line[:400]}"
            with self.assertRaises(StopIteration) as stop:
                requests.answer(caller, target, line, 1 << 20, self.fail).send(None)
            reply = stop.exception.value.decode()
            self.assertFalse(SECRET in reply or "\n" in reply, f"{context}\n{reply}")
            self.assertEqual(list(vars(target).items())[0], ("_secret", SECRET), context)
            self.assertLessEqual({type(one.target) for one in references.table.values()},
                                 {Target, Record})
            replies = json.loads(reply or "[]", parse_constant=self.fail)
            for one in replies if isinstance(replies, list) else [replies]:
                self.assertIn(set(one) - {"jsonrpc", "id"}, ({"result"}, {"error"}), context)
                outcomes.add(one["error"]["code"] if "error" in one else 0)
        self.assertGreaterEqual(outcomes, {0, -32700, -32600, -32601, -32602, -32603, -32001})
