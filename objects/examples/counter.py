"""Serves a counter, or calls any object. Usage: counter.py PATH [METHOD JSON_ARRAY]"""
import json
import sys

import eidolon


class Counter:
    count = 0

    def add(self, amount: int) -> int:
        self.count += amount
        return self.count


path, *call = sys.argv[1:]
if call:
    print(getattr(eidolon.connect(path), call[0])(*json.loads(call[1])))
else:
    counter = Counter()
    eidolon.serve(path, counter, upgrade=lambda state: vars(counter).update(state or {}))
